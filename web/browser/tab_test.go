package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// tab is a tab of the browser. Unexpected exceptions, console errors, failed requests and
// violations of the content security policy fail the test.
type tab struct {
	t   testing.TB
	ctx context.Context

	mu     sync.Mutex
	faults []string
	expect []string // parts of expected errors
}

// openTab opens a tab in a new browser, without the cookies of others.
func openTab(t testing.TB) *tab {
	t.Helper()
	browser, end := chromedp.NewExecAllocator(context.Background(), browserOptions(needBrowser(t))...)
	t.Cleanup(end)
	ctx, cancel := chromedp.NewContext(browser)
	t.Cleanup(cancel)
	return newTab(t, ctx)
}

// another opens a second tab in the same browser.
func (b *tab) another() *tab {
	b.t.Helper()
	ctx, cancel := chromedp.NewContext(b.ctx)
	b.t.Cleanup(cancel)
	return newTab(b.t, ctx)
}

func newTab(t testing.TB, ctx context.Context) *tab {
	t.Helper()
	b := &tab{t: t, ctx: ctx}
	chromedp.ListenTarget(ctx, b.listen)
	t.Cleanup(b.check)
	b.do(chromedp.ActionFunc(func(ctx context.Context) error { return cdplog.Enable().Do(ctx) }))
	return b
}

func (b *tab) listen(event any) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		b.fault("exception: " + e.ExceptionDetails.Error())
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.APITypeError || e.Type == runtime.APITypeWarning {
			var text []string
			for _, a := range e.Args {
				text = append(text, string(a.Value)+a.Description)
			}
			b.fault("console: " + strings.Join(text, " "))
		}
	case *cdplog.EventEntryAdded:
		if e.Entry.Level == cdplog.LevelError || e.Entry.Source == cdplog.SourceSecurity {
			b.fault(fmt.Sprintf("%s: %s %s", e.Entry.Source, e.Entry.Text, e.Entry.URL))
		}
	}
}

func (b *tab) fault(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults = append(b.faults, text)
}

// expects allows errors that contain one of the parts.
func (b *tab) expects(parts ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expect = append(b.expect, parts...)
}

func (b *tab) check() {
	b.mu.Lock()
	defer b.mu.Unlock()
faults:
	for _, fault := range b.faults {
		for _, part := range b.expect {
			if strings.Contains(fault, part) {
				continue faults
			}
		}
		b.t.Errorf("error in the browser: %s", fault)
	}
	b.faults = nil
}

// do runs actions. Each waits for the elements that it needs.
func (b *tab) do(actions ...chromedp.Action) {
	b.t.Helper()
	// The first Run creates the tab, which would close with a derived context.
	if err := chromedp.Run(b.ctx); err != nil {
		b.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	if err := chromedp.Run(ctx, actions...); err != nil {
		b.t.Fatalf("%v\ntext of the page:\n%s", err, b.text())
	}
}

// open opens a URL.
func (b *tab) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
}

// await waits until a JavaScript expression is true.
func (b *tab) await(expression string) {
	b.t.Helper()
	var so bool
	poll := chromedp.Poll("!!("+expression+")", &so, chromedp.WithPollingInterval(50*time.Millisecond), chromedp.WithPollingTimeout(timeout))
	b.do(chromedp.ActionFunc(func(ctx context.Context) error {
		for {
			// After a page that loads quickly, chromedp may still use the previous page's context.
			err := poll.Do(ctx)
			if err == nil || !strings.Contains(err.Error(), "Cannot find context") {
				return err
			}
		}
	}))
}

// awaitText waits until the page contains a text.
func (b *tab) awaitText(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.body.innerText.includes(%q)", text))
}

// eval returns the value of a JavaScript expression.
func eval[T any](b *tab, expression string) (v T) {
	b.t.Helper()
	b.do(chromedp.Evaluate(expression, &v))
	return v
}

// text returns the text of the page, or "" if the browser doesn't answer.
func (b *tab) text() (text string) {
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	_ = chromedp.Run(ctx, chromedp.Evaluate("document.body.innerText", &text))
	return text
}

// click clicks the first element that matches a selector.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.querySelector(%q)", selector))
	b.do(chromedp.Click(selector, chromedp.ByQuery, chromedp.NodeVisible))
}

// clickMoving is click for an element that new rows may push aside. It uses a script, because the mouse would hit the old position.
func (b *tab) clickMoving(selector string) {
	b.t.Helper()
	find := fmt.Sprintf("document.querySelector(%q)", selector)
	b.await(find + "?.checkVisibility()")
	b.do(chromedp.Evaluate(find+".click()", nil))
}

// leaveBy runs a script that leads to another document, and waits until a JavaScript expression is true there. It uses neither
// await nor a selector of chromedp: the navigation ends a poll, and chromedp can keep the nodes of the previous document.
func (b *tab) leaveBy(script, expression string) {
	b.t.Helper()
	b.do(chromedp.Evaluate(script, nil))
	testenv.AwaitNoError(b.t, timeout, func() error {
		ctx, cancel := context.WithTimeout(b.ctx, timeout)
		defer cancel()
		var isTrue bool
		err := chromedp.Run(ctx, chromedp.Evaluate("!!("+expression+")", &isTrue))
		if err == nil && !isTrue {
			return fmt.Errorf("%s is false; text of the page:\n%s", expression, b.text())
		}
		return err
	})
}

