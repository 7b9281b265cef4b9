package problems

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestAChangeStatesWhatMostHoldsDidOrCountsTheChangedOnes(t *testing.T) {
	for quickEvery, want := range map[float64]string{
		10: "The holds of shop took 900 ms instead of 100 ms.",
		1:  "60 holds of shop took about 900 ms instead of the usual 100 ms.",
	} {
		var s scene
		s.work("shop", oldPods, "bin:%d", 0, 720, quickEvery, 0.1)
		s.work("shop", oldPods, "bin:%d", 600, 720, 2, 0.9)
		if got := (Part{s.episode(t, 730, HoldsChanged)}).Cause(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLongHoldsThatBeganBesideTheQuickOnesAreNoChange(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:%d", 0, 120, 5, 0.003)
	s.work("shop", oldPods, "bin:%d", 0, 10, 1, 600)
	s.wantRows(t, 700)
}

func TestAChangeOutlastsItsBaselineForAnHour(t *testing.T) {
	var s scene
	s.work("shop", newPods, "bin:%d", 0, 1800, 1, 0.003)
	s.Now = start + Lookback
	for lasted, isContinued := range map[units.Millis]bool{45 * minute: true, hour: false} {
		during := units.Span{From: s.Now - minute - lasted, To: s.Now - minute}
		s.Earlier = []*Episode{{
			Symptom: Unprotected, Pattern: "bin:*", Span: during, Noticed: during.From,
			Counts: []Count{{Span: during, N: int64(lasted / second)}},
			Cause:  Cause{Kind: Shift, Culprit: Culprit{Program: "shop"}, Measure: HoldTime, Is: 3, Was: 180},
		}}
		found, _ := Judge(&s.Input)
		goesOn := len(found) == 1 && found[0].Symptom == Unprotected && found[0].IsCurrent(s.Now)
		if goesOn != isContinued {
			t.Errorf("after %d minutes, got %d episodes", int64(lasted/minute), len(found))
		}
	}
}

func TestHoldsAreShorterOnlyIfTheyUsedToTakeSeveralRoundTrips(t *testing.T) {
	for usual, want := range map[float64]int64{0.04: 0, 0.1: 120} {
		var s scene
		s.work("shop", oldPods, "bin:%d", 0, 600, 1, usual)
		s.work("shop", oldPods, "bin:%d", 600, 720, 1, 0.01)
		if got := s.count(730, HoldsChanged); got != want {
			t.Errorf("after holds of %v s, %d are listed as shorter", usual, got)
		}
	}
}

func TestHoldsThatGoOnHaveNoLengthToCompare(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:%d", 0, 600, 1, 0.1)
	for _, h := range s.work("shop", oldPods, "bin:%d", 600, 660, 1, 0) {
		h.To, h.IsOpen = start+700*second, true
	}
	s.wantRows(t, 700)
}
