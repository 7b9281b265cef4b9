package history

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestALateSuccessIsListedOnceAndOverlapsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.expire(0)
		l.hold("k", "next", 2*time.Second)
		l.add(events.Event{
			Kind: events.NotCurrent, Key: "k", Token: 100, Holder: client("frozen"), Text: release, Unusual: true,
			Details: &events.Details{Outcome: "succeeded", Idle: 3000},
		})
		if got := l.late(); !got.InTime || got.Overlap != nil || !strings.Contains(got.Text, "recorded after all") {
			t.Errorf("got %+v", got)
		}
		successes := l.Timeline(Query{Key: "k", Result: "succeeded", Limit: 100}).Events
		if len(successes) != 1 || successes[0].Token != 100 {
			t.Errorf("got %+v", successes)
		}
	})
}
