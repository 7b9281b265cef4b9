package browser

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// A new key appears without a reload, counts down, and disappears only when its lease has expired.
//
// The page must be seen in each half of the lease.
func TestTimingKeyAppearsCountsDownAndExpires(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.awaitText("No locks yet")
	w.do(evaluate("window.neverLoadedAgain = true"))
	acquire(t, b, "short-lived", 8*time.Second)
	const left = `document.querySelector('tr[data-key="short-lived"] [role=timer]')?.textContent`
	w.await(left + `?.match(/^[4-7]\.\d s$/)`)
	w.await(left + `?.match(/^[0-3]\.\d s$/) && document.querySelector('.late[title^="No renewal in the last"]')`)
	w.await(`!document.querySelector('tr[data-key]') && document.querySelector('tr[data-past="short-lived"]')`)
	if !eval[bool](w, "window.neverLoadedAgain === true") {
		t.Error("the page was reloaded")
	}
}

// A lock that is renewed shows its remaining time, but is not listed as expiring, even if the filter covers its lease.
// Its page shows the holder's name, escaped and shortened, with the full address.
func TestRenewedLockIsNotExpiring(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	name := "web-3.a-very-long-name-of-a-host.eu-central-1.compute.example.com /opt/jobs/bin/<b>scheduler</b>\u202e[4121]"
	elect(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name}), "scheduler", 30*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	const row = `document.querySelector('tr[data-key="scheduler"]')`
	w.await(row + `?.lastElementChild.textContent.match(/^\d\d s$/)`)
	w.await(row + "?.textContent.includes('127.0.0.1:')")
	w.to("/keys?sort=bogus&order=up&expiring=soon") // the feed would refuse these
	w.await(row + " && document.querySelector('th[aria-sort=ascending]') && !document.querySelector('.stale')")
	w.to("/keys?expiring=60")
	w.awaitText("No active key matches")
	w.to("/key?key=scheduler")
	w.await("[...document.querySelectorAll('.facts dt')].some((d) => d.textContent === 'Renewed' && /^([3-9]|[1-9][0-9]+) times$/.test(d.nextElementSibling.textContent))")
	w.awaitText("held since")
	w.awaitText(`<b>scheduler</b>\u{202e}[4121]`)
	w.wide(t)
	w.to("/live?key=scheduler")
	w.button("Show renewals")
	w.await("[...document.querySelectorAll('.history-list .badge')].some((k) => k.textContent === 'renewed')")
	w.wide(t)
}

// When the lock is released, the first waiter becomes the holder and the others move up.
func TestWaitersMoveUp(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	ticket := acquire(t, b, "busy", 200*time.Second)
	first := wait(t, b, "busy", 100*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/key?key=busy")
	w.await("document.querySelectorAll('.queue li').length === 1")
	wait(t, b, "busy", 100*time.Second)
	w.await("document.querySelectorAll('.queue li').length === 2")
	second := eval[string](w, "document.querySelectorAll('.queue li')[1].dataset.waiter")
	held := eval[string](w, "[...document.querySelectorAll('dd.mono')][1].textContent")
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	if next := <-first; next == nil {
		t.Fatal("the first waiter got no grant")
	}
	w.await(fmt.Sprintf("document.querySelectorAll('.queue li').length === 1 && document.querySelector('.queue li').dataset.waiter === %q && document.querySelector('.queue .place').textContent === '1'", second))
	w.await(fmt.Sprintf("[...document.querySelectorAll('dd.mono')][1].textContent !== %q", held))
	w.awaitText("released") // in the timeline
}

// The page of a busy key limits its requests, however often the holder changes.
func TestPageOfBusyKeyLimitsItsRequests(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	stop := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
				acquire(t, b, "hot", 20*time.Second).Release(t.Context())
			}
		}
	})
	defer wg.Wait()
	defer close(stop)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/key?key=hot")
	requests := `performance.getEntriesByType('resource').filter((e) => e.name.includes('/api/v1/key?')).map((e) => e.startTime)`
	w.await(requests + ".length > 8")
	times := eval[[]float64](w, requests)
	// Check only the average, because the browser's clock is coarse and a request may start late.
	if pause := (times[len(times)-1] - times[0]) / float64(len(times)-1); pause < 230 {
		t.Errorf("got a request every %.0f ms, want at least 230", pause)
	}
}

// A forced release applies only to the token that the page has shown. If the holder has changed
// since, the page reports it and the lock is not released.
func TestForcedReleaseRejectsStaleToken(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	ticket := acquire(t, b, "moving", 200*time.Second)
	w := openTab(t)
	w.expects("409")
	w.signIn(s, tokens["admin"])
	w.to("/key?key=moving")
	w.button("Force release…")
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	again := acquire(t, b, "moving", 200*time.Second)
	w.fill(`dialog input[name="typed"]`, "moving")
	w.fill(`dialog input[name="reason"]`, "a test")
	w.button("Release lock")
	w.awaitText("its token is now " + fmt.Sprint(again.Token()))
	w.press(escape)
	w.await("!document.querySelector('dialog[open]')")
	if err := again.Release(t.Context()); err != nil {
		t.Errorf("the second grant was released: %v", err)
	}
}

