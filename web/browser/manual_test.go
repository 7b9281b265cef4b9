package browser

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// onlyRequests fails the test for each request of the tab that is not below an address.
func (b *tab) onlyRequests(below string) {
	b.t.Helper()
	chromedp.ListenTarget(b.ctx, func(event any) {
		e, isRequest := event.(*network.EventRequestWillBeSent)
		if isRequest && !strings.HasPrefix(e.Request.URL, below) && !strings.HasPrefix(e.Request.URL, "data:") {
			b.fault("request to " + e.Request.URL)
		}
	})
	b.do(network.Enable())
}

// navigate runs an action that loads another document, and waits until that has loaded.
func (b *tab) navigate(action chromedp.Action) {
	b.t.Helper()
	b.do(chromedp.ActionFunc(func(ctx context.Context) error {
		_, err := chromedp.RunResponse(ctx, action)
		return err
	}))
}

// follow clicks a link to another document.
func (b *tab) follow(selector string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.querySelector(%q)", selector))
	b.navigate(chromedp.Click(selector, chromedp.ByQuery, chromedp.NodeVisible))
}

// awaitSection waits until the manual shows a heading, and its bar doesn't cover it.
func (b *tab) awaitSection(heading string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`(() => {
		const target = document.querySelector(':target'), top = target?.getBoundingClientRect().top;
		const isVisible = top >= document.querySelector('.top').offsetHeight && top < innerHeight;
		return target?.offsetHeight > 0 && target.textContent.startsWith(%q) && isVisible;
	})()`, heading))
}

// crawl defines the function visit, which follows all links of one page. It returns the pages found so far, and their
// faults: links that are dead or lead out of the console's path, and content that is wider than the window. To measure
// that, it shows the page's content in the current document, which takes much less time than opening the page.
const crawl = `(() => {
	const documents = new Map(), pages = [location.href], faults = [];
	const base = new URL('..', location).href, screen = innerWidth;
	const load = async (address) => {
		const response = await fetch(address), isPage = response.headers.get('Content-Type').startsWith('text/html');
		if (isPage && address.includes('/manual/') && !pages.includes(address)) pages.push(address);
		return response.ok && new DOMParser().parseFromString(isPage ? await response.text() : '', 'text/html');
	};
	const open = (address) => documents.get(address) ?? documents.set(address, load(address)).get(address);
	window.visit = async (number) => {
		const page = pages[number];
		for (const e of (await open(page)).querySelectorAll('[href]:not(.external), [src]')) {
			const link = new URL(e.getAttribute('href') ?? e.getAttribute('src'), page).href;
			const [address, anchor] = link.split('#'), target = link.startsWith(base) && await open(address);
			const arrives = target && (!anchor || target.getElementById(decodeURIComponent(anchor)));
			if (!arrives) faults.push(page + ': ' + link);
		}
		document.querySelector('main').replaceWith(document.importNode((await open(page)).querySelector('main'), true));
		await Promise.all([...document.images].map((image) => image.decode()));
		if (document.documentElement.scrollWidth > screen) faults.push(page + ' is too wide');
		return {pages, faults};
	};
})()`

// The server is the worst case: behind a proxy's path, without a leader, and the reader is not signed in.
func TestManual(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	s := c.Nodes[0]
	s.Start()
	s.AwaitLog("serving console")
	console := startNginx(t, s)
	manual := console + "manual/"
	desktop, phone := themes[0], themes[3]
	w := openTab(t)
	w.expects("/api/v1/session")
	w.onlyRequests(console)
	subtest := func(name string, th theme, test func(t *testing.T)) {
		t.Run(name, func(sub *testing.T) {
			w.t = sub
			defer func() { w.t = t }()
			w.setTheme(th)
			test(sub)
			w.check()
		})
	}

	subtest("the sign-in page leads to its cure", desktop, func(*testing.T) {
		w.open(console)
		w.follow(".signin .explain")
		w.awaitSection("The console asks me to sign in")
	})

	subtest("the keyboard finds the cure for a pasted message", desktop, func(*testing.T) {
		w.open(manual + "concepts")
		w.press("/")
		w.do(chromedp.KeyEvent(`<img src=x> 127.0.0.1:5225: connection refused`))
		w.await("document.querySelector('.findings a')?.hash === '#not-connected'")
		w.await("document.querySelector('.findings mark')")
		w.press(escape)
		w.await("document.querySelector('article').offsetHeight > 0")
		w.await("!document.querySelector('.findings').offsetHeight")

		w.press("/")
		w.do(chromedp.KeyEvent("no_leader"))
		w.await("document.querySelector('.findings h2').textContent.startsWith('No leader')")
		w.do(chromedp.KeyEvent(kb.ArrowDown))
		w.navigate(chromedp.KeyEvent(enter))
		w.awaitSection("No leader")
	})

	subtest("a phone searches, also on the current page", phone, func(*testing.T) {
		w.open(manual + "troubleshooting")
		w.fill("input", "damaged data")
		w.await("document.querySelector('.findings a')?.hash === '#damaged-data'")
		w.click(".findings a")
		w.awaitSection("Damaged data")

		w.fill("input", "rotate a token")
		w.navigate(chromedp.KeyEvent(enter))
		w.follow("main > .findings a")
		w.awaitSection("Rotate a token")
		w.follow(".to-contents")
		w.follow(`article a[href="./watching-jobs"]`)
		w.await("document.title.startsWith('Check, stop and pause jobs')")
	})

	subtest("all links arrive, and each page fits a phone", phone, func(t *testing.T) {
		w.open(strings.TrimSuffix(manual, "/"))
		var found struct{ Pages, Faults []string }
		await := func(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) }
		w.do(evaluate(crawl))
		for n := 0; n == 0 || n < len(found.Pages); n++ {
			w.do(chromedp.Evaluate(fmt.Sprintf("visit(%d)", n), &found, await))
		}
		files, _ := filepath.Glob("../../docs/*/*.md") // the pattern is valid
		if len(found.Faults) > 0 || len(found.Pages) < len(files) {
			t.Errorf("reached %d of %d pages; faults: %q", len(found.Pages), len(files), found.Faults)
		}
	})

	axe := loadAxe(t)
	for _, th := range []theme{desktop, phone} {
		subtest("it is accessible in "+th.name, th, func(t *testing.T) {
			for name, page := range map[string]string{"page": "reverse-proxy", "search": "search?q=no_leader"} {
				w.open(manual + page)
				w.keepScreenshot("manual-" + name + "-" + th.name)
				w.accessible(t, axe, th)
			}
		})
	}

	subtest("the console and its problems lead to the manual", phone, func(*testing.T) {
		w.expects("/api/v1/")
		w.follow(".top a:last-child")
		w.fill(`input[name="token"]`, c.tokens["viewer"])
		w.click(`button[type="submit"]`)
		w.openConcern("No locks granted")
		w.follow(".next-steps .explain")
		w.awaitSection("A new cluster doesn't start")
		w.follow(".top a:last-child")
		w.button("More")
		w.follow(`.rail a[href="manual/"]`)
		w.await("document.querySelector('article.front')")
	})
}
