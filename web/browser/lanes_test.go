package browser

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// inLane returns an expression for the first element in a client's lane that matches a selector.
func inLane(name, selector string) string {
	return fmt.Sprintf("document.querySelector(%s)", js(fmt.Sprintf("[data-lane=%q] %s", name, selector)))
}

const readout = "document.querySelector('.readout').textContent"

// clickAtCenter clicks the middle of the element that an expression returns.
func (b *tab) clickAtCenter(element string) {
	b.t.Helper()
	b.await(element)
	at := eval[[]float64](b, "((r) => [r.x + r.width / 2, r.y + r.height / 2])("+element+".getBoundingClientRect())")
	b.do(chromedp.MouseClickXY(at[0], at[1]))
}

// The picture shows holds from before the page was opened, and then follows the key without a reload.
func TestLanesOfAKey(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--trace-sample-ratio", "1")
	as := func(name string) *client.Broker {
		return connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
	}
	const key, dead, stuck, leader, hasty = "shop/stock", "batch-1 import[7]", "batch-2 report[8]", "web-1 shop[9]", "web-2 <b>shop</b>[10]"
	acquire(t, as(dead), key, passingLease)
	acquire(t, as(stuck), key, 250*time.Second)

	w := openTab(t)
	w.setTheme(themes[0])
	w.signIn(s, tokens["admin"])
	w.to("/key?since=5m&key=" + key)
	w.await(inLane(dead, "path.hold") + " && " + inLane(dead, "path.expired"))
	w.await(inLane(stuck, "path.wait") + " && " + inLane(stuck, "path.lease") + " && " + inLane(stuck, ".holding"))
	w.await("/[2-4] min/.test(" + inLane(stuck, ".on-lease") + "?.textContent)")

	if _, err := as(hasty).Acquire(t.Context(), key, 300*time.Millisecond, time.Second, 0); err == nil {
		t.Fatal("a held key was granted")
	}
	w.await(inLane(hasty, "path.refused"))
	if _, err := as(hasty).Acquire(t.Context(), key, 0, time.Second, 0); err == nil {
		t.Fatal("a held key was granted")
	}
	w.await(inLane(hasty, "path.tries") + " && document.querySelector('.totals')?.textContent.includes('1 failed try')")

	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	renewing := as(leader)
	options := client.HoldOptions{Lease: 30 * time.Second, RenewAfter: renewAfter}
	wg.Go(func() {
		renewing.Hold(ctx, []string{key}, options, func(ctx context.Context, _ []*client.Ticket) error {
			<-ctx.Done()
			return nil
		})
	})
	w.await(inLane(leader, "path.wait") + " && " + inLane(leader, ".queued"))
	forceRelease(w, key, "it hangs")
	w.to("/key?since=5m&key=" + key)
	w.await(inLane(stuck, "path.forced") + " && !" + inLane(stuck, "path.lease"))

	// The lease shrinks, and a renewal makes it longer again.
	left := "parseFloat(" + inLane(leader, ".on-lease") + "?.textContent.match(/[\\d.]+/))"
	w.await(fmt.Sprintf("(window.least = Math.min(window.least ?? 30, %s || 30)) < %s - 0.5", left, left))
	w.await(inLane(leader, "path.renewal"))
	w.review(t, "lanes")

	// A paused picture stands still.
	w.setTheme(themes[0])
	w.press("p")
	w.awaitText("Resume")
	hold := inLane(leader, "path.hold") + ".getAttribute('d')"
	paused, held := eval[string](w, hold), eval[string](w, "document.querySelector('.lease .held').textContent")
	w.await("document.querySelector('.lease .held').textContent !== " + js(held))
	if now := eval[string](w, hold); now != paused {
		t.Errorf("the paused hold moved from %s to %s", paused, now)
	}

	w.clickAtCenter(inLane(stuck, "path.hold"))
	w.await("location.hash.startsWith('#/trace?') && document.querySelector('.waterfall')")
	w.awaitText(stuck)

	// The picture still has what it saw live, and the keyboard reaches each bar.
	w.do(evaluate("history.back()"))
	w.await(inLane(leader, "path.renewal"))
	w.do(chromedp.Focus(".lanes", chromedp.ByQuery), chromedp.KeyEvent(kb.ArrowLeft))
	w.await(readout + ".startsWith('The lock of " + dead + " expired after')")
	w.do(chromedp.KeyEvent(kb.ArrowDown))
	w.await(readout + ".match(/^An admin released the lock .* by force.*It had waited/) && " + readout + ".includes('because " + dead + "')")
	w.press("z")
	w.await("location.hash.includes('from=') && " + inLane(stuck, "path.forced"))
	w.await("document.activeElement.matches('.lanes') && " + inLane(stuck, ".chosen")) // a zoom keeps the focus and the selection
	w.press(enter)
	w.await("location.hash.startsWith('#/trace?') && document.querySelector('.waterfall')")

	// A link to a time marks that time.
	w.to(fmt.Sprintf("/key?at=%d&key=%s", time.Now().UnixMilli(), key))
	w.await("document.querySelector('.lanes .at') && " + inLane(dead, "path.expired"))

	// A long range has lanes too.
	w.to("/key?since=24h&key=" + key)
	w.await("!document.querySelector('.lanes .at') && " + inLane(dead, "path.expired"))
}

