package browser

import (
	"flag"
	"os"
	"time"

	"github.com/chromedp/chromedp"
)

var update = flag.Bool("update", false, "update the screenshots in docs")

// timeout bounds each wait for the browser. It is long, so that a slow machine doesn't fail a test.
const timeout = 40 * time.Second

// browserOptions returns the options of every browser.
func browserOptions() []chromedp.ExecAllocatorOption {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.WindowSize(1440, 900),
		chromedp.Flag("force-color-profile", "srgb"), chromedp.WSURLReadTimeout(timeout))
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	return options
}
