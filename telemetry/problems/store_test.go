package problems

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// episode returns one with a harm in each of some minutes before now.
func episode(s Symptom, pattern string, minutesAgo ...int64) *Episode {
	var calls []*Call
	now := units.UnixMillis(time.Now())
	for _, m := range minutesAgo {
		at := now - units.Millis(m)*minute
		calls = append(calls, &Call{Span: units.Span{From: at, To: at}, Key: pattern, Pattern: pattern, Weight: 1})
	}
	return (&judgment{Input: &Input{Now: now}}).episodeOf(s, calls)
}

func verdict(found ...*Episode) *Verdict {
	now := units.UnixMillis(time.Now())
	return &Verdict{Episodes: found, Final: units.Span{From: now - Revisable, To: now}}
}

func summary(s *Store) string {
	var lines []string
	for _, e := range s.Episodes() {
		sum, _ := Part{e}.total()
		lines = append(lines, fmt.Sprint(e.Symptom, " ", e.Pattern, " ", sum.N))
	}
	return strings.Join(lines, ", ")
}

func wantStored(t *testing.T, s *Store, want string) {
	t.Helper()
	if got := summary(s); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func partsOf(s *Store, after int64) (parts []json.RawMessage) {
	for rows, next, _ := s.Changes(after); rows != nil; rows, next, _ = s.Changes(next) {
		encoded, _ := json.Marshal(rows)
		parts = append(parts, encoded)
	}
	return parts
}

func mergeAll(t *testing.T, s *Store, parts []json.RawMessage) {
	t.Helper()
	for _, part := range parts {
		if err := s.Merge(part); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAYoungEpisodeIsReplacedOrWithdrawnAndKeepsItsID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(10)
		s.Record(verdict(episode(Timeout, "a", 5, 4, 3), episode(Errors, "b", 2)))
		id := s.Episodes()[0].ID
		s.Record(verdict(episode(Timeout, "a", 4, 3)))
		wantStored(t, s, "timeout a 2")
		if s.Episodes()[0].ID != id {
			t.Error("the ID has changed")
		}
		stamp := s.Stamp()
		s.Record(verdict(episode(Timeout, "a", 4, 3)))
		if s.Stamp() != stamp {
			t.Error("the same verdict has changed the store")
		}
	})
}

func TestAnEpisodeWhoseEvidenceMayBeGoneIsOnlyExtended(t *testing.T) {
	for name, weaken := range map[string]func(*Verdict){
		"it is old":           func(v *Verdict) { v.Final.From = v.Final.To - minute },
		"records are missing": func(v *Verdict) { v.Incomplete = []units.Span{v.Final} },
	} {
		synctest.Test(t, func(t *testing.T) {
			s, first := NewStore(10), episode(Timeout, "a", 5, 4, 3)
			first.Cause = Cause{Kind: Shift, Culprit: Culprit{Program: "shop"}}
			s.Record(verdict(first, episode(Errors, "b", 2)))
			v := verdict(episode(Timeout, "a", 3, 2))
			weaken(v)
			s.Record(v)
			wantStored(t, s, "timeout a 4, errors b 1")
			if isOld := v.Incomplete == nil; isOld && s.Episodes()[0].Cause.Kind != Shift {
				t.Errorf("%s: the cause is gone", name)
			}
		})
	}
}

func TestTwoEpisodesThatGrowTogetherCountEachHarmOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(10)
		s.Record(verdict(episode(Timeout, "a", 9, 8), episode(Timeout, "a", 3, 2)))
		first := s.Episodes()[1].ID
		s.Record(verdict(episode(Timeout, "a", 9, 8, 5, 3, 2)))
		wantStored(t, s, "timeout a 5")
		if s.Episodes()[0].ID != first {
			t.Error("the earlier ID must remain")
		}
	})
}

func TestALinkFollowsItsProblemThroughRevisions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timeouts, early := episode(Timeout, "a", 5, 4), episode(Timeout, "a", 12)
		learned, elsewhere := new(*timeouts), new(*timeouts)
		learned.Pattern, elsewhere.Namespace = "*", "billing/"
		for name, c := range map[string]struct {
			before, after []*Episode // the link is to the first one
			want          Symptom
		}{
			"merged":        {[]*Episode{timeouts, early}, []*Episode{episode(Timeout, "a", 12, 8, 5, 4)}, Timeout},
			"new pattern":   {[]*Episode{timeouts}, []*Episode{episode(Overlap, "b", 5, 4), learned}, Timeout},
			"other symptom": {[]*Episode{episode(Wait, "a", 5, 4)}, []*Episode{timeouts}, Timeout},
			"harm remains":  {[]*Episode{episode(RateChanged, "a", 5, 4), timeouts}, []*Episode{timeouts}, Timeout},
			"withdrawn":     {[]*Episode{timeouts}, nil, ""},
			"other key":     {[]*Episode{timeouts}, []*Episode{episode(Timeout, "b", 5, 4)}, ""},
			"other time":    {[]*Episode{timeouts, early}, []*Episode{early}, ""},
			"other team":    {[]*Episode{timeouts}, []*Episode{elsewhere}, ""},
			"only a change": {[]*Episode{timeouts}, []*Episode{episode(RateChanged, "a", 5, 4)}, ""},
		} {
			leader, follower := NewStore(10), NewStore(10)
			leader.Record(verdict(c.before...))
			leader.Record(verdict(c.after...))
			mergeAll(t, follower, partsOf(leader, 0))
			var got Symptom
			if p := follower.Find(c.before[0].firstID(), c.before[0].Span); p != nil {
				got = p.Main().Symptom
			}
			if got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		}
	})
}

