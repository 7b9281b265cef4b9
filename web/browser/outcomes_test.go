package browser

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// review checks the current page in light, dark and on a phone, and saves screenshots.
func (b *tab) review(t *testing.T, name string) {
	t.Helper()
	axe := loadAxe(t)
	for _, th := range themesToCheck(themes[:3]...) {
		b.setTheme(th)
		b.wide(t)
		b.cut(t, th)
		b.keepScreenshot(name + "-" + th.name)
		b.accessible(t, axe, th)
	}
}

func TestPastRunsAndSharedKeys(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	run := func(args ...string) *testcluster.Process { return startRun(t, s, nil, args...) }
	acquire(t, connect(t, s.Addr), "backup", passingLease) // its holder vanishes
	for _, script := range []string{"true", "exit 3", "true"} {
		run("backup", "--", "sh", "-c", script).Wait()
	}
	s.Stop()
	s.Start()
	s.AwaitReady()

	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/keys?q=back")
	w.await("document.querySelector('[data-past=backup] .kind.ok')?.textContent === 'succeeded'")
	w.review(t, "search")
	w.click("[data-past=backup] a")
	w.await("/2 succeeded1 failed1 expired/.test(document.querySelector('.totals')?.textContent)")
	w.awaitText("exit code 3")
	w.review(t, "outcomes")
	w.await("[...document.querySelectorAll('.card:has(> .empty)')].filter((c) => c.offsetHeight < 48).length === 2")

	w.button("More")
	w.await(`[...document.querySelectorAll('.rail a.page, .rail button')].every((e) => {
		const r = e.getBoundingClientRect();
		return e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2));
	})`)
	w.keepScreenshot("menu-light-phone")
	w.button("Less")

	w.to("/key?key=pool")
	for _, c := range []struct{ flag, shows string }{
		{"--shared", "Shared, without a limit"}, {"--slots=3", "Limit 3"}, {"--slots=1", "all holders must release first"}, {"--shared", "earlier waiters go first"},
	} {
		run("pool", c.flag, "--note", "<b>port 8080", "--", "sleep", "600")
		w.awaitText(c.shows)
	}
	w.await("document.querySelectorAll('.entries .badge.accent').length === 2")
	w.awaitText("<b>port 8080")
	w.review(t, "shared")
	w.do(evaluate("document.querySelector('[data-holder]:last-child .menu-items button:last-of-type').click()"))
	w.fill(`dialog input[name="typed"]`, "pool")
	w.fill(`dialog input[name="reason"]`, "a test")
	w.button("Release lock")
	w.awaitText("Shared, without a limit")
}
