package notify

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// beatsDuring lets time pass, and returns the number of heartbeats.
func (w *world) beatsDuring(d time.Duration) (n int) {
	w.during(d)
	for _, r := range w.requests {
		if r.receiver == "beat" {
			n++
		}
	}
	return n
}

func TestTheHeartbeatStopsWhileAnAlertReachesNobody(t *testing.T) {
	chat, pager := receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty)
	billing, data := receiver("billing", config.FormatPagerDuty, "billing/"), receiver("data", config.FormatSlack, "data/")
	for name, c := range map[string]struct {
		broken, working []config.Target
		stops           bool
	}{
		"the only receiver is broken":           {[]config.Target{chat}, nil, true},
		"all receivers are broken":              {[]config.Target{chat, pager}, nil, true},
		"a broken one had no alert of its own":  {[]config.Target{chat, data}, nil, true},
		"only another team's receiver works":    {[]config.Target{billing}, []config.Target{data}, true},
		"another receiver gets the alert":       {[]config.Target{chat}, []config.Target{pager}, false},
		"another receiver reports the failure":  {[]config.Target{chat}, []config.Target{data}, false},
		"the broken receiver has nothing to do": {[]config.Target{data}, []config.Target{billing}, false},
	} {
		inWorld(t, append(c.broken, c.working...), func(w *world) {
			w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
			w.reload()
			for _, r := range c.broken {
				w.status[r.Name] = http.StatusNotFound
			}
			w.run("billing/invoices", lock.Failed)
			if got := w.beatsDuring(maxUndeliveredTime); got != 3 {
				t.Errorf("%s: %d heartbeats in the first three minutes", name, got)
			}

			w.during(time.Minute)
			want := map[bool]int{true: 0, false: 20}[c.stops]
			got := w.beatsDuring(20 * time.Minute)
			if got != want || c.stops && strings.Count(w.log, "the heartbeat stops") != 1 {
				t.Errorf("%s: %d heartbeats, want %d; the log:\n%s", name, got, want, w.log)
			}

			clear(w.status)
			w.during(5 * time.Minute)
			if got := w.beatsDuring(5 * time.Minute); got != 5 {
				t.Errorf("%s: %d heartbeats in five minutes after the repair", name, got)
			}
		})
	}
}

// A failure that is already over waits for the next email, which doesn't mean that the receiver is broken.
func TestTheHeartbeatGoesOnWhileEmailsReachSomeRecipients(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "gone@example.com", "ops@example.com")}, func(w *world) {
		w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
		w.reload()
		w.run("backup", lock.Failed)
		w.during(aWhile)
		w.run("retried", lock.Failed)
		w.run("retried", lock.Succeeded)
		got := w.beatsDuring(20 * time.Minute)
		if got != 20 || w.nodes["a"].LastError() == nil {
			t.Errorf("%d heartbeats in 20 minutes; the last error is %v", got, w.nodes["a"].LastError())
		}
	})
}
