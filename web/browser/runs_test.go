package browser

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// received collects what a test's HTTP server gets.
type received struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *received) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

func (r *received) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

// pager receives the server's notifications like an Alertmanager, which gets them without a chat's delay.
// It shows the first link to a run on a page of its own.
type pager struct {
	t     *testing.T
	url   string
	links received
}

// startWithPager starts a server that notifies a pager.
func startWithPager(t *testing.T, args ...string) (*testcluster.Node, credentials, *pager) {
	t.Helper()
	p := &pager{t: t}
	receiver := httptest.NewServer(p)
	t.Cleanup(receiver.Close)
	p.url = receiver.URL
	urlFile, config := filepath.Join(t.TempDir(), "url"), filepath.Join(t.TempDir(), "ticketing.toml")
	save(t, urlFile, []byte(p.url))
	save(t, config, fmt.Appendf(nil, "[[webhook.receiver]]\nname = 'pager'\nformat = 'alertmanager'\nurl_file = %q", urlFile))
	s, tokens := startSingle(t, append(args, "--data-dir", t.TempDir(), "--config", config)...)
	return s, tokens, p
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		fmt.Fprintf(w, `<!doctype html><a href="%s">Open</a>`, html.EscapeString(p.findLink()))
		return
	}
	var alerts []struct{ GeneratorURL string }
	if err := json.NewDecoder(r.Body).Decode(&alerts); err != nil {
		p.t.Errorf("notification: %v", err)
	}
	for _, alert := range alerts {
		fmt.Fprintln(&p.links, alert.GeneratorURL)
	}
}

var runLink = regexp.MustCompile(`.*#/run\?.*`)

func (p *pager) findLink() string { return runLink.FindString(p.links.String()) }

// link waits for the first link to a run.
func (p *pager) link() string {
	p.t.Helper()
	testenv.Await(p.t, "a notification links to a run", func() bool { return p.findLink() != "" })
	return p.findLink()
}

const exampleTrace = "5b8aa5a2d2c872e8321cf37308d69df2"

// runJob starts "ticketing run" with a shell script.
func runJob(t *testing.T, s *testcluster.Node, script string, args ...string) *testcluster.Process {
	t.Helper()
	trace := "TRACEPARENT=00-" + exampleTrace + "-00f067aa0ba902b7-01"
	return startRun(t, s, []string{trace}, slices.Concat(args, []string{"--", "sh", "-c", script})...)
}

// awaitEnd waits for the end of a job, and returns what it has printed.
func awaitEnd(job *testcluster.Process) string {
	job.Wait()
	return printed(job)
}

// awaitOnFirstScreen waits until a text can be read without scrolling: nothing covers or clips it.
func (b *tab) awaitOnFirstScreen(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`((text) => {
		const nodes = document.createTreeWalker(document.querySelector('main') ?? document.body, NodeFilter.SHOW_TEXT);
		while (nodes.nextNode()) {
			const node = nodes.currentNode, start = node.data.indexOf(text), range = new Range();
			if (start < 0) continue;
			range.setStart(node, start);
			range.setEnd(node, start + text.length);
			const visible = (r) => document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2) === node.parentElement;
			return scrollY === 0 && range.getClientRects().length > 0 && [...range.getClientRects()].every(visible);
		}
	})(%s)`, js(text)))
}

// fact returns an expression for the value of a fact.
func fact(name string) string {
	return fmt.Sprintf("[...document.querySelectorAll('.facts dt')].find((d) => d.textContent === %q)?.nextElementSibling.textContent", name)
}

// On a phone without a session, the link of a notification leads through the sign-in to the reason of the failure.
func TestANotificationLeadsToTheReasonOfAFailure(t *testing.T) {
	t.Parallel()
	s, tokens, pager := startWithPager(t, "--admin-log-url", "https://logs.example/search?q={key}")
	const reason = `relation "<b>ledger</b>" does not exist`
	script := fmt.Sprintf(`seq -f 'imported row %%g' 500; printf '\033[31mERROR:\033[0m %%s\n' '%s'; exit 3`, reason)
	runJob(t, s, script, "billing/pay&roll", "--overdue", "26h", "--keep-output").Wait()

	w := openTab(t)
	w.expects("/api/v1/session")
	w.setTheme(themes[2])
	w.open(pager.link())
	signIn := func(role string) {
		w.fill(`input[name="token"]`, tokens[role])
		w.click(`button[type="submit"]`)
		w.awaitOnFirstScreen("failed with exit code 3")
	}
	signIn("viewer")
	w.awaitText("you need the operator role")
	w.await("/^1 job needs attention$/.test(document.querySelector('.strip .job-alerts')?.innerText)")
	if eval[bool](w, "/ledger|Pause…/.test(document.body.innerText)") {
		t.Error("a viewer sees the output or an action")
	}

	w.expects("401") // a poll can follow the sign-out
	w.button("Sign out")
	signIn("operator")
	w.awaitOnFirstScreen(reason)
	w.inspect("run-failed", loadAxe(t))
	w.awaitOnFirstScreen(reason)
	host, _ := os.Hostname()
	w.await(js(host) + ".startsWith(" + fact("Host") + " || '?')")
	w.await(fact("Waited") + "?.match(/\\d m?s/)")
	w.await(fact("Duration") + "?.match(/\\d m?s/)")
	w.await(`document.querySelector('a[href="https://logs.example/search?q=billing%2Fpay%26roll"]')`)

	w.click(".job-now a")
	w.await("location.hash.startsWith('#/job?') && document.querySelector('.job-runs')")
	w.awaitOnFirstScreen(reason)
	w.clickMoving(".job-runs tbody a")
	w.click(`.run-facts a[href*="` + exampleTrace + `"]`)
	w.await("document.querySelector('.waterfall')")
	w.search(exampleTrace)
	w.awaitOnFirstScreen(reason)
}

