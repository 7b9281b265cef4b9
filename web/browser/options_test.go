package browser

import (
	"flag"
	"os"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var update = flag.Bool("update", false, "update the screenshots in docs")

// timeout bounds each wait for the browser.
const timeout = testenv.Patience

// headlessShell is Chromium without its user interface, which takes half of the processor time of a short test.
// It is the program of Debian's package chromium-headless-shell. Killing the script in /usr/bin would leave it running.
const headlessShell = "/usr/lib/chromium/chromium-headless-shell"

// needBrowser returns the path of headlessShell, or else of Chromium.
func needBrowser(t testing.TB) string {
	t.Helper()
	if _, err := os.Stat(headlessShell); err == nil {
		return headlessShell
	}
	return need.Tool(t, "chromium")
}

// browserOptions returns the options of every browser.
func browserOptions(program string) []chromedp.ExecAllocatorOption {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.WindowSize(1440, 900),
		chromedp.Flag("force-color-profile", "srgb"), chromedp.WSURLReadTimeout(timeout))
	// The identity provider's pages link to fonts on the internet. No test may load them, or wait for them.
	options = append(options, chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"))
	if testing.Short() {
		// The timelines are then drawn only once a second, which saves much CPU time.
		options = append(options, chromedp.Flag("force-prefers-reduced-motion", true))
	}
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	return options
}
