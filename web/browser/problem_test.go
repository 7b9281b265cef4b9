package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/ticketing-io/ticketing/client"
)

// changingAnswers lets the console's requests to a route get an answer that a JavaScript function has changed.
func changingAnswers(route, change string) string {
	return fmt.Sprintf(`(() => {
		const fetchBefore = window.fetch;
		window.fetch = async (url, init) => {
			const response = await fetchBefore(url, init);
			if (!response.ok || !url.split('?')[0].endsWith(%s)) return response;
			return Response.json((%s)(await response.json()), { headers: response.headers });
		};
		return true;
	})()`, js(route), change)
}

// A stall of the server would take the timeouts into its own row.
func TestTimingAProblemHasAPageThatExplainsIt(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	const key, culprit, victim = "stock:<b>", "office-1 recount", "web-1 shop"
	held := acquire(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: culprit}), key, 200*time.Second)
	shop := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: victim})
	for range 3 {
		if _, err := shop.Acquire(t.Context(), key, time.Second, time.Minute, 0); err == nil {
			t.Fatal("a held key was granted")
		}
	}
	if err := held.Release(t.Context()); err != nil { // or its row would become that of a stuck lock
		t.Fatal(err)
	}
	w := openTab(t)
	w.setTheme(themes[0])
	w.signIn(s, tokens["viewer"])

	t.Log("its row has at most three lines, and is also on the culprit's page")
	const row = ".problem-list [data-kind=requests]"
	w.await(says(row, `3 .*requests.*`+culprit) + fmt.Sprintf(" && document.querySelector(%q).offsetHeight < 92", row))
	w.to("/requests?program=" + culprit)
	w.clickMoving(".contention " + row + " .summary")

	t.Log("the first screen has the harm, the cause and the timeline, but no chart without a before")
	w.await(`/^#\/problem\?id=\w+&during=\d+-\d+$/.test(location.hash)`)
	w.await(says(".harm", `3 .*requests`) + " && " + says(".why", culprit))
	w.await(inLane(culprit, "path.hold") + " && " + inLane(victim, "path.refused") + " && " + says(".involved", victim))
	w.await("document.querySelector('.key-lanes').getBoundingClientRect().bottom < innerHeight && !document.querySelector('.over-time')")
	w.await(`document.querySelector('.next-steps a[href^="#/traces?key="]')`)
	w.review(t, "problem")

	t.Log("zooming in keeps the problem, and a chart shows hidden characters")
	w.setTheme(themes[0])
	w.await(changingAnswers("/problem", `(page) => ({ ...page, holds_gone: true, measure: 'hold', culprit: { program: 'a\u202eb' } })`))
	w.do(evaluate("location.hash += '&since=5m'"))
	w.await(says(".over-time h2", `^a\\u.?202e`) + " && " + says(".harm", `3 .*requests`))
	w.await("document.querySelector('.verdict .gone') && !document.querySelector('.key-lanes')")
	w.accessible(t, loadAxe(t), themes[0])
	w.clickMoving(".unzoom")
	w.await("document.querySelector('.own-time') && !document.querySelector('.over-time')")

	t.Log("each repeat and each culprit has a link, and a team sees only the programs of its namespaces")
	w.await(changingAnswers("/problem", `(page) => ({ ...page, times: [{ from: 1000, to: 2000 }, ...page.times],
		also: [{ program: 'db-* import', n: 2 }],
		others: [{ program: 'db-* export', id: '1', title: 'Timeouts', where: 'a/1', key: 'a/1', ...page.last }] })`))
	w.await(says(".effects .other", `db-\* export: Timeouts on a/1`) + ` && document.querySelector('.repeats a[href*="1000-2001"]')`)
	w.await(says(".involved", `Other culprits ?db-\* import: 2 requests`))
	w.accessible(t, loadAxe(t), themes[0])
	w.await(changingAnswers("/overview", `(o) => ({ ...o, team: { manages: ['b/'], others: ['a/'] } })`))
	w.await("!document.querySelector('.effects .other')")
	w.await(changingAnswers("/overview", `(o) => ({ ...o, team: undefined })`))

	w.expects("/api/v1/problem?")
	w.to("/problem?id=0123")
	w.await("document.querySelector('.unknown-problem')")
}

func TestEightFailingJobsFormOneGroupAndEachPagePausesItsOwn(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	for i := range 8 {
		awaitEnd(runJob(t, s, "exit 3", fmt.Sprint("nightly-", i), "--once-per", "24h"))
	}
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.await(says(".group.current", "Job failed ?8 jobs") + " && !document.querySelector('[data-kind=job]')")
	w.do(evaluate("document.querySelector('.group summary').focus()"))
	w.press(enter)
	w.await(`[...document.querySelectorAll('.group .current')].filter((row) => /exit code 3/.test(row.innerText)).length === 8`)
	w.inspect("eight-failing-jobs", loadAxe(t))
	w.clickMoving(".group li:last-child a.what")
	w.await("document.querySelector('.menu-items button') && document.querySelectorAll('main .primary').length === 1")

	t.Log("the menu works by keyboard, and its dialog returns the focus")
	const opener = "document.querySelector('.more-actions > button')"
	w.do(evaluate(opener + ".focus()"))
	w.press(enter)
	w.press(escape) // it must not leave the page
	w.await("!document.querySelector(':popover-open')")
	w.press(enter)
	w.do(chromedp.KeyEvent(kb.ArrowDown))
	w.press(enter)
	w.await(says("dialog[open]", eval[string](w, "document.querySelector('h1 .key').textContent")))
	w.press(escape)
	w.await("!document.querySelector('dialog') && document.activeElement === " + opener)
}
