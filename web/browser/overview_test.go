package browser

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// problemRows selects the rows of any list of problems.
const problemRows = ".problem-list [data-row]"

// currentRows selects the current problems, also in a banner.
const currentRows = ".problem-list li.current:not(.neutral), .concerns > li"

// machineKinds is an expression for the kinds of problems that the test's own machine can cause at any time.
const machineKinds = "['stall', 'commits', 'disk']"

// concern returns an expression for the current problem that contains a text.
func concern(text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%s)].find((row) => row.innerText.includes(%s))`, js(currentRows), js(text))
}

// openConcern opens the page of the current problem that contains a text.
func (b *tab) openConcern(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("((link) => { link?.click(); return link; })(%s?.querySelector('a.what'))", concern(text)))
	b.await("document.querySelector('.problem-page')")
}

// actOn clicks a link or a button on the page of the current problem that contains a text.
func (b *tab) actOn(text, action string) {
	b.t.Helper()
	b.openConcern(text)
	b.actIn(".next-steps", action)
}

// actIn clicks a link or a button within the element that a selector matches.
func (b *tab) actIn(selector, action string) {
	b.t.Helper()
	find := fmt.Sprintf("[...document.querySelectorAll(%s)].find((e) => e.textContent === %s)", js(selector+" :is(a, button)"), js(action))
	b.await(find)
	b.do(evaluate(find + ".closest('.menu-items')?.previousElementSibling.click()"))
	b.do(evaluate(find + ".focus(); document.activeElement.click()"))
}

// startStoppableDeadlock lets two clients wait for each other, until one is asked to stop.
func startStoppableDeadlock(t *testing.T, s *testcluster.Node) {
	var holding, ended sync.WaitGroup
	holding.Add(2)
	for name, keys := range map[string][]string{"web-3 billing[4121]": {"orders", "ledger"}, "batch-1 export[77]": {"ledger", "orders"}} {
		b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
		ended.Go(func() {
			b.Hold(t.Context(), keys[:1], client.HoldOptions{Lease: time.Minute}, func(ctx context.Context, _ []*client.Ticket) error {
				holding.Done()
				holding.Wait()
				return b.Hold(ctx, keys[1:], client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil })
			})
		})
	}
	t.Cleanup(ended.Wait)
}

// On a phone, Overview names each incident with its cause, and its row leads to its details or its dialog.
func TestOverviewNamesWhatIsWrong(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	reindex := acquire(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "api-1 reindex[7]"}), "shop/stock", 250*time.Second)
	w, axe := openTab(t), loadAxe(t)
	w.setTheme(themes[2])
	w.signIn(s, tokens["viewer"])
	w.await("document.querySelector('.problem-list')")

	runJob(t, s, "exit 4", "shop/stock", "--overdue", "1h")
	runJob(t, s, "echo no such table; exit 3", "billing/invoices", "--once-per", "24h", "--keep-output").Wait()
	backup := []string{"data/backup", "--once-per", "24h", "--warn-after", "1s", "--lease", "200s"}
	runJob(t, s, "sleep 600", backup...)
	runJob(t, s, "sleep 600", backup...)
	startStoppableDeadlock(t, s)
	const deadlock, failed, hangs, waits = `and waits for "orders"`, "with exit code 3", "data/backup", "because api-1 reindex[7] held the lock"
	for _, text := range []string{deadlock, failed, hangs, "api-1 reindex"} {
		w.await(concern(text))
	}
	for _, text := range []string{hangs, failed} { // an incident that opens later would move the items
		w.await(concern(text) + "?.matches('.severe')")
	}
	kinds := eval[[]string](w, `[...document.querySelectorAll('.problem-list li.current')]
		.map((item) => item.dataset.kind).filter((kind) => !`+machineKinds+`.includes(kind))`)
	if got := strings.Join(kinds, " "); got != "deadlock job job queue" {
		t.Errorf("got the items %s", got)
	}
	w.await("!document.querySelector('.banner, .warning, .all-clear, .last-line')") // a viewer gets no output
	w.openConcern(hangs)
	w.await(says(".verdict", "1 more run is waiting for its lock") + " && !document.querySelector('.next-steps .menu-items button')")
	w.to("/")

	w.expects("401") // a poll can follow the sign-out
	w.button("Sign out")
	w.fill(`input[name="token"]`, tokens["admin"])
	w.click(`button[type="submit"]`)
	w.await(concern(failed) + "?.querySelector('.last-line')?.textContent === 'no such table'")
	w.inspect("overview-wrong", axe)
	w.setTheme(themes[2])
	w.openConcern(failed)
	w.awaitOnFirstScreen("no such table")
	w.await(says(".title", "still happening") + " && document.querySelector('main').innerText.split('exit code 3').length === 2")
	w.inspect("problem-job", axe)
	w.setTheme(themes[2])
	w.actIn(".next-steps", "Show the run")

	// The banner of the other pages offers the stop that it advises.
	confirm := func(button string) {
		w.fill(`dialog input[name="reason"]`, "a test")
		w.button(button)
	}
	w.click(".problems summary")
	w.inspect("deadlock-banner", axe)
	w.actIn(".problems", "Stop…")
	confirm("Stop")
	w.await("!document.querySelector('.problems')")

	w.to("/")
	w.expects("/api/v1/problem?") // an alert that wasn't stored yet loses its page
	w.actOn(hangs, "Stop…")
	confirm("Stop and pause")
	w.await("!document.querySelector('dialog, .next-steps .menu-items button') && document.activeElement.id === 'main'")
	w.to("/")
	w.actOn(failed, "Pause…")
	confirm("Pause job")
	w.await("!document.querySelector('dialog, .next-steps .menu-items button')")

	// The run that has waited says why, and History opens its own entry.
	w.to("/requests")
	w.await("document.querySelector('.blame')?.textContent.includes('reindex')")
	if err := reindex.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.to("/")
	w.actOn("with exit code 4", "Show the run")
	w.await(fact("Waited") + "?.includes(" + js(waits) + ")")
	w.click(".run-facts .more")
	w.await("location.hash.includes('id=released-') && document.querySelector('.chosen-entry')?.textContent.includes('exit code 4')")

	w.expects("/api/v1/run?")
	w.to("/run?key=billing/invoices&token=5")
	w.await("document.querySelector('.unknown-run') && document.querySelector('.job-runs') && document.querySelector('.pause-note')")
}

// A stall of the server would be a problem itself, and would take the expiry into its row.
func TestTimingAnEarlierProblemLeadsToItsEvidenceInOneClick(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.setTheme(themes[0])
	w.signIn(s, tokens["viewer"])
	w.await(says(".problem-list", "No problems"))

	worker := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "worker-1 import[7]"})
	acquire(t, worker, "file:<b>7", 2*time.Second)
	for _, text := range []string{"Accepting requests", "Wait time", "file:<b>7"} {
		w.awaitOnFirstScreen(text)
	}
	w.await("document.querySelector('[data-kind=expired]:first-child')")
	w.press("j")
	w.press(enter)
	w.await("location.hash.startsWith('#/problem?id=') && " + says(".key-lanes", "worker-1 import"))
}

func TestNoProblemsNeverStandsBelowManyTimeouts(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	acquire(t, connect(t, s.Addr), "ledger", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.do(evaluate(changingAnswers("/problems", `(list) => {
		Object.assign(list.requests?.total ?? {}, {requests: 45, timeouts: 44});
		return {...list, rows: []};
	}`)))
	w.await(says(".unexplained", "44 of 45 requests timed out") + " && !document.querySelector('.all-clear')")
}

func TestOverviewShowsTheAgeOfTheLastBackup(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["viewer"])
	w.awaitText("No backup is known.")
	if r := s.Command("snapshot", "save", t.TempDir()); r.Code != 0 {
		t.Fatal(r.Output)
	}
	w.awaitText("The last backup was stored")
	w.inspect("overview-backup", axe)
}