func TestALinkToAChangeShowsTheHarmThatFollowedButNoLaterRepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, change := NewStore(10), episode(RateChanged, "a", 12, 11, 10, 9, 8)
		s.Record(verdict(change, episode(Timeout, "a", 11, 10, 9, 8), episode(Timeout, "a", 2)))
		copied := units.Span{From: change.From, To: change.From + second}
		if got := s.Find(change.firstID(), copied).During(copied).Explanation(0).Harm; got != "4 requests timed out." {
			t.Errorf("got %q", got)
		}
	})
}

func TestUnexplainedRepeatsAreOneProblemOfWhichARangeCountsItsOwnMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, now := NewStore(10), units.UnixMillis(time.Now())
		s.Record(verdict(episode(Timeout, "a", 12), episode(Timeout, "a", 5, 4, 3)))
		list := s.Problems()
		if len(list) != 1 {
			t.Fatalf("got %d problems", len(list))
		}
		part := list[0].In(units.Span{From: now - 4*minute, To: now}, func(*Episode) bool { return false })
		if got := part.Explanation(0).Harm; got != "2 requests timed out." {
			t.Errorf("got %q", got)
		}
	})
}

func TestAChronicEpisodeKeepsItsTotalInBoundedCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(10)
		for range 1000 {
			s.Record(verdict(episode(Timeout, "a", 20, 19, 18, 17, 16, 15, 14, 13, 12, 11,
				10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0)))
			time.Sleep(time.Minute)
		}
		wantStored(t, s, "timeout a 1020")
		mergeAll(t, NewStore(10), partsOf(s, 0))
	})
}

func TestAFullStoreDropsTheLeastGraveButShowsThePresent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(3)
		s.Record(verdict(episode(Overlap, "a", 1), episode(Lost, "b", 1),
			episode(RateChanged, "c", 1), episode(Errors, "d", 1)))
		wantStored(t, s, "overlap a 1, lost b 1, errors d 1")
		if got := s.Coverage().Partial; got != nil {
			t.Errorf("a harmless change has left the gap %v", got)
		}
		time.Sleep(2 * time.Hour)
		s.Record(verdict(episode(Wait, "e", 1)))
		wantStored(t, s, "overlap a 1, lost b 1, wait e 1")
		if got := s.Coverage().Partial; len(got) != 1 {
			t.Errorf("the dropped problem has left the gaps %v", got)
		}
		time.Sleep(Kept.Duration() - time.Hour)
		s.Record(verdict())
		wantStored(t, s, "wait e 1")
	})
}

func TestCopiesMergeInAnyOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, random := NewStore(100), rand.New(rand.NewPCG(1, 2))
		var parts []json.RawMessage
		for range 200 {
			time.Sleep(time.Minute)
			stamp, v := leader.Stamp(), verdict(episode(Timeout, fmt.Sprint(random.IntN(3)), 20-random.Int64N(18), 1))
			v.Judged = []units.Span{v.Final}
			leader.Record(v)
			parts = append(parts, partsOf(leader, stamp)...)
		}
		random.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		follower := NewStore(1000)
		mergeAll(t, follower, slices.Concat(parts, parts))
		if !reflect.DeepEqual(follower.Episodes(), leader.Episodes()) ||
			!reflect.DeepEqual(follower.Coverage(), leader.Coverage()) {
			t.Errorf("got %s, want %s", summary(follower), summary(leader))
		}
	})
}

func TestUnjudgedTimesAreThoseBetweenTheJudgedOnes(t *testing.T) {
	c := Coverage{Judged: []units.Span{{From: 10, To: 20}, {From: 30, To: 40}, {From: 70, To: 80}}}
	for asked, want := range map[units.Span][]units.Span{
		{From: 0, To: 50}:  {{From: 0, To: 10}, {From: 20, To: 30}, {From: 40, To: 50}},
		{From: 12, To: 18}: nil,
		{From: 15, To: 25}: {{From: 20, To: 25}},
		{From: 90, To: 95}: {{From: 90, To: 95}},
		{From: 10, To: 20}: nil,
	} {
		if got := c.Unjudged(asked); !slices.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", asked, got, want)
		}
	}
}

