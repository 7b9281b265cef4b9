package browser

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var program = flag.String("program", "", "the program that BenchmarkFirstPage measures, instead of today's")

// overviewIsUsable is true once Overview has live updates, and shows the answers to its requests.
const overviewIsUsable = `['[data-feed=open]', '.problem-list', '.admission-state', '.notifies']
	.every((selector) => document.querySelector(selector))`

// maxScriptBytes limits the compressed script. At 10 Mbit/s, that many bytes take a quarter of a second.
const maxScriptBytes = 300_000

// consoleScript is the path of the file that has all of the console's code and styles.
const consoleScript = "/generated/console.js"

// fileProxy is a proxy for a console, which notes each request for a file other than the icon.
type fileProxy struct {
	url string

	mu       sync.Mutex
	requests []string // the path and the status of each
	isBroken bool     // the script can't be loaded
}

func startFileProxy(t *testing.T, s *testcluster.Node) *fileProxy {
	p := &fileProxy{}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Admin})
	forward.ModifyResponse = p.note
	server := httptest.NewServer(forward)
	t.Cleanup(server.Close)
	p.url = server.URL + "/"
	return p
}

func (p *fileProxy) note(answer *http.Response) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	path := answer.Request.URL.Path
	if path == consoleScript && p.isBroken {
		answer.StatusCode = http.StatusNotFound
	}
	if !strings.HasPrefix(path, "/api/") && path != "/icon.svg" {
		p.requests = append(p.requests, fmt.Sprint(path, " ", answer.StatusCode))
	}
	return nil
}

// expect checks the requests since its last call.
func (p *fileProxy) expect(t *testing.T, want ...string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.requests, want) {
		t.Errorf("got the requests %q, want %q", p.requests, want)
	}
	p.requests = nil
}

// One file needs few round trips, and can't be mixed with those of another version.
func TestTheWholeConsoleIsOneCompressedFile(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	proxy := startFileProxy(t, s)
	w := openTab(t)
	w.signInAt(proxy.url, tokens["admin"])
	w.await(overviewIsUsable)
	proxy.expect(t, "/ 200", consoleScript+" 200")
	size := eval[int](w, fmt.Sprintf("performance.getEntriesByName(location.origin + %q)[0].transferSize", consoleScript))
	if size == 0 || size > maxScriptBytes {
		t.Errorf("the script has %d bytes, want at most %d", size, maxScriptBytes)
	}
	if display := eval[string](w, "getComputedStyle(document.querySelector('.frame')).display"); display != "grid" {
		t.Errorf("the styles don't apply: the frame's display is %q", display)
	}
	w.await("!document.querySelector('#unloaded')")

	t.Log("an open tab needs no further file, so an upgrade can't give it one of another version")
	w.to("/deploy")
	w.await("document.querySelector('.deploy')")
	proxy.expect(t)

	t.Log("a later visit asks whether the file has changed")
	w.open("about:blank")
	w.open(proxy.url)
	w.await(overviewIsUsable)
	proxy.expect(t, "/ 200", consoleScript+" 304")

	t.Log("without the file, the page says what to do")
	proxy.mu.Lock()
	proxy.isBroken = true
	proxy.mu.Unlock()
	w.expects(consoleScript)
	w.open("about:blank")
	w.open(proxy.url)
	w.awaitText("reload the page")
}

// openSources opens an empty page on which a script can import the console's modules, such as ./js/state.js.
func (b *tab) openSources() {
	b.t.Helper()
	server := httptest.NewServer(http.FileServer(http.Dir("../static")))
	b.t.Cleanup(server.Close)
	b.expects("favicon.ico")
	b.open(server.URL + "/js/")
	b.do(evaluate("history.replaceState(null, '', '/')"))
}

// loadFigures waits until Overview is usable, and returns what that took. The round trips are the longest series of
// requests in which each was sent after the previous one's answer. The browser doesn't count connecting.
const loadFigures = `new Promise(function look(done) {
	if (!(` + overviewIsUsable + `)) return requestAnimationFrame(() => look(done));
	const requests = performance.getEntries().filter((entry) => entry.transferSize);
	let [trips, lastEnd] = [0, 0];
	for (const {requestStart, responseEnd} of requests.toSorted((a, b) => a.responseEnd - b.responseEnd)) {
		if (requestStart >= lastEnd) [trips, lastEnd] = [trips + 1, responseEnd];
	}
	const bytes = requests.reduce((sum, {transferSize}) => sum + transferSize, 0);
	done({'ms-until-usable': performance.now(), requests: requests.length, 'round-trips': trips, kB: bytes / 1000});
}).then((figures) => { window.figures = figures; })`

// BenchmarkFirstPage opens Overview over plain HTTP/1.1, with 100 ms of latency and 10 Mbit/s.
func BenchmarkFirstPage(b *testing.B) {
	needBrowser(b)
	if *program == "" {
		*program = testenv.Program(b)
	}
	file, tokens := makeCredentials(b)
	s := testcluster.NewServer(b, *program, "--admin-credentials-file", file)
	s.Start()
	s.AwaitReady()
	w := openTab(b)
	w.signIn(s, tokens["admin"])
	const latency, bytesPerSecond = 100, 10e6 / 8
	w.do(network.EmulateNetworkConditions(false, latency, bytesPerSecond, bytesPerSecond))

	measure := func(name string, prepare ...chromedp.Action) {
		b.Run(name, func(sub *testing.B) {
			defer func() { w.t = b }()
			w.t = sub
			sums := map[string]float64{}
			for sub.Loop() {
				w.open("about:blank")
				w.do(prepare...)
				w.open(s.AdminURL + "/")
				w.do(evaluate(loadFigures))
				w.await("window.figures")
				for unit, figure := range eval[map[string]float64](w, "window.figures") {
					sums[unit] += figure
				}
			}
			for unit, sum := range sums {
				sub.ReportMetric(sum/float64(sub.N), unit)
			}
			sub.ReportMetric(0, "ns/op") // it includes the preparation
		})
	}
	measure("first visit", network.ClearBrowserCache())
	measure("later visit")
}
