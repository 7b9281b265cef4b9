package browser

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

func TestOneSearchShowsWhatWasUnusual(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w := openTab(t)
	w.signIn(s, tokens["operator"])

	t.Log("a program's page has its patterns, and the settings in which its pods differ")
	oldPod := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "pay-7d9f8b6c5d-x2k9p app"})
	newPod := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "pay-796c54d4f4-2lltp app"})
	acquire(t, oldPod, "balance:20306", time.Minute).Close()
	acquire(t, newPod, "balance:20307", 2*time.Minute).Close()
	acquire(t, newPod, "Courier:20306:balance", time.Minute).Close()
	w.search("pay")
	w.await("document.querySelector('.holds-summary')?.textContent.includes('Courier:')")
	w.awaitOnFirstScreen("lease 2")

	t.Log("it has a line for each client and key, with bursts and current holds")
	for range 30 {
		acquire(t, newPod, "balance:7", time.Minute).Release(t.Context())
	}
	acquire(t, oldPod, "balance:8", time.Minute)
	for name, fact := range map[string]string{"2lltp": "in a row", "balance:7": "30 holds", "x2k9p": "to now", "balance:8": "to now"} {
		w.await("[...document.querySelectorAll('.holds-summary tr')].some((row) => " +
			"row.cells[0].textContent.includes(" + js(name) + ") && row.textContent.includes(" + js(fact) + "))")
	}

	t.Log("a key's page names the other keys with its ID")
	w.search("20306")
	w.await("document.querySelectorAll('.related-keys a').length === 1")

	t.Log("the filter for keys ignores case")
	acquire(t, oldPod, "CouRier:7", time.Minute)
	w.to("/keys?q=courier")
	w.awaitText("CouRier:7")
	w.awaitText("Courier:20306:balance")

	t.Log("a job's page leads with a failure and a pause that are over")
	awaitEnd(runJob(t, s, "echo host key changed; exit 255", "customs", "--overdue", "1h", "--keep-output"))
	awaitEnd(runJob(t, s, "true", "customs", "--overdue", "1h"))
	for _, args := range [][]string{{"pause", "--for", "1h", "--reason", "warehouse resize"}, {"resume", "--reason", "done"}} {
		command := append([]string{"jobs"}, args...)
		if out, err := manage(t, s, tokens["admin"], append(command, "customs")...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	w.search("customs")
	for _, text := range []string{"failed with exit code 255", "host key changed", "warehouse resize"} {
		w.awaitOnFirstScreen(text)
	}

	t.Log("Overview folds the pause away, because it did no harm")
	w.to("/")
	w.await(says(".overview details.changes:not([open]) [data-row]", "customs"))
}
