package problems

import (
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

// use adds a hold of one second every ten seconds. The key is its own pattern.
func (s *scene) use(client, key string, from, to float64) {
	for at := from; at < to; at += 10 {
		h := s.hold(client, key, at, at+1)
		h.Program, h.Pattern = "app", key
	}
}

// replay judges a scene every 30 seconds, with the holds that each judgment would see, and stores the results.
type replay struct {
	scene
	store *Store
	now   int64
}

// until continues up to a second, and returns the safety findings. A hold of over five minutes is seen while it lasts.
func (r *replay) until(end int64) []*Episode {
	if r.store == nil {
		r.store = NewStore(MaxEpisodes)
	}
	for r.now < end {
		r.now += 30
		in := r.Input
		in.Now, in.Holds = start+units.Millis(1000*r.now), nil
		in.Earlier = where(r.store.Episodes(), func(e *Episode) bool { return e.MayGoOn(in.Now) })
		in.Rollouts = where(in.Rollouts, func(o rollouts.Rollout) bool { return o.At > in.Now-Lookback })
		for _, h := range r.Holds {
			switch {
			case h.To <= in.Now && h.To >= in.Now-Lookback:
				in.Holds = append(in.Holds, h)
			case h.Has(in.Now) && h.Length() > 5*minute:
				in.Holds = append(in.Holds, new(*h))
				lastOf(in.Holds).To, lastOf(in.Holds).IsOpen = in.Now, true
			}
		}
		found, _ := Judge(&in)
		r.store.Record(&Verdict{Episodes: found, Final: units.Span{From: in.Now - Revisable, To: in.Now}})
	}
	return where(r.store.Episodes(), func(e *Episode) bool { return e.Symptom.isSafety() })
}

// wantOne returns the only safety finding at a second.
func (r *replay) wantOne(t *testing.T, at int64, kind CauseKind, isCurrent bool) *Episode {
	t.Helper()
	found := r.until(at)
	if len(found) != 1 {
		t.Fatalf("second %d: got %d findings", at, len(found))
	}
	if e := found[0]; e.Cause.Kind != kind || e.IsCurrent(start+units.Millis(1000*at)) != isCurrent {
		t.Fatalf("second %d: got %+v, want %s, current: %v", at, e, kind, isCurrent)
	}
	return found[0]
}

func (r *replay) wantNone(t *testing.T, at int64) {
	t.Helper()
	if found := r.until(at); len(found) > 0 {
		t.Errorf("second %d: got %+v", at, found[0])
	}
}

// inFakeTime runs a test at the time of the scenes, because a Store drops old episodes.
func inFakeTime(t *testing.T, name string, test func(*testing.T, *replay)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, new(replay)) })
	})
}

func TestAChangedKeyIsCurrentWhileBothKeysAreInUse(t *testing.T) {
	lead := func(r *replay, client, key string, from, to float64) {
		h := r.hold(client, key, from, to)
		h.Program, h.Pattern = "app", key
	}
	for name, play := range map[string]func(r *replay, client, key string, from, to float64){
		"two leaders": lead, "short holds": (*replay).use,
	} {
		inFakeTime(t, name, func(t *testing.T, r *replay) {
			play(r, "old", "leader", 0, 3600)
			play(r, "new", "election", 900, 5000)
			first := r.wantOne(t, 1050, KeyChanged, true)
			r.wantOne(t, 3600, KeyChanged, true)
			last := r.wantOne(t, 3690, KeyChanged, false)
			isSame := last.ID == first.ID && last.Cause.Client == "new" && last.From == first.From
			if !isSame || last.To < start+3590*second {
				t.Errorf("%+v became %+v", first, last)
			}
		})
	}
}

func TestOnlyTheSameProcessesCanRefuteAChangedKey(t *testing.T) {
	play := func(t *testing.T, r *replay) {
		r.use("old", "leader", 0, 1500)
		r.use("new", "election", 900, 1200)
		r.wantOne(t, 1050, KeyChanged, true)
	}
	inFakeTime(t, "it uses the old key after all", func(t *testing.T, r *replay) {
		play(t, r)
		r.use("new", "leader", 1105, 1110)
		r.wantNone(t, 1200)
	})
	inFakeTime(t, "a restart with the same name uses both keys", func(t *testing.T, r *replay) {
		play(t, r)
		before := len(r.Holds)
		r.use("new", "leader", 1205, 1500)
		r.use("new", "election", 1200, 1500)
		for _, h := range r.Holds[before:] {
			h.Port = 2
		}
		r.wantOne(t, 1350, KeyChanged, false)
	})
	inFakeTime(t, "both keys become one pattern", func(t *testing.T, r *replay) {
		play(t, r)
		for _, h := range r.Holds {
			h.Pattern = "*"
		}
		r.wantNone(t, 1080)
	})
}

