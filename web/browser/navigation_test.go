package browser

import (
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// drag moves the pressed mouse along the top of the first chart, between two parts of its width.
func (b *tab) drag(from, to float64) {
	b.t.Helper()
	b.do(evaluate("window.place = null"))
	b.await(`(() => { // until the chart stays in its place
		const area = document.querySelector('.scrub-area'), before = window.place;
		area?.scrollIntoView({block: 'center'});
		const now = window.place = area?.getBoundingClientRect();
		return now?.width > 0 && ['x', 'y', 'width'].every((name) => now[name] === before?.[name]);
	})()`)
	box := eval[struct{ X, Y, Width float64 }](b, "window.place.toJSON()")
	mouse := func(kind input.MouseType, part float64) chromedp.Action {
		return input.DispatchMouseEvent(kind, box.X+part*box.Width, box.Y+2).WithButton(input.Left).WithClickCount(1)
	}
	b.do(mouse(input.MousePressed, from), mouse(input.MouseMoved, to), mouse(input.MouseReleased, to))
}

// awaitHistory waits for the History page, and returns the parameters of its address.
func (b *tab) awaitHistory() url.Values {
	b.t.Helper()
	b.await("location.hash.startsWith('#/history?') && !document.querySelector('.durations')")
	query, err := url.ParseQuery(strings.TrimPrefix(eval[string](b, "location.hash"), "#/history?"))
	if err != nil {
		b.t.Fatal(err)
	}
	return query
}

func timeOf(query url.Values, name string) time.Time {
	ms, _ := strconv.ParseInt(query.Get(name), 10, 64)
	return time.UnixMilli(ms)
}

func TestNavigationChartsAndTimeZones(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	daily := pastJob{key: "etl", hosts: "db", period: client.Day, took: time.Minute, runs: strings.Repeat("+", 19) + "x"}
	restoreJobs(t, s, tokens["admin"], []pastJob{daily})
	var record struct {
		Runs []struct {
			Start    time.Time
			Token    string
			Duration float64 `json:"duration_ms"`
		}
	}
	testenv.Await(t, "the server has the job", func() bool { return get(s, tokens["viewer"], "/job?key=etl", &record) == nil })
	runs := record.Runs
	w := openTab(t)
	w.do(emulation.SetTimezoneOverride("Asia/Kathmandu"))
	w.signIn(s, tokens["operator"])
	subtest := func(name string, test func(t *testing.T)) {
		t.Run(name, func(sub *testing.T) {
			w.t = sub
			defer func() { w.t = t }()
			test(sub)
		})
	}

	subtest("the console has at most 16 pages in ten sections", func(t *testing.T) {
		w := w.another()
		w.openSources()
		const sections = "import('./js/navigation.js').then(({sections}) => %s)"
		if n := awaitPromise(w, fmt.Sprintf(sections, "sections.length")); n > 10 {
			t.Errorf("got %d sections", n)
		}
		if n := awaitPromise(w, fmt.Sprintf(sections, "sections.flatMap(({pages}) => pages).length")); n > 16 {
			t.Errorf("got %d pages", n)
		}
	})

	subtest("each address of an earlier release still arrives", func(t *testing.T) {
		for _, link := range []struct{ old, section, shows string }{
			{"/admission", "Cluster", "document.activeElement.id === 'limits' && document.querySelector('.gauge')"},
			{"/connections?q=web-1", "Clients", "document.querySelector('.page-filter .client')?.textContent === 'web-1'"},
			{"/namespaces", "Clients", "document.querySelector('.views [aria-current=true]')?.textContent === 'Namespaces'"},
		} {
			w.to("/none")
			w.awaitText("Page not found")
			w.to(link.old)
			w.await("document.querySelector('.rail [aria-current]')?.textContent.trim() === " + js(link.section) + " && " + link.shows)
		}
		for old, now := range map[string]string{
			"/live?key=etl&kind=expired":            "#/history?key=etl&kind=live&result=expired",
			"/contention?pattern=etl":               "#/requests?pattern=etl",
			"/key?key=etl&last=5m":                  "#/key?since=5m&key=etl",
			"/audit?q=alice":                        "#/history?since=30d&q=alice&kind=action",
			"/traces?outcome=timeout&slowest=1":     "#/traces?slowest=1&result=timeout",
			"/history?kind=trace&key=etl&since=30d": "#/traces?key=etl",
			"/history?kind=trace&live=0":            "#/traces?live=0",
			"/traces?id=abc&span=def":               "#/trace?id=abc&span=def",
		} {
			w.expects("/traces/abc")
			w.to(old)
			w.await("location.hash === " + js(now))
		}
	})

	subtest("a chosen range stays from page to page", func(t *testing.T) {
		w.to("/key?key=etl&from=60000&to=120000")
		w.awaitText("Nothing is known about this time")
		for _, path := range []string{"/requests", "/history"} {
			w.click(fmt.Sprintf(".rail a[href^='#%s']", path))
			w.await(fmt.Sprintf("location.hash === '#%s?from=60000&to=120000' && document.title.toLowerCase().startsWith(%q)", path, path[1:]))
			w.awaitText("Nothing is known about this time")
		}
	})

	openJob := func() {
		w.to("/job?key=etl")
		w.await("document.querySelector('.job-page .durations')")
	}

	subtest("the header leads to a failing job, whose bars are durations", func(t *testing.T) {
		w.button("Back to now")
		w.click(".strip .job-alerts[href='#/']")
		w.await(concern("etl"))
		w.to("/jobs?q=E*l")
		w.await("document.querySelector('[data-job=etl]')")
		check := func(bars string) {
			w.await(fmt.Sprintf("document.querySelectorAll(%q).length >= %d", bars, len(runs)))
			heights := eval[[]float64](w, fmt.Sprintf("[...document.querySelectorAll(%q)].map((bar) => bar.getBoundingClientRect().height)", bars))
			for i, run := range runs {
				if want := heights[0] * run.Duration / runs[0].Duration; math.Abs(heights[i]-want) > 0.2 {
					t.Errorf("%s %d: got a height of %.1f, want %.1f", bars, i, heights[i], want)
				}
			}
		}
		check("td > .runs .run")
		openJob()
		check(".durations .run")
		w.clickMoving(".job-runs tbody a")
		w.await(fmt.Sprintf("location.hash === '#/run?key=etl&token=%s'", runs[19].Token))
	})

	subtest("a click, a drag and the keyboard choose a time", func(t *testing.T) {
		openJob()
		w.drag(0.125, 0.125)
		if query := w.awaitHistory(); !timeOf(query, "at").Equal(runs[2].Start) || query.Get("key") != "etl" {
			t.Errorf("click: got %v, want the start of the third run", query)
		}
		openJob()
		w.drag(0.475, 0.125)
		if query := w.awaitHistory(); query.Get("incident") != fmt.Sprintf("%d-%d", runs[2].Start.UnixMilli(), runs[9].Start.UnixMilli()) {
			t.Errorf("drag: got %v, want the third to the tenth run", query)
		}
		w.to("/job?key=etl")
		w.await("document.querySelector('.scrub-area')")
		w.do(chromedp.Focus(".scrub-area", chromedp.ByQuery), chromedp.KeyEvent(kb.Home))
		w.await("document.activeElement.getAttribute('aria-valuenow') === '0'")
		w.press(enter)
		if query := w.awaitHistory(); !timeOf(query, "at").Equal(runs[0].Start) {
			t.Errorf("keyboard: got %v, want the start of the first run", query)
		}
		// The parts of a page load one by one, and move the chart until the last is there.
		handOver(t, s, tokens["viewer"], connect(t, s.Addr), connect(t, s.Addr), "order") // with only jobs, Overview has no charts
		w.to("/")
		w.await("document.querySelector('.trend')")
		w.drag(0.5, 0.999)
		w.await("location.hash.startsWith('#/?from=')")
		w.click(".rail a[href^='#/history?from=']")
		query := w.awaitHistory()
		if from, to := timeOf(query, "from"), timeOf(query, "to"); !from.Before(to) || time.Since(to).Abs() > timeout {
			t.Errorf("overview: got %v to %v, want a range up to now", from, to)
		}
	})

	subtest("the choice of UTC outlasts a reload", func(t *testing.T) {
		const oldest = "document.querySelector('.job-runs tbody tr:last-child td')?.textContent"
		w.to("/job?key=etl")
		w.await(oldest + "?.endsWith('05:45')")
		w.await("document.querySelector('.range .zone').textContent === 'GMT+5:45'")
		w.click(".range .current")
		w.button("UTC")
		w.await("document.querySelector('.range .zone').textContent === 'UTC'")
		w.await(oldest + "?.endsWith('00:00')")
		w.do(chromedp.Reload())
		w.await(oldest + "?.endsWith('00:00')")
	})

	subtest("a job's state leads to its section of the manual", func(t *testing.T) {
		w.to("/job?key=etl")
		w.follow(".job-verdict .explain")
		w.awaitSection("Failing")
	})
}