// button clicks the button with a text.
func (b *tab) button(text string) {
	b.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('dialog[open] button, button')].find((b) => b.textContent.trim() === %q && !b.disabled)`, text)
	b.clickFound(find)
}

// clickFound waits until a JavaScript expression finds an element, and clicks it. If an update of the page removes the
// element before the click, clickFound waits for its return.
func (b *tab) clickFound(find string) {
	b.t.Helper()
	for hasClicked := false; !hasClicked; {
		b.await(find)
		hasClicked = eval[bool](b, "((found) => { found?.click(); return !!found; })("+find+")")
	}
}

// fill types text into a field.
func (b *tab) fill(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.querySelector(%q)", selector))
	b.do(chromedp.SendKeys(selector, text, chromedp.ByQuery))
}

// search opens the best result for a text.
func (b *tab) search(text string) {
	b.t.Helper()
	b.fill("#search", text+enter)
}

// filter filters the current page with the search box.
func (b *tab) filter(text string) {
	b.t.Helper()
	b.fill("#search", text)
	b.do(chromedp.KeyEvent(enter, chromedp.KeyModifiers(input.ModifierShift)))
	b.await("document.querySelector('.page-filter .client')?.textContent === " + js(text))
}

// press presses a key.
func (b *tab) press(key string) {
	b.t.Helper()
	if key == enter || key == escape {
		b.do(chromedp.KeyEvent(key))
		return
	}
	b.do(input.DispatchKeyEvent(input.KeyDown).WithKey(key).WithText(key), input.DispatchKeyEvent(input.KeyUp).WithKey(key))
}

// Keys without a character.
const (
	enter  = kb.Enter
	escape = kb.Escape
)

// signIn opens the console of a server and signs in with the form.
func (b *tab) signIn(s *testcluster.Node, token string) {
	b.t.Helper()
	b.signInAt(s.AdminURL+"/", token)
	b.await("document.querySelector('.frame[data-feed=open]')")
}

// signInAt opens a console and submits its form.
func (b *tab) signInAt(console, token string) {
	b.t.Helper()
	b.expects("/api/v1/session") // the first request fails without a session
	b.open(console)
	b.fill(`input[name="token"]`, token)
	b.click(`button[type="submit"]`)
}

// fetchInSession is a JavaScript function like fetch, which adds the session's secret as the console does.
const fetchInSession = `(async (address, init = {}) => {
	const secret = localStorage.getItem('ticketing-session ' + new URL('.', location.href).pathname) ?? '';
	return fetch(address, {...init, headers: {...init.headers, 'Ticketing-Session': secret}});
})`

// to opens a page of the console.
func (b *tab) to(path string) {
	b.t.Helper()
	b.do(chromedp.Evaluate(fmt.Sprintf("location.hash = %q", path), nil))
}

// theme is a color scheme and screen size.
type theme struct {
	name          string
	dark          bool
	width, height int64
}

var themes = []theme{
	{"light-desktop", false, 1440, 900}, {"dark-desktop", true, 1440, 900},
	{"light-phone", false, 390, 844}, {"dark-phone", true, 390, 844},
	{"light-tablet", false, 820, 1180}, {"dark-laptop", true, 1024, 768},
}

// themesToCheck returns a list of themes, or only its last one with -short. A check in one theme costs more CPU time
// than most steps of a test.
func themesToCheck(list ...theme) []theme {
	if testing.Short() {
		return list[len(list)-1:]
	}
	return list
}

// setTheme switches the color scheme and screen size.
func (b *tab) setTheme(th theme) {
	b.t.Helper()
	scheme := "light"
	if th.dark {
		scheme = "dark"
	}
	b.do(
		emulation.SetDeviceMetricsOverride(th.width, th.height, 1, th.width < 500),
		emulation.SetTouchEmulationEnabled(th.width < 500),
		emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}),
	)
}

// screenshot returns the visible part of the page as PNG. Only the pictures for the docs are worth the time of a good compression.
func (b *tab) screenshot() (png []byte) {
	b.t.Helper()
	b.do(chromedp.ActionFunc(func(ctx context.Context) (err error) {
		png, err = page.CaptureScreenshot().WithFormat(page.CaptureScreenshotFormatPng).WithOptimizeForSpeed(!*update).Do(ctx)
		return err
	}))
	return png
}

// reduceMotion enables the preference for reduced motion.
func (b *tab) reduceMotion() {
	b.t.Helper()
	b.do(emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: "reduce"}}))
}

// evaluate returns an action that runs an expression and ignores its value.
func evaluate(expression string) chromedp.Action { return chromedp.Evaluate(expression, nil) }

// awaitPromise returns the value of an expression's promise, a number.
func awaitPromise(b *tab, expression string) (n int) {
	b.t.Helper()
	await := func(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) }
	b.do(chromedp.Evaluate(expression, &n, await))
	return n
}

// js returns a text as a JavaScript string.
func js(text string) string {
	data, err := json.Marshal(text)
	if err != nil {
		panic(err) // can't happen
	}
	return string(data)
}