// By default, the dialog shows the remaining time, and reports success only when the holder has released the lock.
func TestForcedReleaseWaitsForTheHolder(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	ticket := acquire(t, connect(t, s.Addr), "slow", 100*time.Second)
	w := openTab(t)
	w.expects("409")
	w.signIn(s, tokens["admin"])
	w.to("/key?key=slow")
	w.button("Force release…")
	w.fill(`dialog input[name="typed"]`, "slow")
	w.fill(`dialog input[name="reason"]`, "a test")
	w.keepScreenshot("release")
	w.button("Release lock")
	w.await(`/Waiting up to \d+ s for the work to stop/.test(document.querySelector('dialog').innerText)`)
	w.await(says("[data-release]", "A forced release is waiting"))
	w.keepScreenshot("release-waiting")
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.awaitText("Lock released.")
}

// After a forced release, the next waiter gets the key, the former holder's release is not
// current, and the audit log has the reason.
func TestForcedRelease(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	ticket := acquire(t, b, "stuck", 200*time.Second)
	next := wait(t, b, "stuck", 100*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	forceRelease(w, "stuck", "its job is dead")
	if got := <-next; got == nil || got.Token() <= ticket.Token() {
		t.Error("the next waiter got no grant with a greater token")
	}
	if err := ticket.Release(t.Context()); !errors.Is(err, client.ErrNotCurrent) {
		t.Errorf("release by the former holder: got %v, want ErrNotCurrent", err)
	}
	w.awaitText("forced")
	w.to("/audit")
	w.awaitText("ticketing audit verify")
	w.await("document.querySelectorAll('.history-list tbody tr').length === 1") // the history and the audit log both have it
	w.click(".history-list [data-entry]")
	w.await(headline + " === 'the-admin released the lock by force' && /its job is dead.*role admin/s.test(document.querySelector('.chosen-entry').innerText)")
	w.review(t, "audit")

	// A server without a data directory forgets its history, but not its audit log.
	w.open("about:blank")
	s.Stop()
	s.Start()
	s.AwaitReady()
	w.signIn(s, tokens["operator"])
	w.to("/history?q=dead")
	w.click(".history-list [data-entry^=audit-]")
	w.await(headline + " === 'the-admin released the lock by force'")
}

func TestDroppedWaiterGetsBusy(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	acquire(t, b, "busy", 200*time.Second)
	result := make(chan error, 1)
	go func() {
		_, err := b.Acquire(context.Background(), "busy", 200*time.Second, 10*time.Second, 0)
		result <- err
	}()
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/key?key=busy")
	w.button("Drop…")
	w.fill(`dialog input[name="reason"]`, "a test")
	w.button("Drop waiter")
	if err := <-result; !errors.Is(err, client.ErrBusy) {
		t.Errorf("dropped waiter: got %v, want ErrBusy", err)
	}
	w.awaitText("No waiters")
}

// Keys with HTML, URLs and control characters are shown completely and escaped.
// The browser can find and copy keys and client names, even if they are shortened.
func TestHostileKeys(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	const pod = "checkout-with-a-long-name-of-its-deployment-7d9f8b6c5d-h2x4v worker.py[1]"
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: pod})
	keys := map[string]string{
		`<script>window.hacked=1</script>`:      `<script>window.hacked=1</script>`,
		`"><img/src=x/onerror=window.hacked=1>`: `"><img/src=x/onerror=window.hacked=1>`,
		"invoice-\u202egnp.exe":                 `invoice-\u{202e}gnp.exe`,
		"🎫🔑":                                    "🎫🔑",
		"e\u0301\u0301\u0301":                   `e\u{301}\u{301}\u{301}`,
		strings.Repeat("k", 128):                strings.Repeat("k", 128),
		"../../etc/passwd?a=b&c=%20#x":          "../../etc/passwd?a=b&c=%20#x",
		"javascript:alert(1)":                   "javascript:alert(1)",
		"\u0000\u001b[31m":                      `\x00\x1b[31m`,
	}
	for key := range keys {
		acquire(t, b, key, 200*time.Second)
	}
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	for key, shown := range keys {
		w.to("/keys")
		w.await(fmt.Sprintf("document.querySelectorAll('tr[data-key]').length === %d", len(keys)))
		find := fmt.Sprintf("[...document.querySelectorAll('td .key')].find((k) => k.textContent === %s)", js(shown))
		w.await(find)
		w.await("document.querySelector('td .client [data-short*=h2x4v]')")
		w.findAndSelect(shown)
		w.findAndSelect(pod)
		w.do(evaluate(find + ".click()"))
		w.await(fmt.Sprintf("document.querySelector('.name .key')?.textContent === %s && document.querySelector('[data-left]')", js(shown)))
		if got := eval[string](w, "new URLSearchParams(location.hash.split('?')[1]).get('key')"); got != key {
			t.Errorf("key %q: the address has %q", key, got)
		}
		w.wide(t)
	}
	w.to("/live")
	w.to("/")
	if eval[bool](w, "window.hacked === 1") {
		t.Error("a key was executed as a script")
	}
}

