package history

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestASearchForOneRunOfABurstCountsOnlyThatRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const firstToken, runs = 9000, 50
		l := &locks{Store: New(8 * mib)}
		for token := firstToken; token < firstToken+runs; token++ {
			failed := &events.Details{Outcome: lock.Failed.String(), Trace: "trace" + strconv.Itoa(token)}
			l.add(events.Event{
				Kind: events.Released, Key: "report", Token: uint64(token), Holder: client("web"), Details: failed,
				Unusual: true,
			})
		}
		last := strconv.Itoa(firstToken + keyMinuteMax - 1) // of the stored ones
		for text, want := range map[string]int{"report": runs, "web": runs, last: 1, "trace" + last: 1} {
			q := ActivityQuery{To: units.UnixMicros(time.Now().Add(time.Minute)), Text: text, Limit: 1}
			if got := l.Activity(q).Cases[TopicFailure]; got != want {
				t.Errorf("%s: got %d, want %d", text, got, want)
			}
		}
	})
}

func TestTheAttemptsOfALongWaitAreNotCountedAsTimeouts(t *testing.T) {
	for waited, wantExact := range map[time.Duration]bool{time.Second: true, longAttempt: false} {
		synctest.Test(t, func(t *testing.T) {
			l := &locks{Store: New(8 * mib)}
			for range 50 {
				l.timeout("report", "web", waited)
			}
			got := l.Evidence(0, units.UnixMicros(time.Now().Add(time.Minute)))
			if (len(got.Counted) > 0) != wantExact || (len(got.Omitted) == 0) != wantExact {
				t.Errorf("%s: got %+v and %+v", waited, got.Counted, got.Omitted)
			}
		})
	}
}
