package problems

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func (s *scene) fault(kind CauseKind, from, to int64) {
	span := units.Span{From: start + units.Millis(from)*second, To: start + units.Millis(to)*second}
	s.Faults = append(s.Faults, Fault{Span: span, Kind: kind})
}

// wantShares checks how many harms each problem has, and whether it belongs to a fault.
func (s *scene) wantShares(t *testing.T, want ...string) {
	t.Helper()
	s.Now = start + 600*second
	found, _ := Judge(&s.Input)
	var got []string
	for _, p := range Group(found) {
		sum, atLeast := p.Parts[0].total()
		line := fmt.Sprint(sum.N, " ", p.Main().Symptom)
		if atLeast {
			line += " or more"
		}
		if p.Main().IsOfFault() {
			line += " by " + string(p.Main().Cause.Kind)
		}
		got = append(got, line)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnOutageTakesOnlyItsShareOfAProblemThatWasGoingOn(t *testing.T) {
	var s scene
	s.hold("stocktake", "bin:1", 0, 300)
	for at := 10.0; at < 290; at += 20 {
		s.harm(Timeout, "picker", "bin:1", at, at+2)
	}
	for range 100 {
		s.harm(Timeout, "picker", "bin:2", 101, 103)
	}
	s.fault(Outage, 100, 104)
	s.wantShares(t, "100 timeout or more by outage", "14 timeout or more")
}

func TestARecoveryLastsAsLongAsItsFaultUpToALimit(t *testing.T) {
	for name, c := range map[string]struct {
		length int64
		after  float64
		want   string
	}{
		"soon after a short one": {5, 3, "3 timeout by slow_commits"},
		"long after a short one": {5, 8, "3 timeout"},
		"soon after a long one":  {100, 25, "3 timeout by slow_commits"},
		"long after a long one":  {100, 35, "3 timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			var s scene
			s.fault(SlowCommits, 200-c.length, 200)
			for range 3 {
				s.harm(Timeout, "picker", "bin:1", 200+c.after, 202+c.after)
			}
			s.wantShares(t, c.want)
		})
	}
}

func TestAShortFailoverDoesNotExplainALongWait(t *testing.T) {
	var s scene
	s.hold("stocktake", "bin:1", 0, 300)
	s.harm(Wait, "picker", "bin:1", 101, 300)
	s.fault(Outage, 100, 101)
	s.wantShares(t, "1 wait")
}

func TestAFaultDoesNotMakeRoutineTriesAProblem(t *testing.T) {
	var s scene
	for at := 0.0; at < 599; at++ {
		s.hold("web", "bin:1", at, at+0.5)
		s.harm(FailedTry, "web", "bin:1", at+0.2, at+0.2).MayBeRoutine = true
	}
	s.fault(Outage, 300, 310)
	s.wantShares(t)
}

func TestALockThatTheHistoryKnowsAsAVictimBelongsToTheOutage(t *testing.T) {
	for isVictim, want := range map[bool][]string{true: {"1 lost", "1 lost by outage"}, false: {"2 lost"}} {
		var s scene
		crashed, cutOff := s.hold("web", "bin:1", 0, 100), s.hold("web", "bin:2", 0, 260)
		for _, h := range s.Holds {
			h.Ending, h.Lease, h.Renewals = Expired, 90*second, 1
		}
		s.fault(Outage, 110, 170)
		s.Victims = map[uint64]bool{crashed.Token: false, cutOff.Token: isVictim}
		s.wantShares(t, want...)
	}
}

func TestMissedRunsKeepTheirRowInAnOutage(t *testing.T) {
	var s scene
	s.harm(MissedRun, "cron", "bin:1", 100, 160)
	s.fault(Outage, 100, 160)
	s.wantShares(t, "1 missed_run")
}

func TestSlowCommitsTakeOnlyHarmOfTheirOwnSize(t *testing.T) {
	for longest, want := range map[units.Millis][]string{
		400:  {"1 lost", "3 timeout"},
		8000: {"1 lost by slow_commits", "3 timeout by slow_commits"},
	} {
		var s scene
		s.fault(SlowCommits, 0, 600)
		s.Commits = []Commit{{s.Faults[0].Span, longest}}
		stuck, crashed := s.hold("batch", "bin:1", 100, 130), s.hold("web", "bin:2", 400, 460)
		crashed.Ending, crashed.Lease, crashed.Renewals = Expired, 30*second, 1
		for at := 120.0; at < 126; at += 2 {
			s.harm(Timeout, "picker", "bin:1", at, at+2).Behind = Grant{Token: stuck.Token, Held: 25 * second}
		}
		s.wantShares(t, want...)
	}
}

func TestHarmsThatAreTooFewForAFaultStayWithTheirProblem(t *testing.T) {
	var s scene
	s.fault(Outage, 150, 152)
	for _, at := range []float64{140, 150, 151, 160} {
		s.harm(Timeout, "picker", "bin:1", at, at+1)
	}
	s.wantShares(t, "4 timeout")
}

func TestTheHarmOfAnOutageIsOverWithIt(t *testing.T) {
	for kind, want := range map[CauseKind]bool{Outage: false, SlowCommits: true} {
		var s scene
		s.fault(kind, 100, 130)
		for at := 101.0; at < 130; at += 3 {
			s.harm(Timeout, "picker", "bin:1", at, at+2)
		}
		s.Now = start + 140*second
		if found, _ := Judge(&s.Input); found[0].IsCurrent(s.Now) != want {
			t.Errorf("%s: got %+v", kind, found[0])
		}
	}
}

func TestTheBacklogOfARecoveryDoesNotContinueAnEarlierQueue(t *testing.T) {
	var s scene
	for at := 0.0; at < 599; at++ {
		s.hold("web", "bin:1", at, at+0.2)
		isQueued := 200 <= at && at < 300 || 360 <= at && at < 365
		if isQueued {
			s.harm(Wait, "web", "bin:1", at-2, at).MayBeRoutine = true
		}
	}
	s.fault(Outage, 320, 358)
	s.wantShares(t, "100 wait", "5 wait by outage")
}
