package browser

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// headline is the sentence of the entry that a page has opened.
const headline = "document.querySelector('.chosen-entry .story')?.textContent.replaceAll(/\\s+/g, ' ')"

// pileUp lets reindex hold shop/stock until all checkouts have waited for a time. Then each holds it for a moment.
func pileUp(t *testing.T, c *cluster, checkouts int, wait time.Duration) {
	t.Helper()
	const key = "shop/stock"
	connect := func(name string) *client.Broker {
		return connectWith(t, client.Config{Addrs: c.clients(), Token: clientTokens["warehouse"], Name: name})
	}
	ticket := acquire(t, connect("batch-1 reindex[5120]"), key, 100*time.Second)
	hosts := []*client.Broker{connect("api-0 checkout[2101]"), connect("api-1 checkout[2207]")}
	var served sync.WaitGroup
	for i := range checkouts {
		served.Go(func() {
			next, err := hosts[i%len(hosts)].Acquire(t.Context(), key, 200*time.Second, 100*time.Second, 0)
			if err == nil {
				err = next.Release(t.Context())
			}
			if err != nil {
				t.Error(err)
			}
		})
	}

	testenv.Await(t, "the last checkout has waited long enough", func() bool {
		var k struct {
			Queue []struct {
				Waited int64 `json:"waited_ms"`
			}
		}
		err := get(c.Leader(), c.tokens["viewer"], "/key?key="+key, &k)
		return err == nil && len(k.Queue) == checkouts && k.Queue[checkouts-1].Waited > wait.Milliseconds()
	})
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	served.Wait()
}

// History, a trace, a client and a key name the same cause of a wait, also behind more than 16 holders and after a failover.
func TestReasonForWait(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	leads, follows := c.Leader(), c.Follower()
	pileUp(t, c, 18, 2*time.Second)
	const (
		ofAll = headline + `?.match(/reindex.* held shop\/stock for .*, and 18 waited/)`
		ofOne = headline + `?.match(/^api-\d checkout\[\d+\] waited [\d.]+ s because batch-1 reindex\[5120\] held the lock$/)`
	)
	w := openTab(t)
	w.expects("503", "502", "WebSocket", "Failed to load resource")
	w.signIn(follows, c.tokens["viewer"])

	// A pile-up is one row, which opens to its waiters and gets the focus back.
	w.to("/history?q=checkout&since=15m")
	w.await("document.querySelectorAll('.history-list tbody tr').length === 1")
	w.press("j")
	w.press(enter)
	w.await(ofAll + " && document.activeElement.matches('.chosen-entry') && document.querySelectorAll('.members tbody tr').length === 18")
	link := strings.Replace(eval[string](w, "location.hash"), "since=15m", "from=1000&to=2000", 1)
	w.review(t, "pile-up")
	w.setTheme(themes[0])
	w.press(escape)
	w.await("!document.querySelector('.chosen-entry') && document.activeElement.matches('.history-list [data-entry]')")
	w.press(enter)
	w.click(".members tbody tr:first-child [data-entry]") // the last in the queue
	w.await(ofOne)
	w.click(".chosen-entry .links a[href^='#/key?']")
	w.await("location.hash.startsWith('#/key?') && document.querySelector('.lanes .incident-mark') && " + ofOne)
	w.clickMoving(".timeline .data > footer button")
	w.await("document.querySelector('.lanes path.wait') && document.querySelectorAll('.entries .piled').length === 18")
	w.review(t, "key-wait")
	w.setTheme(themes[0])

	w.to("/traces?outcome=granted&slowest=1")
	w.click(".traces a[href^='#/trace?']")
	w.await("document.querySelector('.waterfall') && " + ofOne)
	w.click(".card > header .more")
	w.await("location.hash.startsWith('#/key?') && document.querySelector('.timeline') && " + ofOne)

	w.to("/client?name=api-1 checkout")
	w.click(".timeline tr:has(.badge.warn) [data-entry]")
	w.await("location.hash.startsWith('#/key?') && " + ofAll)

	// A link finds its entry on another leader, and moves a range that misses it.
	leads.Kill()
	c.Leader()
	w.to(link)
	w.await(ofAll + " && document.querySelector('.history-list tr[aria-current]')")
	w.to("/key?key=shop/stock&id=granted-1")
	w.await(headline + " === 'This entry was not found'")
}

func TestParameterChangeDoesNotUndoNavigation(t *testing.T) {
	t.Parallel()
	w := openTab(t)
	w.openSources()
	eval[any](w, `import('./js/state.js').then(({changeParams}) => {
		location.hash = '#/clients';
		changeParams({since: '15m'});
		window.reached = location.hash;
	})`)
	w.await("window.reached")
	if got := eval[string](w, "window.reached"); got != "#/clients" {
		t.Errorf("got %q", got)
	}
}

func TestSearchFindsClientByName(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "web-1 stock[30512]"})
	acquire(t, b, "stock/berlin", 200*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.search("web-1")
	w.await("location.hash.startsWith('#/client?') && document.querySelector('td .key')?.textContent === 'stock/berlin'")
	w.awaitText("1 connection")
}
