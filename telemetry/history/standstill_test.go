package history

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/events"
)

// Each hold ends 5 seconds after an outage of a minute.
func TestAHoldKeepsItsStartThroughAnOutage(t *testing.T) {
	const second = time.Second
	for name, test := range map[string]struct{ tokenAge, measured, want time.Duration }{
		"the clock stood still":        {75500 * time.Millisecond, 15 * second, 75 * second},
		"the clock ran on":             {75500 * time.Millisecond, 75 * second, 75 * second},
		"the clock ran for a part":     {75 * second, 45 * second, 75 * second},
		"the new leader's first grant": {5200 * time.Millisecond, 5200 * time.Millisecond, 5200 * time.Millisecond},
		"the old leader's last grant":  {65 * second, 4900 * time.Millisecond, 64900 * time.Millisecond},
		"counting from the restart":    {5200 * time.Millisecond, 3 * second, 3 * second},
		"tokens that only count":       {time.Hour, 15 * second, 15 * second},
		"tokens after a restore":       {-time.Hour, 15 * second, 15 * second},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib)}
			l.Served(Term{Node: "a", From: ago(time.Hour), Until: ago(65 * second)})
			l.Served(Term{Node: "b", From: ago(5 * second), Until: ago(0)})
			h := Holding{Holder: Holder{Token: uint64(ago(test.tokenAge))}, Granted: ago(test.measured)}
			during := l.Timeline(Query{Key: "k", Sharing: []Holding{h}}).Events[0].At
			l.end(events.Released, "k", "web", h.Token, test.measured)
			if after := l.Past("k")[0].Granted; during != ago(test.want) || after != during {
				t.Errorf("%s: it began %d µs ago, and after its end %d µs ago", name, ago(0)-during, ago(0)-after)
			}
		})
	}
}

func TestALaterOutageDoesNotHideAnOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		leadership := l.beginLeadership("a")
		l.expire(0)
		next := Holder{Token: uint64(ago(0)), Client: "next"}
		time.Sleep(5 * time.Second)
		l.stale("k", 100, release)
		l.extend(&leadership)
		time.Sleep(time.Minute)

		holders := func(string) []Holding { return []Holding{{Holder: next, Granted: ago(5 * time.Second)}} }
		during := l.Timeline(Query{Key: "k", Holders: holders}).Events[0].Late
		l.end(events.Released, "k", next.Client, next.Token, 5*time.Second)
		if after := l.late(); during.Overlap == nil || after.Overlap == nil {
			t.Errorf("got %+v, and then %+v", during, after)
		}
	})
}
