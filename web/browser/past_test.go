package browser

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// The page of a key, of a client and of a trace lead to the reason for a wait, even after a
// failover.
func TestReasonForWait(t *testing.T) {
	c := startCluster(t)
	reports, billing := connectAs(t, "reports", c.clients()...), connectAs(t, "billing", c.clients()...)
	leads, follows := c.Leader(), c.Follower()
	if err := handOver(t, leads, c.tokens["viewer"], reports, billing, "nightly-report").Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	const why = "document.querySelector('.why')?.textContent.replaceAll(/\\s+/g, ' ').trim()"
	const answer = why + "?.match(/^web-3 billing\\[4121\\] waited 1\\.\\d s because batch-1 report.sh\\[977\\] held the lock\\./)"
	const row = "[...document.querySelectorAll('.entries tbody tr')].find((r) => /1\\.\\d s\\s+for/.test(r.textContent))?.querySelector('a')"
	w := openTab(t)
	w.expects("503", "502", "WebSocket", "Failed to load resource")
	w.signIn(follows, c.tokens["viewer"])
	w.to("/traces?outcome=granted")
	w.click("tbody a")
	w.await(why + "?.startsWith('web-3 billing[4121] waited 1.')")
	w.click(".why a[href*='at=']")
	w.await("location.hash.startsWith('#/key?') && " + answer)
	w.to("/client?name=web-3 billing[4121]")
	w.await(row)
	w.do(evaluate(row + ".click()"))
	w.await("location.hash.startsWith('#/key?') && " + answer)

	leads.Kill()
	c.Leader()
	w.to("/key?key=nightly-report")
	w.await(row)
	w.do(evaluate(row + ".click()"))
	w.await(answer)
}

func TestSearchFindsClientByName(t *testing.T) {
	s, tokens := startSingle(t)
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "web-1 stock[30512]"})
	acquire(t, b, "stock/berlin", 200*time.Second)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/keys")
	w.fill("main input[type=search]", "web-1")
	w.click(".clients a")
	w.await("location.hash.startsWith('#/client?') && document.querySelector('td .key')?.textContent === 'stock/berlin'")
	w.awaitText("1 connection")
}
