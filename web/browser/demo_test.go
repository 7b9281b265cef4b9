package browser

import (
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// demo is a running "make demo", with a browser that has signed in.
type demo struct {
	*tab
	process  *testcluster.Process
	keyboard io.Writer
	token    string // the admin token that it has printed
}

func startDemo(t *testing.T) *demo {
	t.Helper()
	needBrowser(t) // skip before the programs are built
	tool, program := testenv.GoProgram(t, "tools/localcluster"), testenv.Program(t)
	port := testenv.FreePort(t, 1, 2, 55, 10, 11, 12, 65, 20, 21, 22, 75) // those of three nodes
	cmd := exec.Command(tool, "-demo", "-program", program, "-port", strconv.Itoa(port))
	keyboard, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	d := &demo{process: testcluster.Run(t, cmd), keyboard: keyboard}
	welcome := d.awaitOutput(t, `Address +(http://\S+)/\s+Admin token +(\S+)\n`, 1)
	d.tab, d.token = openTab(t), welcome[2]
	d.expects("503", "502", "WebSocket", "Failed to load resource") // during a failover
	d.signIn(&testcluster.Node{AdminURL: welcome[1]}, d.token)
	return d
}

const (
	// scenePatience bounds the wait for a scene. All but the flash sale repeat within this time.
	scenePatience = 3 * time.Minute
	// reloadAfter is how long a page may lack a scene before it is opened again. Not all pages update by themselves.
	reloadAfter = 4 * time.Second
)

// awaitOutput waits for the nth match of a pattern in the demo's output, and returns it with its groups.
func (d *demo) awaitOutput(t *testing.T, pattern string, nth int) []string {
	t.Helper()
	var matches [][]string
	testenv.AwaitWithin(t, scenePatience, "the output "+pattern, func() bool {
		matches = regexp.MustCompile(pattern).FindAllStringSubmatch(d.process.Stdout(), -1)
		return len(matches) >= nth
	})
	return matches[nth-1]
}

// visit opens a page until a JavaScript expression is true there.
func (d *demo) visit(path, expression string) {
	d.t.Helper()
	testenv.AwaitNoError(d.t, scenePatience, func() error {
		d.to("/none")
		d.await("!document.querySelector('nav [aria-current]')")
		d.to(path)
		poll := chromedp.Poll("!!("+expression+")", nil,
			chromedp.WithPollingInterval(200*time.Millisecond), chromedp.WithPollingTimeout(reloadAfter))
		err := chromedp.Run(d.ctx, poll)
		if err != nil {
			return fmt.Errorf("%s: %s: %w\ntext of the page:\n%s", path, expression, err, d.text())
		}
		return nil
	})
}

// says returns an expression that is true if the text of an element matches a pattern.
func says(selector, pattern string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%s)].some((e) => new RegExp(%s).test(e.textContent.replaceAll(/\s+/g, ' ')))`,
		js(selector), js(pattern))
}

// openCheckoutTrace opens the trace of the checkout that has waited longest for the stock recount.
func (d *demo) openCheckoutTrace() {
	d.t.Helper()
	const slowest = `[...document.querySelectorAll('main tbody tr')].find((row) => row.textContent.includes('stock-recount held'))`
	const link = slowest + `?.querySelector('a[href^="#/trace?"]')`
	d.visit("/traces?key=checkout&slowest=1", link)
	d.do(evaluate(link + ".click()"))
	d.await("document.querySelector('.waterfall')")
}

// A visitor who signs in to the demo finds each of its scenes in the console, and stays signed in when the leader is killed.
//
// The demo has the default election timers and short leases, and plays its flash sale only once.
func TestTimingDemoShowsEachScene(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	if *update {
		savePictures(d)
	}

	t.Log("a semaphore, and an elected leader with standbys")
	d.visit("/keys", says("tr[data-key=payment-gateway]", `3 of 3 slots`))
	d.visit("/key?key=dispatcher", says("main", `dispatching orders on worker-\d`)+" && "+says("main", `to take over`))

	details := []string{"/key?key=checkout", "/client?name=web-1 checkout", "/clients?show=failures"}
	if testing.Short() {
		d.walkInWords(details...)
		return // the other scenes take minutes
	}

	t.Log("who makes the checkout wait, and when the lease expires")
	d.visit("/key?key=checkout", says("main", `Expires in [\d.]+ s`)+" && "+says("main", `because office-1 stock-recount h\w+ the lock`))
	d.await(says(".key-lanes", `office-1 stock-recount`) + " && " + says(".key-lanes", `web-\d checkout`))
	d.visit("/", says(problemRows, `checkout.*office-1 stock-recount`))
	d.visit("/requests?program=office-* stock-recount", says(problemRows, `checkout.*office-1 stock-recount`))
	d.visit("/history?q=checkout", says("main", `office-1 stock-recount held checkout for \d+ s, and \d waited`))
	d.openCheckoutTrace()
	d.await(says("main", `web-\d checkout waited .* because`))
	d.inWords(t)

	t.Log("a frozen pod loses an order's lock")
	d.visit("/history?q=order:", says("main tbody tr", `orders-\S+ worker expired`))
	d.visit("/", says("[data-kind=overlap]", `order:.*orders-\S+ worker`))

	t.Log("jobs that succeed, fail and are taken over")
	d.visit("/jobs", says("[data-job=export-orders]", `succeeded`)+" && "+says("[data-job=send-invoices]", `failing`))
	d.visit("/", says(problemRows, `send-invoices.*exit code 1`)+" && "+says(problemRows, `backup-database.*exit code 1`))
	d.visit("/job?key=send-invoices", says(".output", `relation "ledger" does not exist`))
	d.visit("/job?key=backup-database", says("main tbody", `succeeded.*failed with exit code 1`))

	t.Log("a burst closes admission")
	explainsRejections := says("[data-kind=rejected]", `rejected \d+ .*too many waiters`)
	d.visit("/history?q=flash-sale", says("main tbody tr", `web-1 flash-sale was rejected.*waiters`))
	d.visit("/", explainsRejections)
	d.visit("/traces?result=busy", "document.querySelector('.trace-chart .failure') && "+says(".why", `rejected`))
	// A killed leader loses its last two seconds, and the next sale is ten minutes away, so this one must be over.
	d.visit("/history?q=flash-sale", says("main tbody tr", `held flash-sale for|flash-sale had a queue`))

	t.Log("no page is longer than three screens")
	d.setTheme(themes[0])
	for path, shown := range map[string]string{
		"/": ".locks", "/history": ".history-list", "/traces": ".traces", "/requests": ".blame",
		"/key?key=checkout": ".holds-summary",
	} {
		d.visit(path, says(shown+" td", `.`)+" && document.documentElement.scrollHeight <= 3 * innerHeight")
	}

	t.Log("the admin token can change the settings")
	openSettings(d.tab, d.token, timeout).addClient(t.TempDir())

	t.Log("the leader dies")
	io.WriteString(d.keyboard, "k")
	killed := d.awaitOutput(t, `Killed the leader (n\d)`, 1)[1]
	d.visit("/history?q="+killed, says("main tbody tr", killed+` stopped serving without notice, and n\d took over`))
	d.awaitOutput(t, `All three nodes are healthy again`, 1)
	d.visit("/cluster", says("main", `tolerates 1 failure`))

	t.Log("the failover has a page")
	const failover = "[data-kind=outage] a.what"
	d.visit("/", says(failover, `.`))
	d.clickMoving(failover)
	d.await(says(".why", `took over`) + " && document.querySelector('.nodes-then .leader')")

	t.Log("the new leader still explains the rejections")
	d.visit("/", explainsRejections)

	t.Log("no page shows raw material")
	d.walkInWords(append(details, "/job?key=send-invoices", "/job?key=backup-database")...)
}