func TestANewKeyReplacesOnlyOneWithSimilarWork(t *testing.T) {
	for _, hasSimilarWork := range []bool{false, true} {
		inFakeTime(t, "among quick holds", func(t *testing.T, r *replay) {
			r.use("old", "leader", 0, 1200)
			for i, h := range r.Holds {
				if !hasSimilarWork || i%3 > 0 {
					h.To = h.From + 30
				}
			}
			r.use("new", "election", 900, 1200)
			if got := len(r.until(1200)) > 0; got != hasSimilarWork {
				t.Errorf("similar work: %v, listed: %v", hasSimilarWork, got)
			}
		})
	}
}

func TestAnotherTenantsKeyIsNoChangedKey(t *testing.T) {
	inFakeTime(t, "one after the other", func(t *testing.T, r *replay) {
		r.use("sync-1", "acme", 0, 200)
		r.use("sync-2", "globex", 300, 500)
		r.wantNone(t, 600)
	})
	inFakeTime(t, "two pods of a CronJob at once", func(t *testing.T, r *replay) {
		r.use("sync-29984505-28wrf", "acme", 0, 500)
		r.use("sync-29984510-x7kq2", "globex", 300, 500)
		r.wantNone(t, 600)
	})
}

func TestADroppedKeyEndsWithItsReturnOrAfterAnHour(t *testing.T) {
	play := func(t *testing.T, r *replay, end float64) *Episode {
		const rollout = start + 600*second
		r.Rollouts = []rollouts.Rollout{{Program: "app", At: rollout}}
		r.FirstSeen = map[string]units.Millis{"old": start, "new": rollout}
		r.use("old", "cron", 0, 630)
		r.use("old", "mail", 2, 600)
		r.use("new", "mail", 604, end)
		return r.wantOne(t, 810, KeyDropped, true)
	}
	inFakeTime(t, "it never returns", func(t *testing.T, r *replay) {
		first := play(t, r, 5000)
		r.wantOne(t, 4200, KeyDropped, true)
		if last := r.wantOne(t, 4260, KeyDropped, false); last.ID != first.ID || last.Length() > hour {
			t.Errorf("%+v became %+v", first, last)
		}
	})
	inFakeTime(t, "a later version uses it", func(t *testing.T, r *replay) {
		play(t, r, 3000)
		r.use("fixed", "cron", 3000, 3300)
		r.use("fixed", "mail", 3002, 3300)
		r.wantOne(t, 2970, KeyDropped, true)
		if e := r.wantOne(t, 3090, KeyDropped, false); e.To > start+3000*second {
			t.Errorf("it lasted until %d", e.To-start)
		}
	})
	inFakeTime(t, "it had come with a problem", func(t *testing.T, r *replay) {
		play(t, r, 1200)
		cause := Cause{Kind: Shift, Culprit: Culprit{Key: "cron"}, Measure: Rate, Is: 6}
		r.Now, r.Earlier = start+1200*second, []*Episode{{Symptom: Timeout, Cause: cause}}
		found, _ := Judge(&r.Input)
		if dropped := where(found, func(e *Episode) bool { return e.Symptom.isSafety() }); len(dropped) > 0 {
			t.Errorf("got %+v", dropped[0])
		}
	})
	inFakeTime(t, "the same process uses it", func(t *testing.T, r *replay) {
		play(t, r, 1200)
		r.use("new", "cron", 900, 910)
		r.wantNone(t, 1200)
	})
}

func TestNewClientsThatLeaveOutAKeyAreListedFromTheLastOldUse(t *testing.T) {
	const rollout = start + 600*second
	find := func(usesKey bool) []*Episode {
		var s scene
		s.Now, s.Rollouts = start+800*second, []rollouts.Rollout{{Program: "app", At: rollout}}
		s.FirstSeen = map[string]units.Millis{"old": start, "new": rollout}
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
