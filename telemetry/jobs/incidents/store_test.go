package incidents

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const day = 24 * time.Hour

func opened(key string, at time.Duration) *jobs.Incident {
	return &jobs.Incident{Key: key, Start: at, Since: at, Group: jobs.Group{ID: key, Paged: at}}
}

func addClosed(s *Store, key string, at time.Duration) {
	s.Put(opened(key, at), at)
	s.Put(opened(key, at).Closed(jobs.BySuccess, at+1), at+1)
}

// parts returns the changes after a stamp, as another node gets them.
func parts(s *Store, after int64) (list []json.RawMessage, next int64) {
	for {
		rows, next, more := s.Changes(after)
		if rows != nil {
			data, _ := json.Marshal(rows)
			list = append(list, data)
		}
		if !more {
			return list, next
		}
		after = next
	}
}

func mergeAll(t *testing.T, s *Store, list []json.RawMessage) {
	t.Helper()
	for _, part := range list {
		err := s.Merge(part)
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestACopyEqualsItsSourceInAnyOrderOfRows(t *testing.T) {
	for seed := range uint64(20) {
		random, source, stamp := rand.New(rand.NewPCG(seed, 71)), New(), int64(0)
		source.Tidy(day)
		var all, news []json.RawMessage
		for at := day; at < day+200; at++ {
			key := fmt.Sprint(random.IntN(3))
			memory := source.Memory(key)
			open := memory.Open()
			switch {
			case open == nil:
				source.Put(opened(key, at), at)
			case random.IntN(2) == 0:
				source.Put(open.Closed(jobs.BySuccess, at), at)
			default:
				changed := *open
				changed.Joined = at
				source.Put(&changed, day) // the clock has stepped back
				source.PutNote(key, jobs.Note{Tolerated: at}, day)
			}
			news, stamp = parts(source, stamp)
			all = append(all, news...)
		}

		all = append(all, all...)
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		target := New()
		mergeAll(t, target, all)
		for _, key := range []string{"0", "1", "2"} {
			if !reflect.DeepEqual(target.Past(key, 2*day), source.Past(key, 2*day)) || target.Memory(key).Note != source.Memory(key).Note {
				t.Fatalf("seed %d: the copy of %s differs", seed, key)
			}
		}
		before := target.Stamp()
		target.Merged()
		mergeAll(t, target, all)
		if target.Stamp() != before || len(target.Merged()) > 0 {
			t.Fatalf("seed %d: known rows have changed the store", seed)
		}
	}
}

func TestAJobHasOneOpenIncidentAfterTwoLeaders(t *testing.T) {
	old, next := New(), New()
	old.Put(opened("a", day), day)
	next.Put(opened("a", 2*day), 2*day)
	list, _ := parts(old, 0)
	mergeAll(t, next, list)
	open, past := next.Open(), next.Past("a", 3*day).Incidents
	if len(open) != 1 || open[0].Start != 2*day || len(past) != 2 || past[1].End != 2*day {
		t.Errorf("open are %+v, of %+v", open, past)
	}
}

func TestIncidentsStayFor90DaysAfterTheirEnd(t *testing.T) {
	s, follower := New(), New()
	s.Tidy(day)
	s.Put(opened("open", day), day)
	addClosed(s, "old", 5*day)
	addClosed(s, "new", 15*day)
	early, stamp := parts(s, 0)
	got := s.Past("none", 50*day).Since
	if got != day {
		t.Errorf("the list is complete since %v", got)
	}

	s.Tidy(100 * day)
	late, _ := parts(s, stamp)
	mergeAll(t, follower, append(early, late...))
	mergeAll(t, s, early)
	for _, store := range []*Store{s, follower} {
		if store.rows != 2 || store.Memory("old").Last != nil || store.Past("new", 100*day).Since != 10*day {
			t.Errorf("it has %d rows, and is complete since %v", store.rows, store.Past("new", 100*day).Since)
		}
	}
}

func TestLimitsRemoveTheOldestClosedIncidentsAndSaySo(t *testing.T) {
	s := New()
	s.Tidy(1)
	s.Put(opened("open", 1), 1)
	for i := range time.Duration(MaxPerJob + 5) {
		addClosed(s, "often", day+i*time.Hour)
	}
	past := s.Past("often", 10*day)
	if len(past.Incidents) != MaxPerJob || past.Since != day+5*time.Hour || s.Past("open", 10*day).Since != 1 {
		t.Errorf("got %d incidents since %v", len(past.Incidents), past.Since)
	}

	for i := range time.Duration(MaxRows) {
		s.Put(opened(fmt.Sprint(int(i)), 10*day+i).Closed(jobs.BySuccess, 0), 11*day)
	}
	past = s.Past("often", 12*day)
	if s.rows > MaxRows || len(past.Incidents) > 0 || past.Since < 10*day || len(s.Open()) != 1 {
		t.Errorf("%d rows, %d incidents since %v, and %d open ones", s.rows, len(past.Incidents), past.Since, len(s.Open()))
	}
}

func TestRowsOfFormat1OpenWhole(t *testing.T) {
	data, err := os.ReadFile("testdata/rows_v1.json")
	s := New()
	if err != nil || s.Merge(data) != nil {
		t.Fatal("cannot merge the rows", err)
	}
	want := jobs.Memory{Note: jobs.Note{Tolerated: 1, Paused: 2, Known: 3}, Last: &jobs.Incident{
		Key: "a@web-1", Start: 20, Since: 10, Cause: jobs.Late, State: jobs.Failing, Unheard: true, End: 40, EndedBy: jobs.ByPause,
		Runs:  []jobs.IncidentRun{{Token: 7, Start: 11, End: 12, Ending: lock.Failed, Code: 2, Host: "web-1"}},
		Group: jobs.Group{ID: "b@web-1", Kind: jobs.SilentMachine, Name: "web-1", Prefix: "p/", Paged: 21}, Joined: 22, Heard: 9,
	}}
	got := s.Memory("a@web-1")
	if !reflect.DeepEqual(got, want) || s.Past("a@web-1", 50).Since != 6 {
		t.Errorf("got %+v with %+v", got, got.Last)
	}
}

func FuzzMerge(f *testing.F) {
	data, _ := os.ReadFile("testdata/rows_v1.json")
	f.Add(data)
	f.Add([]byte(`[null]`))
	f.Add([]byte(`[{"incident":{"key":"a"}},{"incident":{"key":"a","start":-1}},{"incident":{"key":"a","start":1}},{"horizon":{}}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		s := New()
		if s.Merge(data) != nil {
			return
		}
		s.Tidy(day)
		list, _ := parts(s, 0)
		mergeAll(t, New(), list)
	})
}
