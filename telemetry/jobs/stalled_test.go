package jobs

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestATickWhoseClientGaveUpIsMissedBeforeItsPeriodEnds(t *testing.T) {
	const month = 31 * 24 * time.Hour
	tick := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	at := unix(tick)
	j := &lock.Job{
		Plan: lock.Plan{ID: 1, Text: "@monthly", Zone: "UTC", LateAfter: 5 * time.Minute, Tick: at, Next: at + month, LateAt: at + month + 5*time.Minute},
		Runs: []lock.Run{{Report: lock.Report{Ending: lock.Missed}, Holder: "web-1", Start: at, End: at + month, PeriodEnd: at + month, For: at, PlanID: 1}},
	}
	early, late := Explained(j, tick.Add(5*time.Minute), nil), Explained(j, tick.Add(6*time.Minute), nil)
	if early.State.Bad() || late.State != Missed {
		t.Errorf("got %s, then %s: %s", early.State, late.State, late.Text)
	}
	miss := statusAt(j, tick.Add(6*time.Minute)).FailureOrMiss
	if miss.Ending != lock.Missed || miss.End != at+5*time.Minute {
		t.Errorf("got %+v", miss)
	}
	j.Running = lock.Run{Token: 1, Start: at - time.Hour}
	if got := statusAt(j, tick.Add(time.Hour)).State; got != Running {
		t.Errorf("behind the job's previous run: got %s", got)
	}
}
