package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"

	"github.com/ticketing-io/ticketing/client"
)

func TestTheSearchAndTheRangeTakeWhatPeoplePaste(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	key := client.KeyFor("Nightly Import")
	handOver(t, s, tokens["viewer"], connect(t, s.Addr), connect(t, s.Addr), key)
	w := openTab(t)
	w.do(emulation.SetTimezoneOverride("Asia/Kathmandu"))
	w.signIn(s, tokens["viewer"])

	for _, text := range []string{
		"Nightly Import",
		fmt.Sprintf("timed out waiting for %q:", key),
		fmt.Sprintf(`level=WARN msg="job run failed" key=%s`, key),
		fmt.Sprintf("19:55:55  pile-up  unknown:1  %s,  vm sleep[25941]", key),
	} {
		w.to("/jobs")
		w.await("document.title.startsWith('Jobs')")
		w.search(text)
		w.await("location.hash.startsWith('#/key?key=Nightly_Import')")
	}

	from := time.Date(2026, 3, 1, 8, 15, 0, 0, time.UTC)
	hash := fmt.Sprintf("#/history?from=%d&to=%d", from.UnixMilli(), from.Add(time.Hour).UnixMilli())
	w.open(s.AdminURL + "/?from=2026-03-01T08:15:00Z&to=2026-03-01T10:15:00+01:00#/history")
	w.await("location.search === '' && location.hash === " + js(hash))
	w.to("/history?from=2026-02-30&to=now")
	w.awaitText("2026-02-30 is not a valid date.")

	typeRange := func(text string) {
		w.await("!document.querySelector('dialog')")
		w.click(".range .current")
		w.await("document.querySelector('dialog[open]')")
		w.fill("input[name=range]", text+enter)
	}
	typeRange("2026-03-01 03:15:00-05:00 to 04:15")
	w.await("location.hash === " + js(hash))
	typeRange(`time=2026-03-01T08:15:00.000Z level=WARN msg="job run failed"`)
	w.await(fmt.Sprintf("location.hash.includes('incident=%d')", from.UnixMilli()))
	typeRange("01/03/2026")
	w.await(says("dialog .wrong", "could be swapped"))
}
