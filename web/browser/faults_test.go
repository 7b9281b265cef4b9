package browser

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// noteStaleData records in window.wasStale that the page has marked its data as stale, which ends with the election.
const noteStaleData = `new MutationObserver(() => {
	window.wasStale ||= !!document.querySelector('.stale') && document.body.innerText.includes('stale since');
}).observe(document.body, {subtree: true, childList: true, characterData: true, attributes: true})`

// After the leader was killed, the page shows stale data, then recovers without a reload. The
// locks are still held.
func TestPageRecoversAfterLeaderWasKilled(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	b := connectAs(t, "reports", c.clients()...)
	acquire(t, b, "held-through", 250*time.Second)
	leads, follows := c.Leader(), c.Follower()
	w := openTab(t)
	w.expects("503", "502", "WebSocket", "Failed to load resource")
	w.signIn(follows, c.tokens["admin"]) // each node's console works
	w.to("/keys")
	w.await(`document.querySelector('tr[data-key="held-through"]')`)
	w.do(evaluate("window.neverLoadedAgain = true"))
	w.do(evaluate(noteStaleData))
	leads.Kill()
	w.await("window.wasStale")
	leads = c.Leader()
	w.await("!document.querySelector('.stale') && document.querySelector('.frame[data-feed=open]')")
	w.await(`document.querySelector('tr[data-key="held-through"] [role=timer]')?.textContent.includes('min')`)
	w.await("document.querySelector('.node-facts dd')?.textContent === " + js(leads.ID))
	if !eval[bool](w, "window.neverLoadedAgain === true") {
		t.Error("the page was reloaded")
	}
	// The new leader performs actions.
	forceRelease(w, "held-through", "the test is over")

	// The charts show the election as an outage, not as missing data.
	w.await("document.querySelector('.lanes .outage')")
	w.to("/")
	w.await("document.querySelector('.vitals .down') && " + says("[data-kind=outage]", `No locks were granted for \d`))
	w.keepScreenshot("overview-outage")
}

// After a failover, each node's console shows the earlier entries of the audit log, and which
// node's entries are missing.
func TestAuditLogAfterFailover(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	acquire(t, connectAs(t, "reports", c.clients()...), "stuck", 200*time.Second)
	led, follows := c.Leader(), c.Follower()
	w := openTab(t)
	w.expects("503", "502", "WebSocket", "Failed to load resource")
	w.signIn(follows, c.tokens["admin"])
	forceRelease(w, "stuck", "before the fail-over")
	w.to("/audit")
	w.awaitText("before the fail-over")
	led.Kill()
	c.Leader()
	w.awaitText("The audit log of node " + led.ID + " is missing")
	led.Start()
	w.await("!document.body.innerText.includes('is missing') && document.body.innerText.includes('before the fail-over')")
}

// Every page shows an unreachable node, although the cluster still serves.
func TestUnreachableFollowerIsShown(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	leads, follows := c.Leader(), c.Follower()
	w := openTab(t)
	w.signIn(leads, c.tokens["viewer"])
	w.await(`document.querySelector('.strip .badge.ok')`)
	follows.Kill()
	w.awaitText("ode " + follows.ID + " is unreachable")
	w.awaitText("if one more fails, no locks are granted")
	follows.Start()
	w.await(`document.querySelector('.strip .badge.ok')`)
}

// A busy server's refusal doesn't look like an empty list, even where a page only leaves out a detail.
func TestBusyServerIsShown(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.do(evaluate(`{
		const send = window.fetch;
		const error = {code: 'too_many', message: 'the server is busy with other queries', hint: 'Try again.'};
		window.isBusy = true;
		window.fetch = async (url, init) =>
			window.isBusy && url.includes('/activity') ? Response.json({error}, {status: 429}) : send(url, init);
	}`))
	w.to("/history")
	w.awaitText("parts of this page are missing")
	w.awaitText("busy with other queries")
	w.do(evaluate("window.isBusy = false"))
	w.await("!document.body.innerText.includes('is busy')")
}

// If the server hangs, the page keeps its data and marks it as stale.
func TestStaleDataIsMarked(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	acquire(t, b, "held", 250*time.Second)
	w := openTab(t)
	w.expects("WebSocket", "Failed to load resource")
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.await(`document.querySelector('tr[data-key="held"]')`)
	s.Freeze()
	w.await("document.querySelector('.stale')")
	w.awaitText("stale since")
	w.await(`document.querySelector('tr[data-key="held"]')`) // the data stays visible
	w.to("/")
	w.await("document.querySelector('.not-known') && !document.querySelector('.all-clear')")
	s.Thaw()
	w.await("!document.querySelector('.stale, .not-known') && document.querySelector('.problem-list')?.innerText.includes('stood still')")
	w.await("!document.querySelector('.all-clear')") // never above a recent problem
}

// noteMisleadingAdvice records in window.misled if the page ever sends the user from a live node to another.
const noteMisleadingAdvice = `new MutationObserver(() => {
	window.misled ??= /doesn't respond|Open the console of node|Use node \S+ directly/.exec(document.body.textContent)?.[0];
}).observe(document.body, {subtree: true, childList: true, characterData: true})`