// With more events than the feed carries, the page counts the dropped ones and marks their time. A bar without a trace says so.
func TestLanesOfAHotKey(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--trace-sample-ratio", "0", "--trace-slow-threshold", "4m")
	const key, name = "hot", "web-1 shop[9]"
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
	if err := acquire(t, b, key, time.Minute).Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w := openTab(t)
	w.setTheme(themes[0])
	w.signIn(s, tokens["viewer"])
	w.to("/key?since=5m&key=" + key)
	w.await(inLane(name, "path.hold"))
	w.button("Pause")
	w.clickAtCenter(inLane(name, "path.hold"))
	w.awaitText("The server has no trace of this acquire.")
	w.await(headline + "?.includes('" + name + "')")
	w.press(escape)
	w.button("Resume")

	stop := churn(t, []*client.Broker{b}, 300, func(int) string { return key }, 0, new(lockCount))
	w.await("document.querySelector('[data-dropped]')?.dataset.dropped > 0 && document.querySelector('.lanes .unknown')")
	w.await(`/leaves out \d+ more waiters/.test(document.querySelector('.caveats').textContent)`)
	stop()
	testenv.Await(t, "the picture is small", func() bool { return eval[int](w, "document.querySelectorAll('.lanes *').length") < 200 })
	w.review(t, "lanes-hot")
}

// fastClock makes the browser's clock ten minutes fast.
const fastClock = `{
	const Real = Date, skew = 600000;
	window.Date = class extends Real {
		constructor(...args) { super(...(args.length ? args : [Real.now() + skew])); }
		static now() { return Real.now() + skew; }
	};
}`

// The picture is on the server's clock, and stops claiming that the key is held when the server no longer answers.
func TestLanesWithAWrongClockAndASilentServer(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	const key, holder, hasty = "shop/stock", "web-1 shop[9]", "web-2 shop[10]"
	as := func(name string) *client.Broker {
		return connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
	}
	acquire(t, as(holder), key, 200*time.Second)
	if _, err := as(hasty).Acquire(t.Context(), key, 300*time.Millisecond, time.Second, 0); err == nil {
		t.Fatal("a held key was granted")
	}
	w := openTab(t)
	w.expects("WebSocket", "Failed to load resource")
	w.signIn(s, tokens["viewer"])
	w.do(evaluate(fastClock))
	w.to("/key?since=5m&key=" + key)
	w.await(inLane(holder, ".holding") + " && " + inLane(hasty, "path.refused"))

	s.Freeze()
	w.await(inLane(holder, "path.unfinished") + " && !document.querySelector('.lanes :is(.holding, .lease)')")
	w.await("document.querySelector('.stale') && document.querySelector('.lanes .unknown')")
	s.Thaw()
	w.await(inLane(holder, ".holding") + " && " + inLane(holder, "path.lease"))
	w.awaitText("Where the chart is hatched, bars may be missing.")
}
