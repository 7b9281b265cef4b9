package problems

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestOnlyAnotherHostThatFindsTheLockFreeRepeatsAPeriodicTask(t *testing.T) {
	for name, c := range map[string]struct {
		client, key string
		free        float64 // between the two holds, in seconds
		waited      units.Millis
		isRun       bool
		want        int
	}{
		"a late host":                {"web-2", "token", 7, 0, false, 1},
		"a host that is just late":   {"web-2", "token", 0.2, 0, false, 1},
		"a brief waiter":             {"web-2", "token", 0.01, 0, false, 0},
		"a waiter with a slow grant": {"web-2", "token", 2, 2500, false, 0},
		"a queued run":               {"web-2", "token", 0, 500, true, 1},
		"the same host":              {"web-1", "token", 7, 0, false, 0},
		"another key":                {"web-2", "other", 7, 0, false, 0},
		"a host in between":          {"web-2", "token", 29, 0, false, 0},
	} {
		var s scene
		for at := 0.0; at <= 600; at += 60 {
			s.hold("web-1", "token", at, at+1)
		}
		extra := s.hold(c.client, c.key, 601+c.free, 602+c.free)
		extra.Program, extra.IsRun, extra.Waited = "web-1", c.isRun, c.waited
		if got := len(newJudgment(&s.Input).repeatedHolds(s.Holds)); got != c.want {
			t.Errorf("%s: got %d repeats", name, got)
		}
	}
}

// tick adds a hold of a task on one host for each of some seconds.
func (s *scene) tick(host string, seconds ...float64) {
	for _, at := range seconds {
		s.hold(host, "task", at, at+2).Program = "cron"
	}
}

func TestRepeatsAreCurrentUntilAPeriodPassesWithoutOne(t *testing.T) {
	inFakeTime(t, "every five minutes, for an hour", func(t *testing.T, r *replay) {
		for at := 0.0; at < 9000; at += 300 {
			r.tick("a", at)
			if 1800 <= at && at <= 5400 {
				r.tick("b", at+9)
			}
		}
		for at, want := range []bool{true, false, false} {
			now := []int64{5670, 5760, 9000}[at]
			found := r.until(now)
			if len(found) != 13 || Group(found)[0].IsCurrent(start+units.Millis(1000*now)) != want {
				t.Errorf("second %d: got %d repeats, the last one %+v", now, len(found), found[0])
			}
		}
	})
}

func TestARepeatIsRefutedIfItsKeyTurnsOutNotToBePeriodic(t *testing.T) {
	play := func(t *testing.T, r *replay) {
		r.tick("a", 0, 100, 200, 300, 400)
		r.tick("b", 410)
		r.wantOne(t, 420, LateStart, true)
	}
	inFakeTime(t, "irregular holds", func(t *testing.T, r *replay) {
		play(t, r)
		r.tick("a", 450, 490)
		r.wantNone(t, 510)
	})
	inFakeTime(t, "one shifted start, and skipped ones", func(t *testing.T, r *replay) {
		play(t, r)
		r.tick("a", 450, 650, 950)
		r.wantOne(t, 990, LateStart, false)
	})
}

func TestARunThatIsClearedRefutesOnlyItsOwnOverlap(t *testing.T) {
	inFakeTime(t, "two runs at once", func(t *testing.T, r *replay) {
		r.harm(RanAtOnce, "a", "job", 10, 10).Known = &Cause{Kind: NoLock, Token: 7}
		r.wantOne(t, 30, NoLock, false)
		r.Harms, r.Cleared = nil, map[Suspicion]bool{{RanAtOnce, 8}: true, {Overlap, 7}: true}
		r.wantOne(t, 60, NoLock, false)
		r.Cleared[Suspicion{RanAtOnce, 7}] = true
		r.wantNone(t, 90)
	})
}

func TestATaskThatIsDeliveredAgainKeepsOneCause(t *testing.T) {
	for _, now := range []float64{115, 160, 250} {
		for _, wasUsedBefore := range []bool{false, true} {
			var s scene
			if wasUsedBefore {
				s.hold("app", "bin:1", -20, -19)
			}
			for i := range 4 {
				asked, granted := 30*float64(i), 50*float64(i)
				if granted < now {
					s.hold("app", "bin:1", granted, min(granted+50, now)).IsOpen = granted+50 > now
				}
				if i > 0 {
					s.harm(Wait, "app", "bin:1", asked, min(granted, now)).IsOpen = granted > now
				}
			}
			s.Now = start + units.Millis(1000*now)
			found, _ := Judge(&s.Input)
			if c := found[0].Cause; (c.Kind == InTurn && c.Is == float64(50*second) && c.Key == "bin:1") == wasUsedBefore {
				t.Errorf("second %v, used before: %v: got %+v", now, wasUsedBefore, c)
			}
		}
	}
}

func TestStartsAtOddTimesDisproveAnIntervalUnlessTheyAreAJobs(t *testing.T) {
	for isRun, want := range map[bool]int64{false: 0, true: 1} {
		var s scene
		s.tick("a", 0, 100, 200, 300, 400, 450, 490)
		s.tick("b", 410)
		for _, h := range s.Holds {
			h.IsRun = isRun
		}
		if got := s.count(510, Repeated); got != want {
			t.Errorf("a job: %v: got %d repeats", isRun, got)
		}
	}
}
