package history

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// buriedIncident returns a history in which ordinary holds surround a long hold, a rare client, an expiry and 20 timeouts.
func buriedIncident() *locks {
	l := &locks{Store: New(8 * mib)}
	l.beginLeadership("a")
	ordinary := func() {
		for i := range 1000 {
			l.hold("k", fmt.Sprintf("web[%d]", i), 50*time.Millisecond)
		}
	}
	ordinary()
	l.hold("k", "web[1]", 400*time.Millisecond)
	l.hold("k", "preview", time.Millisecond)
	for i := range 20 {
		time.Sleep(10 * time.Millisecond)
		l.timeout("k", fmt.Sprintf("web[%d]", i), 5*time.Millisecond)
	}
	l.token++
	l.end(events.Expired, "k", "web[1]", l.token, time.Millisecond)
	ordinary()
	return l
}

func TestASampleHasTheFailuresLongHoldsAndRareClientsOfTheWholeRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := buriedIncident()
		got := l.Timeline(Query{Key: "k", Limit: 100, Sample: true})
		if !got.Sampled || got.More != 0 || len(got.Events) > 100 {
			t.Errorf("got %d events, sampled %t, next page %d", len(got.Events), got.Sampled, got.More)
		}
		kinds := map[events.Kind]int{}
		var hasLong, hasRare, hasEarly bool
		for _, e := range got.Events {
			kinds[e.Kind]++
			hasLong = hasLong || e.Held == 400
			hasRare = hasRare || e.Client == "preview"
			hasEarly = hasEarly || e.At < ago(90*time.Second)
		}
		if !hasLong || !hasRare || !hasEarly {
			t.Errorf("long hold %t, rare client %t, early hold %t", hasLong, hasRare, hasEarly)
		}
		if kinds[events.Timeout] != 20 || kinds[events.Expired] != 1 || kinds[events.Granted] != kinds[events.Released]+1 {
			t.Errorf("got %v, want all failures, and each grant with its end", kinds)
		}

		short := l.Timeline(Query{Key: "k", Since: ago(975 * time.Millisecond), Limit: 100, Sample: true})
		if short.Sampled || len(short.Events) < 39 {
			t.Errorf("a range that fits: got %d events, sampled %t", len(short.Events), short.Sampled)
		}
	})
}

func TestAResultIsListedHoweverManyHoldsFollowedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := buriedIncident()
		for result, want := range map[string]int{"timeout": 20, "expired": 1, "released": 30, "failed": 0} {
			got := l.Timeline(Query{Key: "k", Limit: 30, Result: result})
			if len(got.Events) != want || (got.More != 0) != (want == 30) {
				t.Errorf("%s: got %d events and next page %d, want %d", result, len(got.Events), got.More, want)
			}
		}
	})
}

func TestASampleHasAFailureThatOnlyTheJournalKnows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := buriedIncident()
		l.token++
		failed := events.Event{Kind: events.Released, Key: "k", Token: l.token, Holder: client("web[1]"), Details: &events.Details{Outcome: "failed"}}
		l.journalHold(&failed, ago(0), nil)
		got := l.Timeline(Query{Key: "k", Limit: 100, Sample: true})
		if !slices.ContainsFunc(got.Events, func(e Event) bool { return e.Token == failed.Token }) {
			t.Error("longer holds have pushed the failure out")
		}
	})
}

func TestASampleEndsWhateverRoomItsFailuresLeave(t *testing.T) {
	for limit := 1; limit <= 40; limit++ {
		s := newSample(limit)
		for i := range 4 * limit {
			end := Event{At: units.Micros(i+1) << 20, Kind: events.Released, Client: []string{"web", "mail"}[i/2%2], Token: uint64(i + 1)}
			if i%2 == 0 {
				end.Kind, end.Client, end.At = events.Expired, "web", units.Micros(i%(2*max(1, limit/3)))
			}
			s.add([]Event{end, {At: end.At - 1, Kind: events.Granted, Client: end.Client, Token: end.Token}})
		}
		if len(s.events()) == 0 {
			t.Errorf("with a limit of %d, the sample is empty", limit)
		}
	}
}