// Without a quorum, every page says what to do, and the cluster page shows the unreachable nodes.
func TestLostQuorumIsShown(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	follows := c.Follower()
	w := openTab(t)
	w.expects("503", "502", "WebSocket", "Failed to load resource")
	w.signIn(follows, c.tokens["admin"])
	w.do(evaluate(noteMisleadingAdvice))
	for _, s := range c.Nodes {
		if s != follows {
			s.Kill()
		}
	}
	w.await(concern("No locks granted") + "?.innerText.split('unreachable').length > 2")
	w.await("document.querySelectorAll('li.current:not([data-kind=node])').length === 1 && !document.querySelector('.problems, .all-clear, .problem-list.old')")
	w.inspect("overview-no-quorum", "")
	w.walkInWords("/key?key=k", "/job?key=k")
	w.to("/")
	w.openConcern("No locks granted")
	w.await(says(".next-steps", "Make the nodes below healthy again") + " && document.querySelectorAll('.nodes-then .down').length === 2")
	w.inspect("problem-no-quorum", loadAxe(t))
	w.actIn(".next-steps", "Show the nodes")
	w.awaitText("No locks are granted")
	w.await("document.querySelectorAll('tbody tr').length === 3 && [...document.querySelectorAll('tbody tr')].filter((r) => /unreachable since \\d/.test(r.innerText)).length === 2")
	if n := eval[int](w, "document.querySelectorAll('main button:not(.copyable *, .more-actions > *)').length"); n != 0 {
		t.Errorf("got %d actions, want none without a leader", n)
	}

	t.Log("the table is live although the feed is lost, and the survivor was never reported as dead")
	const isGreyed = "getComputedStyle(document.querySelector('.node-list').closest('.data')).filter !== 'none'"
	w.await("document.querySelector('.stale') && !(" + isGreyed + ")")
	w.inspect("cluster-no-quorum", loadAxe(t))
	if wrong := eval[string](w, "window.misled ?? ''"); wrong != "" {
		t.Errorf("the page said %q", wrong)
	}
	follows.Kill()
	w.await(isGreyed)
	w.awaitText("Node " + follows.ID + " doesn't respond.")
}

// A server that can't write to its disk shows why, instead of empty lists, and continues when the disk has room.
func TestFullDiskIsShownInsteadOfEmptyLists(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=1m"); err != nil {
		need.Missing(t, "the right to mount a file system: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) })
	file, tokens := makeCredentials(t)
	s := testcluster.NewServer(t, testenv.Program(t), "--admin-credentials-file", file, "--data-dir", filepath.Join(disk, "data"))
	s.Start()
	testenv.Await(t, "the console answers", func() bool { return get(s, tokens["admin"], "/node", new(any)) == nil })
	w := openTab(t)
	w.expects("503", "WebSocket", "Failed to load resource", "/api/v1/session")
	w.open(s.AdminURL + "/") // signIn would wait for the feed
	w.fill(`input[name="token"]`, tokens["admin"])
	w.click(`button[type="submit"]`)
	w.await("document.querySelector('.strip')?.innerText.includes('out of service')")
	w.inspect("outage-overview", "")
	for _, page := range []string{"/jobs", "/job?key=k", "/key?key=k", "/client?name=c", "/keys"} {
		w.to(page)
		w.await("document.querySelector('.outage') && document.querySelector('main').innerText.includes('no space left on device') && !document.querySelector('main table')")
	}
	w.inspect("outage-keys", "")

	if err := syscall.Mount("tmpfs", disk, "tmpfs", syscall.MS_REMOUNT, "size=160m"); err != nil {
		t.Fatal(err)
	}
	s.AwaitReady()
	acquire(t, connect(t, s.Addr), "held", 250*time.Second)
	w.await(`document.querySelector('tr[data-key="held"]')`)
}

// If the console's node fails, the page links to the same page on the other nodes.
func TestPageLinksToOtherConsoles(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	follows := c.Follower()
	w := openTab(t)
	w.expects("WebSocket", "Failed to load resource", "/api/v1/session")
	w.signIn(follows, c.tokens["viewer"])
	w.to("/key?key=nightly-report")
	w.await("document.querySelector('.strip .badge.ok')")
	follows.Kill()
	w.awaitText("Node " + follows.ID + " doesn't respond.")
	if n := eval[int](w, "document.querySelectorAll('.elsewhere a').length"); n != 2 {
		t.Errorf("got %d links to other consoles, want 2", n)
	}
	w.open(eval[string](w, "document.querySelector('.elsewhere a').href"))
	w.fill(`input[name="token"]`, c.tokens["viewer"])
	w.click(`button[type="submit"]`)
	w.await("document.querySelector('.name .key')?.textContent === 'nightly-report'")
}

func TestReducedMotion(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.reduceMotion()
	w.signIn(s, tokens["viewer"])
	if n := eval[int](w, "document.getAnimations().length"); n != 0 {
		t.Errorf("got %d animations, want none", n)
	}
}
