package browser

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/input"
)

// pictureWidth is the width of the manual's pictures in pixels.
const pictureWidth = 1360

// savePictures renews the manual's pictures from a demo that has just started.
// It takes about three minutes, because the jobs need some runs.
func savePictures(d *demo) {
	d.resize(1000)
	d.visit("/deploy", shownOn("deploy"))
	d.enterHosts(3)
	d.await("document.querySelector('.deploy .primary:enabled')")
	d.savePicture("deploy")

	// The key's page shows the first stock recount and half of the second. That is shortly before the flash sale and its warning.
	d.resize(785)
	d.to("/key?key=checkout")
	d.await(says("main", `stock-recount held checkout for`))
	d.await("document.querySelectorAll('.queue li').length >= 4 && " + says(".queue", `stock-recount`) + " && " +
		says("main", `Renewed\s*[3-9] times`))
	d.savePicture("key")

	d.resize(824)
	const overlap = "[data-kind=overlap] a.what"
	d.visit("/", says(overlap, `.`))
	d.clickMoving(overlap)
	d.await(says(".key-lanes", `possible overlap`))
	d.savePicture("problem")

	d.resize(600)
	d.openCheckoutTrace()
	d.savePicture("trace")

	host, _ := os.Hostname() // "" after an error
	d.visit("/jobs", says("[data-job=send-invoices]", `failed`))
	if !eval[bool](d.tab, says("[data-job=send-invoices]", `office-1`)) {
		d.t.Fatalf("the pictures would show the host name %q: the demo needs unshare and user namespaces to name its hosts", host)
	}

	d.resize(760)
	d.visit("/job?key=backup-database", "document.querySelector('.durations') && "+says("main tbody", `(succeeded.*failed.*){5}`))
	d.savePicture("job")

	d.resize(430)
	d.visit("/jobs", says("[data-job=send-invoices]", `failing`)+" && "+says("[data-job=backup-database]", `succeeded.*db-2`))
	d.savePicture("jobs")

	d.resize(530)
	const failedRun = `document.querySelector('main a[href^="#/run?"]')`
	d.visit("/job?key=send-invoices", failedRun)
	d.do(evaluate(failedRun + ".click()"))
	d.await("document.querySelector('.job-now') && document.querySelector('.output')")
	d.savePicture("run")

	d.resize(860)
	d.visit("/requests?since=15m", "document.querySelector('.request-rows td') && "+says(".blame", `office-1 stock-recount`))
	d.savePicture("contention")

	d.resize(705)
	d.visit("/", shownOn("overview")+" && "+says(problemRows, `began with a rollout`))
	d.savePicture("overview")
	d.setTheme(themes[0])
}

// shownOn returns the condition under which one of allPages shows its data.
func shownOn(name string) string {
	i := slices.IndexFunc(allPages, func(p consolePage) bool { return p.name == name })
	return allPages[i].shows
}

func (d *demo) resize(height int64) {
	d.t.Helper()
	d.setTheme(theme{width: pictureWidth, height: height})
}

// savePicture saves a screenshot for the manual.
func (d *demo) savePicture(name string) {
	d.t.Helper()
	d.do(evaluate("scrollTo(0, 0)"))
	d.do(input.DispatchMouseEvent(input.MouseMoved, 0, 0)) // so that no row is highlighted
	if strings.Contains(d.text(), "ticketing-demo-") {
		d.t.Errorf("the picture %s would show the demo's directory", name)
	}
	save(d.t, filepath.Join("..", "..", "docs", "images", "console-"+name+".png"), d.screenshot())
}
