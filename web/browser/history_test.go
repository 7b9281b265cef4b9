package browser

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const failedTrace = "4bf92f3577b34da6a3ce929d0e0e4736"

// deadlockUntil lets two clients wait for each other until a condition is true.
func deadlockUntil(t *testing.T, s *testcluster.Node, enough func() bool) {
	ctx, cancel := context.WithCancel(t.Context())
	var holding, ended sync.WaitGroup
	holding.Add(2)
	for name, keys := range map[string][]string{"billing": {"orders", "stock"}, "warehouse": {"stock", "orders"}} {
		b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: clientNames[name]})
		ended.Go(func() {
			b.Hold(ctx, keys[:1], client.HoldOptions{}, func(ctx context.Context, _ []*client.Ticket) error {
				holding.Done()
				holding.Wait()
				b.Hold(ctx, keys[1:], client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil })
				return nil
			})
		})
	}
	defer ended.Wait()
	defer cancel()
	testenv.Await(t, "the deadlock", enough)
}

func TestHistoryShowsWhatHappenedAtATime(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	has := func(query string) func() bool {
		return func() bool {
			var f struct{ Entries []any }
			return get(s, tokens["viewer"], "/activity?"+query, &f) == nil && len(f.Entries) > 0
		}
	}
	fail := func(key string) {
		trace := "TRACEPARENT=00-" + failedTrace + "-00f067aa0ba902b7-01"
		startRun(t, s, []string{trace}, key, "--overdue", "26h", "--", "sh", "-c", "exit 3").Wait()
	}
	fail("billing/<b>payroll")
	deadlockUntil(t, s, has("kind=deadlock"))
	elected := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: clientNames["reports"]})
	var during time.Time
	options := client.HoldOptions{Lease: passingLease, RenewAfter: time.Second, Overdue: time.Hour}
	elected.Hold(t.Context(), []string{"election"}, options, func(ctx context.Context, _ []*client.Ticket) error {
		s.Stop()
		<-ctx.Done() // the lock is lost
		during = time.Now()
		return nil
	})
	elected.Close()
	s.Start()
	testenv.Await(t, "the lost lock", has("kind=lost"))
	credential := filepath.Join(t.TempDir(), "credential")
	save(t, credential, []byte(tokens["admin"]))
	reset := exec.Command(testenv.Program(t), "jobs", "reset", "billing/<b>payroll", "--reason", "the table exists now",
		"--admin", s.AdminURL, "--credential-file", credential)
	if out, err := reset.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.click(`.rail a[href="#/history"]`)
	w.awaitText("Clients waited for each other")
	box := eval[[]float64](w, "((r) => [r.right, r.y + r.height / 2])(document.querySelector('.scrub-area').getBoundingClientRect())")
	w.do(chromedp.MouseClickXY(box[0]-1, box[1]))
	w.await("location.hash.includes('from=') && document.querySelector('.range .fixed')")
	w.button("Back to now")
	w.awaitText("No locks were granted for")

	w.to(fmt.Sprintf("/history?at=%d&from=%d&to=%d", during.UnixMilli(), during.UnixMilli()-60_000, time.Now().UnixMilli()))
	w.await(headline + "?.startsWith('No locks were granted') && document.querySelector('[aria-label=Affected] .key')?.textContent === 'election'")
	for _, text := range []string{"served again after a restart", "The cause may be the outage of", "<b>payroll", "the table exists now"} {
		w.awaitText(text)
	}
	w.review(t, "history-at")
	w.setTheme(themes[0])

	const rows = "document.querySelectorAll('.history-list tbody tr').length"
	w.press(escape)
	w.await("!document.querySelector('.chosen-entry') && document.body.innerText.split('the table exists now').length === 2") // listed once
	w.click("[data-topic=failure]")
	w.await(rows + " === 1 && document.querySelector('.history-list a[href^=\"#/run?\"]')")
	w.button("Resume")
	fail("billing/invoices")
	w.await(rows + " === 2")
	w.click("[data-topic=failure]")
	w.filter(failedTrace)
	w.await(rows + " === 2")
	w.to("/history?q=nothing+has+this")
	w.button("Clear the filters")
	w.await(rows + " > 5")

	// The job that lost its lock, and its run, lead to the outage.
	w.to("/job?key=election")
	w.await("document.querySelector('.verdict a[href*=\"id=outage-\"]')")
	w.clickMoving(".job-runs tbody a[href^='#/run']")
	w.await("document.querySelector('.run-facts')")
	w.click(`.verdict a[href*="id=outage-"]`)
	w.await(headline + "?.startsWith('No locks were granted')")

	// With short pages and without the audit log, the list says what it lacks.
	w.do(evaluate(`window.realFetch = fetch; window.fetch = (url, init) =>
		url.includes('/audit') ? Promise.reject(new TypeError()) : realFetch(url.includes('/activity') ? url + '&limit=2' : url, init); true`))
	w.to("/history?since=1h")
	w.awaitText("The audit log is not loaded")
	w.await(rows + " === 2 && document.querySelector('.gap button')")
	w.button("Show older")
	w.await(rows + " > 2 && document.body.innerText.includes('Live updates are paused')")
}
