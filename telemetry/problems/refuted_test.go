package problems

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// replay judges a scene every 30 seconds and stores the results.
type replay struct {
	scene
	store *Store
	now   int64
}

// until continues up to a second, and returns the safety findings.
func (r *replay) until(end int64) []*Episode {
	if r.store == nil {
		r.store = NewStore(MaxEpisodes)
	}
	for r.now < end {
		r.now += 30
		in := r.Input
		in.Now = start + units.Millis(1000*r.now)
		in.Earlier = where(r.store.Episodes(), func(e *Episode) bool { return e.MayGoOn(in.Now) })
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

func TestARunThatIsClearedRefutesOnlyItsOwnOverlap(t *testing.T) {
	inFakeTime(t, "two runs at once", func(t *testing.T, r *replay) {
		r.harm(RanAtOnce, "a", "job", 10, 10).Known = &Cause{Kind: NoLock, Token: 7}
		r.wantOne(t, 30, NoLock, true)
		r.Harms, r.Cleared = nil, map[Suspicion]bool{{RanAtOnce, 8}: true, {Overlap, 7}: true}
		r.wantOne(t, 60, NoLock, true)
		r.Cleared[Suspicion{RanAtOnce, 7}] = true
		r.wantNone(t, 90)
	})
}

func TestStoredEpisodesOfFormerKindsStillDisplay(t *testing.T) {
	for want, e := range map[string]Episode{
		"b used new instead of old":      {Symptom: Unprotected, Cause: Cause{Kind: KeyChanged, OtherKey: "old"}},
		"b stopped requesting new":       {Symptom: Unprotected, Cause: Cause{Kind: KeyDropped}},
		"held old, which is a different": {Symptom: Unprotected, Cause: Cause{Kind: Spelling, OtherKey: "old"}},
		"b started 9 s after another":    {Symptom: Repeated, Cause: Cause{Kind: LateStart, Is: 9000}},
		"b held new 2 times in a row":    {Symptom: Wait, Cause: Cause{Kind: InTurn, Holds: 2}},
	} {
		e.Cause.Client, e.Cause.Key, e.Counts = "b", "new", []Count{{N: 1}}
		row := Group([]*Episode{&e})[0].Row(e.Span, 0)
		if row.Title == "" || !strings.Contains(row.Summary, want) {
			t.Errorf("got %+v, want %q", row, want)
		}
	}
}
