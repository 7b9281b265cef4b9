package browser

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// awaitActions waits until the title of the page has exactly these buttons.
func (b *tab) awaitActions(names ...string) {
	b.t.Helper()
	b.await("[...document.querySelectorAll('.title button:not(.more-actions > *)')].map((b) => b.textContent).join() === " + js(strings.Join(names, ",")))
}

// The console is a follower's, so that each right must survive the way to the leader.
func TestATeamSeesAndOperatesItsOwnJobs(t *testing.T) {
	t.Parallel()
	credentials := filepath.Join(t.TempDir(), "credentials")
	out, err := exec.Command(testenv.Program(t), "admin", "credential", "add", "bob", "--role", "viewer",
		"--manages", "billing/", "--manages", "biling/old/", "--file", credentials).Output()
	if err != nil {
		t.Fatal(err)
	}
	bob := strings.TrimSpace(string(out))
	c := newCluster(t, "--admin-credentials-file", credentials)
	for _, n := range c.Nodes {
		n.Set("namespace", []map[string]string{{"prefix": "billing/"}, {"prefix": "billing/eu/"}})
	}
	c.start()
	c.tokens["viewer"] = bob
	leader, follower := c.Leader(), c.Follower()
	if !strings.Contains(printed(leader.Process), "gets no rights from") {
		t.Errorf("the log doesn't report the unknown namespace")
	}

	asBilling := []string{"TICKETING_TOKEN=" + clientTokens["billing"]}
	b := connectWith(t, client.Config{Addrs: c.clients(), Token: clientTokens["billing"], Name: "web-3 billing[4121]"})
	for _, prefix := range []string{"billing/", "billing/eu/"} {
		startRun(t, leader, asBilling, prefix+"invoices", "--once-per", "24h", "--keep-output",
			"--", "sh", "-c", "echo no such table; exit 3").Wait()
		acquire(t, b, prefix+"ledger", 250*time.Second)
		wait(t, b, prefix+"ledger", 250*time.Second)
	}

	w := openTab(t)
	w.signIn(follower, bob)
	const onlyOwn = "!/billing.eu.(ledger|invoices)/.test(document.querySelector('main').textContent)"
	w.await("/^1 job needs attention/.test(document.querySelector('.job-alerts')?.textContent)")
	w.awaitText("biling/old/")
	w.inspect("team-overview", loadAxe(t))
	for page, own := range map[string]string{"/": "ledger", "/jobs": "invoices", "/keys": "ledger", "/history": "invoices"} {
		w.to(page)
		w.await("document.querySelector('main').textContent.includes(" + js("billing/"+own) + ") && " + onlyOwn)
		w.button("All")
		w.await("document.querySelector('main').textContent.includes(" + js("billing/eu/"+own) + ")")
		w.button("My namespaces")
		w.await(onlyOwn)
	}

	const patterns = "document.querySelector('.request-rows')?.textContent"
	w.to("/requests")
	w.await(patterns + ".includes('billing/ledger') && " + onlyOwn)
	w.keepScreenshot("team-contention")
	w.button("All")
	w.await(patterns + ".includes('billing/eu/ledger')")
	w.button("My namespaces")

	// Events arrive in order, so the other team's would be there by the time of the own one.
	w.to("/history?kind=live")
	w.awaitText("No events yet")
	round := 0
	showsEvent := func(key string) bool {
		round++
		for _, prefix := range []string{"billing/eu/", "billing/"} {
			ticket := acquire(t, b, fmt.Sprint(prefix, "live-", round), time.Minute)
			if err := ticket.Release(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		return strings.Contains(eval[string](w, "document.querySelector('main').textContent"), key)
	}
	testenv.Await(t, "History shows the team's events", func() bool { return showsEvent("billing/live-") })
	if showsEvent("billing/eu/live-") {
		t.Error("History shows the events of another team")
	}
	w.button("All")
	testenv.Await(t, "History shows all events", func() bool { return showsEvent("billing/eu/live-") })
	w.button("My namespaces")

	// Links to the keys of another team work, but offer no actions.
	w.to("/keys?q=billing/eu/&match=prefix")
	w.await(`document.querySelector('[data-key="billing/eu/ledger"]')`)
	w.keepScreenshot("team-search")
	w.button("My namespaces")
	w.await(`document.querySelector('[data-key="billing/ledger"]') && ` + onlyOwn)
	w.to("/key?key=billing/eu/ledger")
	w.await("document.querySelector('[data-waiter]')")
	w.awaitActions()
	w.to("/job?key=billing/eu/invoices")
	w.awaitText("This key is not in your namespaces.")
	w.awaitActions()
	w.await("!document.querySelector('.job-facts button:not(.copyable *)')")

	w.to("/key?key=billing/ledger")
	w.awaitActions("Stop…", "Force release…")
	w.await("document.querySelector('[data-waiter]') && !document.querySelector('[data-waiter] button')")
	w.to("/job?key=billing/invoices")
	w.awaitText("no such table")
	w.button("Pause…")
	w.fill(`dialog input[name="reason"]`, "a migration")
	w.button("Pause job")
	w.await(`/bob paused the job until/.test(document.querySelector('.pause-note')?.innerText)`)

	w.to("/client?name=billing")
	w.button("Release all…")
	w.awaitText("Outside your namespaces, 1 lock stays.")
	w.keepScreenshot("team-release-all")
	w.click("dialog [name=now]")
	w.fill("dialog [name=typed]", "1")
	w.fill("dialog [name=reason]", "a leak")
	w.button("Release 1 lock")
	w.awaitText("Released 1 lock.")

	out, err = manage(t, follower, bob, "jobs", "pause", "billing/eu/invoices", "--for", "1h", "--reason", "a test").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "which you don't manage") {
		t.Errorf("the command paused the job of another team, or didn't say why not: %v: %s", err, out)
	}
}
