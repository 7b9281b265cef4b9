package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// A name and a time from a ticket lead to an incident that more holds have followed than a chart can draw.
//
// The client cancels its request if the server reports the timeout late.
func TestTimingANameAndATimeLeadToTheEvidence(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--webhook-cluster-name", "shop-prod")
	const key, culprit, victim = "price-list:eur", "office-1 report[7]", "web-1 shop[9]"
	web := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: victim})
	began := time.Now().UTC()
	long := acquire(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: culprit}), key, 200*time.Second)
	if _, err := web.Acquire(t.Context(), key, 300*time.Millisecond, time.Minute, 0); err == nil {
		t.Fatal("a held key was granted")
	}
	long.Release(t.Context())
	for range 1100 {
		acquire(t, web, key, time.Minute).Release(t.Context())
	}

	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.await("document.querySelector('.strip').innerText.includes('shop-prod')")
	w.click(".range .current")
	w.fill("dialog[open] input", began.Format("15:04")+" to "+began.Add(10*time.Minute).Format("15:04 UTC")+enter)
	from := fmt.Sprintf("location.hash.includes('from=%d')", began.Truncate(time.Minute).UnixMilli())
	w.await(from + " && !document.querySelector('dialog')")
	w.search("Price-List:eur")
	w.await(from + " && " + inLane(culprit, "path.hold") + " && " + inLane(victim, "path.refused"))
	w.awaitText("too many holds to draw")
	w.await("[...document.querySelectorAll('.timeline footer a')].every((link) => link.hash.includes('from='))")

	t.Log("a count filters the list")
	w.button("1 timeout")
	w.await("document.querySelectorAll('.entries tbody tr').length === 1")

	t.Log("a link to a trace that is gone shows the hold")
	w.expects("/traces/" + failedTrace)
	w.to(fmt.Sprintf("/trace?id=%s&key=%s&token=%d", failedTrace, key, long.Token()))
	w.awaitText("no longer has this trace")
	w.await(headline + "?.includes(" + js(culprit) + ") && " + inLane(culprit, ".chosen"))
}
