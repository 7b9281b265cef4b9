package browser

import (
	"flag"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var update = flag.Bool("update", false, "update the screenshots in docs")

// timeout bounds each wait for an expected condition. It is long, so that a slow machine doesn't
// fail a test.
const timeout = 40 * time.Second

// program is the path of the server, built from this checkout.
var program string

// options are the options of every browser.
var options []chromedp.ExecAllocatorOption

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	flag.Parse()
	dir, err := os.MkdirTemp("", "ticketing-browser")
	if err != nil {
		log.Print(err)
		return 1
	}
	defer os.RemoveAll(dir)
	program = filepath.Join(dir, "ticketing")
	build := exec.Command("go", "build", "-o", program, "./cmd/ticketing")
	build.Dir = filepath.Join("..", "..")
	if out, err := build.CombinedOutput(); err != nil {
		log.Printf("%v\n%s", err, out)
		return 1
	}
	options = append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.WindowSize(1440, 900),
		chromedp.Flag("force-color-profile", "srgb"), chromedp.WSURLReadTimeout(timeout))
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	return m.Run()
}