// From the link of a notification, one dialog stops a hung job and keeps the next machine from starting it.
func TestAHungJobIsStoppedAndPausedInOneDialog(t *testing.T) {
	t.Parallel()
	s, tokens, pager := startWithPager(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	flags := []string{"backup", "--once-per", "24h", "--warn-after", "1s", "--lease", "200s"}
	hung := runJob(t, s, "trap 'echo cleaned up; exit 1' TERM; sleep 600 & wait", flags...)
	pager.link()
	next := runJob(t, s, "echo second copy", flags...)

	// The pager is another site, so the first request has no cookie.
	w.open(strings.Replace(pager.url, "127.0.0.1", "localhost", 1))
	w.do(evaluate("document.querySelector('a').click()"))
	testenv.Await(t, "the page says that the run is slow", func() bool { return strings.Contains(w.text(), "longer than its limit of 1 s") })
	w.button("Stop…")
	w.fill(`dialog input[name="reason"]`, "the NAS hangs")
	w.inspect("stop-dialog", loadAxe(t))
	w.button("Stop and pause")
	if out := awaitEnd(hung); !strings.Contains(out, "cleaned up") {
		t.Errorf("the hung job got no TERM: %s", out)
	}
	if out := awaitEnd(next); strings.Contains(out, "second copy") || !strings.Contains(out, "the NAS hangs") {
		t.Errorf("the next machine must skip the job, and say why: %s", out)
	}
	w.await(`/interrupted.*the-admin asked it to stop.*the NAS hangs/s.test(document.querySelector('.verdict').innerText)`)
	w.await(`/the-admin paused the job until/.test(document.querySelector('.pause-note')?.innerText)`)
	w.await("!document.querySelector('.job-alerts, dialog[open]')")

	stoppedRun := eval[string](w, "location.hash.slice(1)")
	w.click(".job-now a")
	w.await("document.querySelector('.job-runs')")
	w.inspect("job-paused", "")
	w.button("Resume…")
	w.fill(`dialog input[name="reason"]`, "the NAS is back")
	w.button("Resume job")
	w.awaitText("Job resumed.")
	if out := awaitEnd(runJob(t, s, "echo second copy", flags...)); !strings.Contains(out, "second copy") {
		t.Errorf("the job didn't run after its pause: %s", out)
	}

	w.button("Pause…")
	w.set("pause", "900000")
	w.fill(`dialog input[name="reason"]`, "maintenance")
	w.button("Pause job")
	w.awaitText("maintenance")
	var paused struct {
		Pause struct{ Since, Until time.Time }
	}
	err := get(s, tokens["viewer"], "/job?key=backup", &paused)
	if length := paused.Pause.Until.Sub(paused.Pause.Since); err != nil || length.Round(time.Second) != 15*time.Minute {
		t.Errorf("got a pause of %v, %v; want 15 minutes", length, err)
	}

	// The page of a key stops any holder that offers it, and explains why it can't stop another.
	worker := runJob(t, s, "sleep 600", "worker")
	w.to("/key?key=worker")
	w.await(says(".menu-items", "Force release…"))
	w.button("Stop…")
	w.fill(`dialog input[name="reason"]`, "a test")
	w.button("Stop")
	worker.Wait()
	acquire(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "web-1 legacy"}), "worker", 200*time.Second)
	w.await(fact("Client") + " === 'web-1 legacy'")
	w.button("Stop…")
	w.awaitText("This holder can't be asked to stop")

	// The old link now leads on to the run that did the work.
	w.to(stoppedRun)
	w.clickMoving(".last-success a")
	w.await("document.querySelector('.job-verdict')?.innerText.includes('succeeded') && !document.querySelector('.last-success')")
}
