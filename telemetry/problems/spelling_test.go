package problems

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/core/grouping"
)

func TestOnlyCaseSeparatorsAndLeadingZerosAreSpelling(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"order:4711", "Order/4711"}: true, {"order:4711", "order:00004711"}: true, {"user_id:7", "userId7"}: true,
		{"x:0a1b2c3d-00ff", "x:0A1B2C3D-00FF"}: true, {"ärger", "Ärger"}: true, {"shard:0", "shard:00"}: true,
		{"a:1:23", "a:12:3"}: false, {"a:10", "a:1"}: false, {"a:101", "a:11"}: false, {"shard:0", "shard"}: false,
		{"chat:-5", "chat:5"}: false, {"pay:1:2", "pay:2:1"}: false, {"link:3fa", "link:3fA"}: false,
		{"link:3fa", "link:3FA"}: false, {"v:3fAxxxxxxx", "v:3faxxxxxxx"}: false, {"tile:52.05", "tile:52.5"}: false,
		{"bucket:01a2", "bucket:1a02"}: false, {"Shard7", "shard7"}: true, {"Order-47", "order.47"}: true,
	} {
		a, b := Call{Key: pair[0], Process: "a"}, Call{Key: pair[1], Process: "b"}
		if got := spokenForm(a.Key) == spokenForm(b.Key) && areTwins(&a, &b); got != want {
			t.Errorf("%q: got %v", pair, got)
		}
		if b.Namespace = "other/"; areTwins(&a, &b) {
			t.Errorf("%q: they are twins across namespaces", pair)
		}
	}
}

// spell adds a hold whose pattern follows from its key.
func (s *scene) spell(client, key string, from, to float64) {
	s.hold(client, key, from, to).Pattern = grouping.Pattern(key, "")
}

func TestAnotherSpellingCountsOnlyIfTwoProcessesHeldBothKeysAtOnce(t *testing.T) {
	const harm = "Work may have run on two clients at the same time. "
	for _, c := range []struct {
		client, key string
		began       float64
		want        []string
	}{
		{"b", "Order:47", 100.5, []string{harm + "b held Order:47 while a held order:47, which is a different key."}},
		{"b", "order:047", 100.5, []string{harm + "b held order:047 while a held order:47, which is a different key."}},
		{"b", "Order:47", 105, nil},
		{"a", "Order:47", 100.5, nil},
	} {
		var s scene
		s.spell("a", "order:47", 100, 101)
		s.spell(c.client, c.key, c.began, c.began+1)
		s.wantRows(t, 200, c.want...)
	}
}

func TestTwinsAreFoundAmongMoreHoldsThanASampleKeeps(t *testing.T) {
	var (
		s      scene
		finder TwinFinder
	)
	finder.Add(new(callOf("a", "bin:4711", 99, 100)))
	for i := range 300 {
		finder.Add(new(callOf("a", fmt.Sprint("bin:", i), 100, 100.1)))
	}
	finder.Add(new(callOf("b", "bin:004711", 99.5, 100.2)))
	s.Now = start + 200*second
	finder.Fill(&s.Input)
	if found, _ := Judge(&s.Input); len(found) != 1 || found[0].Cause.Reason != "bin:004711" {
		t.Errorf("got %+v", found)
	}
}

func TestASecondSpellingKeepsItsCulpritWhileBothAreInUse(t *testing.T) {
	inFakeTime(t, "with an overlap every five minutes", func(t *testing.T, r *replay) {
		for at := 0.0; at < 4000; at += 20 {
			r.spell("app", "Order:1", at, at+1)
			switch {
			case at < 900 || at >= 3600:
			case int(at)%300 == 0:
				r.spell("batch", "order:1", at+0.5, at+2)
			default:
				r.spell("batch", "order:2", at+0.5, at+2)
			}
		}
		first := r.wantOne(t, 930, Spelling, true)
		r.wantOne(t, 1140, Spelling, true)
		r.wantOne(t, 3570, Spelling, true)
		last := r.wantOne(t, 3690, Spelling, false)
		if last.ID != first.ID || last.Cause.Program != "batch" {
			t.Errorf("%+v became %+v", first, last)
		}
		if len(last.Counts) != 1 || last.Counts[0].Span != last.Span {
			t.Errorf("one state that lasted for %v has the times %v", last.Span, last.Counts)
		}
	})
}

func TestALaterOverlapOfTwoSpellingsContinuesTheStoredFinding(t *testing.T) {
	inFakeTime(t, "the first holds are no longer recorded", func(t *testing.T, r *replay) {
		r.spell("a", "order:47", 100, 101)
		r.spell("b", "order:047", 100.5, 102)
		first := r.wantOne(t, 120, Spelling, true)
		r.Holds = nil
		r.spell("a", "order:48", 400, 401)
		r.spell("b", "order:048", 400.5, 402)
		if last := r.wantOne(t, 420, Spelling, true); last.ID != first.ID {
			t.Errorf("%+v became %+v", first, last)
		}
	})
}
