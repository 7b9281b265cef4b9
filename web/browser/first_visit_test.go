package browser

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// On a new server, a visitor finds out why clients were rejected, and reaches the traces and the generator.
func TestFirstVisitAfterABurst(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--max-waiters", "1", "--http-listen", testenv.FreeAddr(t))
	connect := func(name string) *client.Broker {
		return connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
	}
	holder, waiter, late := connect("web-1 checkout"), connect("web-2 checkout"), connect("web-3 checkout")
	ticket := handOver(t, s, tokens["viewer"], holder, waiter, "sale")
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	awaitAdmission := func(state string) {
		w.await("document.querySelector('.admission-state .badge')?.textContent === " + js(state))
	}
	awaitAdmission("Accepting requests")
	w.awaitText("No notifications are set up")

	t.Log("a full queue shows on Overview, and its rejections stay after it has emptied")
	next := wait(t, holder, "sale", time.Minute)
	awaitAdmission("Rejecting some requests")
	if _, err := late.Acquire(t.Context(), "sale", time.Second, time.Minute, 0); !errors.Is(err, client.ErrBusy) {
		t.Fatalf("got %v, want a rejection", err)
	}
	if err := ticket.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	<-next
	awaitAdmission("Accepting requests")
	w.await(says("[data-kind=rejected]", `sale.*web-3 checkout.*too many waiters`))
	w.review(t, "admission")
	w.clickMoving("[data-kind=rejected] a.what")
	w.await(says(".strip .badge", `recent rejections`) + " && " + says(".harm", `rejected`))
	w.await("!document.querySelector('.banner')")
	w.clickMoving(".next-steps a[href^='#/history']")
	w.awaitText("web-3 checkout was rejected")
	w.awaitText("Reason: a key had too many waiters.")

	t.Log("the charts of a month start with the server")
	w.to("/history?since=30d")
	w.await("document.querySelector('.history-summary[aria-busy=false] .bars i') && !document.querySelector('.bars .unknown')")
	w.to("/requests?since=30d")
	w.await("document.querySelector('.over-time svg')?.viewBox.baseVal.width < 60")
	w.to("/?since=24h")
	w.await("document.querySelectorAll('.vitals .trend').length >= 4")

	t.Log("Cluster has both connection limits")
	w.to("/cluster")
	w.await(`/TCP connections\s+\d+\s+of 1,024[^]*another 4,096 connections/.test(document.body.innerText)`)

	t.Log("on a phone, the keyboard opens Deploy and Traces")
	w.setTheme(themes[2])
	for _, page := range []struct{ path, title string }{{"/deploy", "Deploy"}, {"/traces", "Traces"}} {
		w.button("More")
		w.await("document.querySelector('.rail.open')")
		w.do(chromedp.Focus(fmt.Sprintf(".rail a[href='#%s']", page.path), chromedp.ByQuery))
		w.press(enter)
		w.await("document.querySelector('h1')?.textContent === " + js(page.title))
	}

	t.Log("the traces begin with a chart of their durations")
	w.await("document.querySelector('.trace-chart .plot i') && " + says(".trace-chart .value-axis", `\d\sm?s`))

	t.Log("a trace leaves its attributes to the raw JSON")
	w.button("Slowest")
	w.await("/web-2 checkout|web-1 checkout/.test(document.querySelector('.traces tbody tr')?.textContent)")
	w.click(".traces a[data-entry]")
	w.await("document.querySelector('.trace-facts')?.innerText.includes('Fencing token')")
	w.await("!document.body.innerText.includes('ticketing.')")
	w.do(evaluate("document.querySelector('section.card > details > summary').click()")) // a phone's navigation may cover it
	w.await("document.querySelector('.raw')?.textContent.includes('ticketing.lease_s')")
	w.review(t, "trace")
}
