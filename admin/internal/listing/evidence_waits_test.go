package listing

import (
	"reflect"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

func TestATimeoutHasItsRecordedBlockerAndCountsByItsWaitLimit(t *testing.T) {
	for limit, mayBeRoutine := range map[units.Millis]bool{50: true, 2000: false, 0: false} {
		event := &history.Event{
			Kind: events.Timeout, Details: &events.Details{WaitLimit: limit},
			Cause: &events.Cause{Kind: events.CauseHolder, Token: 7, Client: "db-1 reindex[3]", Held: 9000},
		}
		var in problems.Input
		e := Evidence{Sources: sourcesOf(history.New(1 << 20))}
		e.addWaits(&in, &problems.Harm{Call: problems.Call{Span: units.Span{To: 2000}}}, event)
		want := problems.Grant{Token: 7, Holder: lock.Holder{Name: "db-1 reindex[3]"}, Held: 9000}
		if h := in.Harms[0]; h.Behind != want || h.MayBeRoutine != mayBeRoutine {
			t.Errorf("with a limit of %d ms, got %+v", limit, h)
		}
		if !blockersIn([]history.Event{*event})[7] {
			t.Error("the blocker isn't marked for the sample")
		}
	}
}

func TestAWaitShowsSlowCommitsThatNoSlotHasYet(t *testing.T) {
	slots := recent.Slots{
		{From: 0, To: 10_000, Commits: recent.Timing{Count: 9, Longest: 3 * time.Millisecond}},
		{Node: "follower", From: 10_000, To: 20_000},
	}
	measured := problems.Commit{Span: units.Span{To: 10_000}, Longest: 3}
	for at, want := range map[units.Millis][]problems.Commit{
		9000:   {measured},
		14_000: {measured, {Span: units.Span{From: 4000, To: 24_000}, Longest: 1200}},
	} {
		wait := history.Event{At: at.Micros(), Cause: &events.Cause{Kind: events.CauseCommit, Explains: 1200}}
		if got := commitsIn(slots, []history.Event{wait}); !reflect.DeepEqual(got, want) {
			t.Errorf("with a wait at %d ms, got %+v", at, got)
		}
	}
}