// findAndSelect checks that the browser's search finds a text, and that the selection then has exactly that text.
func (w *tab) findAndSelect(text string) {
	w.t.Helper()
	got := eval[string](w, fmt.Sprintf("getSelection().empty(); window.find(%s); getSelection().toString()", js(text)))
	if got != text {
		w.t.Errorf("the search for %q has selected %q", text, got)
	}
}

// The list stays fast with many keys, because the page contains only the visible rows.
func TestManyKeys(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	const many = 20000
	hold(t, b, many, func(i int) string { return fmt.Sprintf("key-%05d", i) })
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.awaitText("20,000 keys")
	for _, at := range []int{0, 19900, 7000, 12345} {
		w.do(evaluate(fmt.Sprintf("document.querySelector('.keys').scrollTop = %d * 36", at)))
		w.await(fmt.Sprintf(`document.querySelector('tr[data-key="key-%05d"]')`, at+3))
		if rows := eval[int](w, "document.querySelectorAll('tr[data-key]').length"); rows > 100 {
			t.Errorf("got %d rows in the page, want at most 100", rows)
		}
	}
	w.filter("99")
	w.awaitText("of 20,000 keys")
	w.await("document.querySelectorAll('tr[data-key]').length > 0 && [...document.querySelectorAll('tr[data-key]')].every((r) => r.dataset.key.includes('99'))")
	// The address contains the filter, so another tab shows the same list.
	other := w.another()
	other.open(eval[string](w, "location.href"))
	other.await(`document.querySelector('.page-filter .client')?.textContent === '99' && document.querySelector('tr[data-key]')?.dataset.key === 'key-00099'`)
}

// The selected key stays selected and focused when the list changes.
func TestSelectedKeyStaysSelected(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	before := acquire(t, b, "a-first", 200*time.Second)
	chosen := acquire(t, b, "b-second", 200*time.Second)
	acquire(t, b, "c-third", 200*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.await("document.querySelectorAll('tr[data-key]').length === 3")
	const at = `document.activeElement.closest('tr')?.dataset.key`
	w.press("j")
	w.press("j")
	w.await(at + " === 'b-second'")
	if err := before.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	acquire(t, b, "a-0", 200*time.Second)
	acquire(t, b, "a-1", 200*time.Second)
	w.await("document.querySelectorAll('tr[data-key]').length === 4")
	w.await(at + " === 'b-second'")
	if err := chosen.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.await(`!document.querySelector('tr[data-key="b-second"]')`)
	w.press("j") // continues at the same position
	w.await(at + " === 'c-third'")
	w.press(enter)
	w.await("document.querySelector('.name .key')?.textContent === 'c-third'")
}

func TestKeyboardShortcuts(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connect(t, s.Addr)
	for _, key := range []string{"a-first", "b-second", "c-third"} {
		acquire(t, b, key, 200*time.Second)
	}
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.await("document.querySelectorAll('tr[data-key]').length === 3")
	const chosen = `document.activeElement.closest('tr')?.dataset.key`
	w.press("j")
	w.press("j")
	w.await(chosen + " === 'b-second'")
	w.press("k")
	w.await(chosen + " === 'a-first'")
	w.press(enter)
	w.await("document.querySelector('.name .key')?.textContent === 'a-first' && document.activeElement.id === 'main'")
	w.press(escape)
	w.await("document.querySelectorAll('tr[data-key]').length === 3")
	w.press("/")
	w.await("document.activeElement?.matches('input[type=search]')")
	w.filter("c")
	w.await("document.querySelectorAll('tr[data-key]').length === 2") // "a-first" contains no c
	w.to("/")
	w.await("document.querySelector('[data-lock]')")
	w.press("j")
	w.await("document.activeElement.closest('.overview :is(tr, [data-row])')")
	w.search("b-*")
	w.await("location.hash === '#/requests?pattern=b-*'")
	w.search("b-second")
	w.await("document.querySelector('.name .key')?.textContent === 'b-second'")
	w.press("?")
	w.awaitText("Keyboard shortcuts")
	w.press(escape)
	w.await("!document.querySelector('dialog[open]')")
	w.to("/live")
	w.await(says(".follow", "Pause"))
	w.press("p")
	w.await(says(".follow", "Resume"))
	// In a new tab, Escape leads from a key to the list, because there is no history.
	other := w.another()
	other.open(s.AdminURL + "/#/key?key=a-first")
	other.await("document.querySelector('.name .key')?.textContent === 'a-first'")
	other.press(escape)
	other.await("document.querySelectorAll('tr[data-key]').length === 3")
}
