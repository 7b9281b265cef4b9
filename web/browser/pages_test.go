package browser

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// artefacts is the directory for screenshots.
const artefacts = "artefacts"

type consolePage struct{ name, path, shows string }

// allPages are the console's pages, with a condition that is true when they show the data of a
// cluster under load.
var allPages = []consolePage{
	{"overview", "/", "document.querySelector('.locks tbody tr') && document.querySelectorAll('.vitals .trend').length >= 4"},
	{"keys", "/keys", "document.querySelectorAll('tr[data-key]').length >= 7"},
	{"key", "/key?key=nightly-report", "document.querySelector('[data-left]') && document.querySelectorAll('.queue li').length === 3"},
	{"client", "/client?name=web-3 billing[4121]", "document.querySelectorAll('tbody tr').length > 3 && document.querySelectorAll('.to-client').length > 0"},
	{"history", "/history", "document.querySelectorAll('.history-list tbody tr').length > 1"},
	{"history-live", "/history?kind=live&q=stock", "document.querySelectorAll('.history-list tbody tr').length > 10"},
	{"traces", "/traces", "document.querySelector('.traces tbody tr')"},
	{"requests", "/requests", "document.querySelector('.request-rows td') && document.querySelector('.blame td')"},
	{"clients", "/clients", "document.querySelector('.client-list tbody tr')"},
	{"connections", "/clients?show=connections", "document.querySelector('.connections tbody tr')"},
	{"cluster", "/cluster", "document.querySelector('.node-list')?.innerText.match(/\\d [MGT]iB/g)?.length === 3 && " +
		"document.querySelectorAll('.gauge').length === 5 && document.body.innerText.includes('tolerates 1 failure')"},
	{"settings", "/settings", "document.querySelector('.settings td .badge.ok') && document.body.innerText.includes('Editing is off')"},
	{"deploy", "/deploy", "document.querySelectorAll('.file').length > 50 && document.querySelectorAll('.topology circle').length === 3"},
}

// Every page shows data without errors, in light and dark and on all screen sizes. It complies
// with the content security policy and has no serious accessibility problems.
func TestAllPagesInAllThemes(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	load(t, c.clients()...)
	leads := c.Leader()
	b, other := connectAs(t, "reports", c.clients()...), connectAs(t, "billing", c.clients()...)
	if err := handOver(t, leads, c.tokens["viewer"], other, b, "nightly-report").Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	elect(t, b, "nightly-report", time.Minute)
	wait(t, other, "nightly-report", 30*time.Second)
	wait(t, connectAs(t, "warehouse", c.clients()...), "nightly-report", 30*time.Second)
	wait(t, other, "nightly-report", 30*time.Second)
	acquire(t, b, "of-a-test", 200*time.Second)
	elect(t, b, "scheduler", time.Minute)
	w := openTab(t)
	w.signIn(leads, c.tokens["admin"])
	forceRelease(w, "of-a-test", "the reason of a test")
	axe := loadAxe(t)
	w.await("!document.querySelector('.toast')")
	checked := themes
	if testing.Short() {
		checked = []theme{themes[0], themes[3]} // light and wide, dark and narrow
	}
	for _, p := range allPages {
		t.Run(p.name, func(t *testing.T) {
			w.t = t
			for _, th := range checked {
				w.setTheme(th)
				w.to("/none")
				w.to(p.path)
				w.await(p.shows)
				w.wide(t)
				w.cut(t, th)
				w.keepScreenshot(p.name + "-" + th.name)
				w.accessible(t, axe, th)
			}
			w.inWords(t)
		})
	}
	w.t = t
}

// handOver lets one client wait more than a second for a key that another holds, so that its
// acquire is traced. It returns the waiter's ticket.
func handOver(t *testing.T, leads *testcluster.Node, viewer string, from, to *client.Broker, key string) *client.Ticket {
	t.Helper()
	ticket := acquire(t, from, key, 100*time.Second)
	next := wait(t, to, key, 200*time.Second)
	testenv.Await(t, "the client has waited for more than a second", func() bool {
		var k struct {
			Row struct {
				Oldest int `json:"oldest_wait_ms"`
			}
		}
		return get(leads, viewer, "/key?key="+key, &k) == nil && k.Row.Oldest > 1100
	})
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := <-next
	if got == nil {
		t.Fatal("the waiter got no grant")
	}
	return got
}

// wide checks that the page is not wider than the window. It waits, because charts resize after the window.
func (b *tab) wide(t testing.TB) {
	t.Helper()
	testenv.Await(t, "the page is not wider than the window", func() bool {
		return eval[bool](b, "document.documentElement.scrollWidth <= document.documentElement.clientWidth")
	})
}

// cut checks that tables and buttons are not cut off, and that buttons are large enough for touch
// screens.
func (b *tab) cut(t testing.TB, th theme) {
	t.Helper()
	for _, text := range eval[[]string](b, `[...document.querySelectorAll('main .scroll, main button')]
		.filter((e) => e.scrollWidth > e.clientWidth + 1).map((e) => e.textContent.slice(0, 60))`) {
		t.Errorf("%s: cut off: %s", th.name, text)
	}
	if th.width < 500 {
		for _, text := range eval[[]string](b, `[...document.querySelectorAll('main button:not(th button)')]
			.filter((e) => e.offsetHeight > 0 && e.offsetHeight < 40).map((e) => e.textContent)`) {
			t.Errorf("%s: too small for a touch screen: %s", th.name, text)
		}
	}
}

// keepScreenshot saves a screenshot in artefacts for people to look at. No test reads it, so -short leaves it out.
func (b *tab) keepScreenshot(name string) {
	b.t.Helper()
	if !testing.Short() {
		save(b.t, filepath.Join(artefacts, name+".png"), b.screenshot())
	}
}

func save(t testing.TB, name string, png []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, png, 0o644); err != nil {
		t.Fatal(err)
	}
}

// forceRelease releases a lock at once on the page of its key.
func forceRelease(b *tab, key, reason string) {
	b.t.Helper()
	b.to("/key?key=" + key)
	b.button("Force release…")
	b.click("dialog [name=now]")
	b.fill(`dialog input[name="typed"]`, key)
	b.fill(`dialog input[name="reason"]`, reason)
	b.button("Release lock")
	b.await("!document.querySelector('dialog[open]')")
	b.awaitText("Lock released.")
}
