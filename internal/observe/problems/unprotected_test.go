package problems

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/observe/rollouts"
)

// use adds a hold of one second every ten seconds. The key is its own pattern.
func (s *scene) use(client, key string, from, to float64) {
	for at := from; at < to; at += 10 {
		h := s.hold(client, key, at, at+1)
		h.Program, h.Pattern = "app", key
	}
}

func TestNewClientsThatLeaveOutAKeyAreListedFromTheLastOldUse(t *testing.T) {
	const rollout = start + 600*second
	find := func(usesKey bool) []*Episode {
		var s scene
		s.Now, s.Rollouts = start+800*second, []rollouts.Rollout{{Program: "app", At: rollout}}
		s.FirstSeen = map[string]int64{"old": start, "new": rollout}
		s.use("old", "cron", 0, 630)
		s.use("old", "mail", 2, 630)
		s.use("new", "mail", 604, 800)
		if usesKey {
			s.use("new", "cron", 606, 800)
		}
		found, _ := Judge(&s.Input)
		return where(found, func(e *Episode) bool { return e.Cause.Kind == KeyDropped })
	}
	if found := find(true); len(found) > 0 {
		t.Errorf("got %+v, although the new client uses both keys", found[0])
	}
	found := find(false)
	if len(found) != 1 || found[0].Cause.Key != "cron" || found[0].From != start+624*second {
		t.Errorf("got %+v", found)
	}
}

func TestAnotherSpellingCountsOnlyIfBothKeysWereHeldAtOnce(t *testing.T) {
	for began, want := range map[float64]int{100.5: 1, 105: 0} {
		var s scene
		s.Now = start + 200*second
		s.use("web-1", "report", 0, 150)
		s.use("web-2", "Report", began, began+1)
		found, _ := Judge(&s.Input)
		if got := len(where(found, func(e *Episode) bool { return e.Cause.Kind == Spelling })); got != want {
			t.Errorf("a hold from second %v: got %d problems", began, got)
		}
	}
}

func TestOnlyAnotherHostThatFindsTheLockFreeRepeatsAPeriodicTask(t *testing.T) {
	for name, c := range map[string]struct {
		client, key string
		free        float64 // between the two holds, in seconds
		isRun       bool
		want        int
	}{
		"a late host":   {"web-2", "token", 7, false, 1},
		"a waiter":      {"web-2", "token", 0.01, false, 0},
		"a queued run":  {"web-2", "token", 0, true, 1},
		"the same host": {"web-1", "token", 7, false, 0},
		"another key":   {"web-2", "other", 7, false, 0},
	} {
		var s scene
		for at := 0.0; at <= 600; at += 60 {
			s.hold("web-1", "token", at, at+1)
		}
		extra := s.hold(c.client, c.key, 601+c.free, 602+c.free)
		extra.Program, extra.IsRun = "web-1", c.isRun
		if got := len(repeatedHolds(s.Holds)); got != c.want {
			t.Errorf("%s: got %d repeats", name, got)
		}
	}
}