func TestRowsOfFormat1OpenWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data, err := os.ReadFile("testdata/rows_v1.json")
		if err != nil {
			t.Fatal(err)
		}
		s := NewStore(10)
		mergeAll(t, s, []json.RawMessage{data})
		var got, want any
		if json.Unmarshal(partsOf(s, 0)[0], &got) != nil || json.Unmarshal(data, &want) != nil ||
			!reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// FuzzMerge checks that any row that a store takes can be shown and copied.
func FuzzMerge(f *testing.F) {
	data, _ := os.ReadFile("testdata/rows_v1.json")
	f.Add(data)
	f.Add([]byte(`[null, {}]`))
	for _, s := range gravestFirst {
		f.Add(fmt.Appendf(nil,
			`[{"episode":{"id":"a","symptom":%q,"to":946684800000,"counts":[{}],"cause":{"kind":"shift"}}}]`, s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		synctest.Test(t, func(t *testing.T) {
			s := NewStore(10)
			if s.Merge(data) != nil {
				return
			}
			for _, p := range Group(s.Episodes()) {
				p.Row(always, 0)
				p.Explanation(0)
			}
			for _, e := range s.Episodes() {
				alone := Problem{Parts: []Part{{e}}}
				alone.Row(always, 0)
				alone.Explanation(0)
			}
			ChangesOf(s.Episodes(), 0)
			mergeAll(t, NewStore(10), partsOf(s, 0))
		})
	})
}

func TestASafetyFindingIsWithdrawnOnlyByEvidenceAgainstIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refuted, renamed := episode(Repeated, "a", 4), episode(Repeated, "a", 5, 4)
		refuted.Withdrawn, renamed.Pattern = true, "*"
		for want, found := range map[string][]*Episode{
			"repeated a 2": nil,
			"repeated a 3": {episode(Repeated, "a", 4, 3)},
			"repeated * 2": {renamed},
			"":             {refuted},
		} {
			s := NewStore(10)
			s.Record(verdict(episode(Repeated, "a", 5, 4)))
			s.Record(verdict(found...))
			wantStored(t, s, want)
		}
	})
}

func TestABadHourHasAClaimToOnlyAQuarterOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(8)
		record := func(symptom Symptom, n int) {
			for i := range n {
				s.Record(verdict(episode(symptom, fmt.Sprint(i), 1)))
			}
		}
		record(Overlap, 7)
		time.Sleep(2 * time.Hour)
		record(FailedRun, 20)
		if got := strings.Count(summary(s), "overlap"); got != 6 {
			t.Errorf("got %s", summary(s))
		}
	})
}

func TestOneRepeatingProblemCannotFillTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(safeRepeats + 1)
		s.Record(verdict(episode(Wait, "b", 1)))
		for range 2 * safeRepeats {
			time.Sleep(time.Hour)
			s.Record(verdict(episode(Overlap, "a", 1)))
		}
		if !strings.HasSuffix(summary(s), "wait b 1") {
			t.Errorf("got %s", summary(s))
		}
	})
}

func TestALinkFollowsARepeatThatGetsAnotherCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first, repeat := NewStore(10), episode(Timeout, "a", 12), episode(Timeout, "a", 3, 2)
		s.Record(verdict(first, repeat))
		id := first.firstID()
		repeat.Cause = Cause{Kind: Cooldown}
		s.Record(verdict(first, repeat))
		if got := s.Find(id, repeat.Span).Main().Cause.Kind; got != Cooldown {
			t.Errorf("got %q", got)
		}
	})
}

func TestTodaysLinkOutlastsTheOldestRepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStore(10)
		s.Record(verdict(episode(FailedRun, "a", 1)))
		time.Sleep(Kept.Duration() - time.Hour)
		today := episode(FailedRun, "a", 1)
		s.Record(verdict(today))
		id := s.Problems()[0].In(today.Span, func(*Episode) bool { return false }).Row(always, 0).ID
		time.Sleep(2 * time.Hour)
		s.Record(verdict())
		if s.Find(id, today.Span) == nil {
			t.Error("the link no longer opens")
		}
	})
}

func TestATotalStaysRoughIfAnyPartOfItWasSampled(t *testing.T) {
	for _, isRough := range [][2]bool{{true, false}, {false, true}, {false, false}} {
		synctest.Test(t, func(t *testing.T) {
			s := NewStore(10)
			early, late := episode(Timeout, "a", 20, 10), episode(Timeout, "a", 10, 1)
			early.IsTotalRough, late.IsTotalRough = isRough[0], isRough[1]
			s.Record(verdict(early))
			s.Record(verdict(late))
			wantStored(t, s, "timeout a 3")
			if got := s.Episodes()[0].IsTotalRough; got != (isRough[0] || isRough[1]) {
				t.Errorf("%v: got %v", isRough, got)
			}
		})
	}
}
