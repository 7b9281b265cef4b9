package runs

import (
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

const limit = 4 << 20

var longOutput = strings.Repeat("x", 4096)

func start(s *Store, key string, token uint64) {
	s.Acquired(&service.AcquireEvent{Key: key, Token: token, Job: true, Waited: time.Second, Holder: lock.Holder{Name: "db-1 backup"}}, "aa")
}

func ended(key string, token uint64, ending lock.Ending, output string) *service.RunEvent {
	return &service.RunEvent{Key: key, Run: lock.Run{Token: token, Report: lock.Report{Ending: ending}}, Output: output}
}

func watched(key string, token uint64, ending lock.Ending, end time.Duration) *service.RunEvent {
	e := ended(key, token, ending, "")
	e.Run.Watch, e.Run.Start, e.Run.End = 99, time.Second, end
	return e
}

// releasePlain releases a lock without a job record.
func releasePlain(s *Store, key string, token uint64, output string) {
	s.Released(&service.ReleaseEvent{Key: key, Current: true, End: service.End{Token: token}, Output: output}, "")
}

func outputOf(s *Store, key string, token uint64) string {
	r, _ := s.Find(key, token)
	return string(r.Output)
}

func copyAll(t *testing.T, from, to *Store) {
	t.Helper()
	for after, more := int64(0), true; more; {
		var rows any
		rows, after, more = from.Changes(after)
		data, err := json.Marshal(rows)
		if err != nil || len(data) > 250<<10 {
			t.Fatalf("a part has %d bytes: %v", len(data), err)
		}
		if err := to.Merge(data); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNoiseEvictsNoOtherJobsOutput(t *testing.T) {
	for name, noise := range map[string]func(s *Store, key string, token uint64){
		"a job that fails in a loop": func(s *Store, _ string, i uint64) { s.Ended(ended("noisy", i, lock.Failed, longOutput), "") },
		"many successful jobs":       func(s *Store, key string, i uint64) { s.Ended(ended(key, i, lock.Succeeded, ""), "") },
		"errors on many keys":        func(s *Store, key string, i uint64) { releasePlain(s, key, i, longOutput) },
	} {
		s := New(limit)
		s.Ended(ended("daily", 1, lock.Failed, "disk full"), "")
		for i := range uint64(10_000) {
			noise(s, fmt.Sprint(i+2), i+2)
		}
		last := s.changes.Back().Value.(*entry)
		if last.Token != 10_001 || outputOf(s, "daily", 1) != "disk full" {
			t.Errorf("%s: the quiet job's output or the last run is missing", name)
		}
	}
}

func TestTheSuccessesOfAFleetEvictNoOtherRun(t *testing.T) {
	s := New(limit)
	s.Ended(ended("locked", 1, lock.Succeeded, ""), "")
	s.Ended(watched("failed", 2, lock.Failed, time.Minute), "")
	for i := range uint64(20_000) {
		s.Ended(watched(fmt.Sprint(i), i+3, lock.Succeeded, time.Minute), "")
	}
	_, hasLocked := s.Find("locked", 1)
	_, hasFailed := s.Find("failed", 2)
	if !hasLocked || !hasFailed {
		t.Errorf("the locked run is kept: %t; the failure: %t", hasLocked, hasFailed)
	}
}

func TestAResultCorrectsAWatchedRunThatWasGivenUp(t *testing.T) {
	for _, givenUp := range []lock.Ending{lock.Lost, lock.Finished} {
		first, second := New(limit), New(limit)
		first.Ended(watched("k", 7, givenUp, time.Hour), "aa")
		second.Ended(watched("k", 7, lock.Succeeded, time.Minute), "")
		copyAll(t, first, second)
		copyAll(t, second, first)
		for _, s := range []*Store{first, second} {
			r, _ := s.Find("k", 7)
			run := r.Record()
			if run.Ending != lock.Succeeded || run.End != time.Minute || run.Watch == 0 || r.Trace != "" {
				t.Errorf("%v: got %+v", givenUp, r)
			}
		}
	}
}

func TestALateSuccessCorrectsALostRunOnEveryNode(t *testing.T) {
	first, second := New(limit), New(limit)
	first.Ended(ended("k", 7, lock.Lost, ""), "aa")
	second.Ended(ended("k", 7, lock.Succeeded, ""), "")
	copyAll(t, first, second)
	copyAll(t, second, first)
	for _, s := range []*Store{first, second} {
		if r, _ := s.Find("k", 7); r.Ending != lock.Succeeded || r.Trace != "" {
			t.Errorf("got %+v", r)
		}
	}
}

func TestFailureOutlastsLaterSuccesses(t *testing.T) {
	s := New(limit)
	s.Ended(ended("k", 1, lock.Failed, "disk full"), "")
	for token := uint64(2); token <= 1000; token++ {
		start(s, "k", token)
		s.Ended(ended("k", token, lock.Succeeded, ""), "")
	}
	if _, found := s.Find("k", 1001-lock.MaxRuns); !found || outputOf(s, "k", 1) != "disk full" {
		t.Error("a run of the record, or the failure, is missing")
	}
}

func TestAnUnusualSuccessOutlastsOrdinaryOnes(t *testing.T) {
	for name, change := range map[string]func(*lock.Run){
		"short":          func(r *lock.Run) { r.End = r.Start },
		"long":           func(r *lock.Run) { r.End += 30 * time.Second },
		"without a lock": func(r *lock.Run) { r.Watch = r.Token },
		"overlapping":    func(r *lock.Run) { r.Start, r.End = r.Start-time.Minute, r.End-time.Minute },
		"with a code":    func(r *lock.Run) { r.Code = 24 },
		"repeated":       func(r *lock.Run) { r.Again, r.Chosen, r.For = true, true, time.Second },
	} {
		leader, follower := New(limit), New(limit)
		var want lock.Run
		for token := uint64(1); token <= 3*keyRuns; token++ {
			e := ended("k", token, lock.Succeeded, "")
			e.Run.Start = time.Duration(token) * time.Minute
			e.Run.End = e.Run.Start + 10*time.Second
			if token == 5 {
				change(&e.Run)
				want = e.Run
			}
			leader.add(&Run{Key: "k", Token: token, Start: e.Run.Start.Milliseconds()})
			leader.Ended(e, "")
		}
		copyAll(t, leader, follower)
		if got, _ := follower.Find("k", 5); got.Record() != want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestMemoryStaysWithinTheLimit(t *testing.T) {
	heap := func() int64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, s := heap(), New(limit)
	for i := range uint64(30_000) {
		key, output := fmt.Sprint("key-", i), longOutput[:i%3/2*3000]
		if i%2 == 0 {
			start(s, key, i+1)
			s.Ended(ended(key, i+1, lock.Failed, output), "")
		} else {
			releasePlain(s, key, i+1, output)
		}
	}
	if used := heap() - before; used > limit || used < limit/2 {
		t.Errorf("%d bytes are used of %d", used, limit)
	}
	runtime.KeepAlive(s)
}

// One leader saw the start of a run, and the next one its end.
func TestHalvesMergeInAnyOrder(t *testing.T) {
	first, second := New(limit), New(limit)
	start(first, "k", 7)
	second.Ended(ended("k", 7, lock.Failed, "\xff\x00"), "bb")
	copyAll(t, first, second)
	copyAll(t, second, first)
	for _, s := range []*Store{first, second} {
		r, _ := s.Find("k", 7)
		if *r.Waited != 1000 || r.Ending != lock.Failed || r.Trace != "bb" || string(r.Output) != "\xff\x00" || len(s.InTrace("bb", 5)) != 1 {
			t.Errorf("got %+v", r)
		}
	}
	stamp := first.Stamp()
	copyAll(t, second, first)
	if first.Stamp() != stamp {
		t.Error("a repeated row counts as a change")
	}
}

func TestLostRunKeepsItsLateOutput(t *testing.T) {
	s := New(limit)
	start(s, "k", 1)
	s.Ended(ended("k", 1, lock.Lost, ""), "")
	s.Ended(ended("k", 2, lock.Succeeded, ""), "")
	for token := range uint64(4) {
		s.Released(&service.ReleaseEvent{Key: "k", End: service.End{Token: token}, Output: "late"}, "")
	}
	if r, _ := s.Find("k", 1); r.Ending != lock.Lost || string(r.Output) != "late" || outputOf(s, "k", 2)+outputOf(s, "k", 3) != "" {
		t.Errorf("got %+v", r)
	}
}

// format1 has rows as the first version of the file has them. Don't change it.
const format1 = `[{"key":"k","token":7,"job":true,"client":"c","address":"h:1","start":5,"waited":0,"trace":"aa",
"end":9,"ending":2,"code":3,"output":"aGk="}]`

func TestRepeatedReleaseKeepsItsOutputWhateverTheNewLeaderKnew(t *testing.T) {
	recorded := lock.Run{Report: lock.Report{Ending: lock.Failed, Code: 3}, Token: 1, Holder: "db-1 backup", Start: time.Second, End: time.Minute}
	for _, knowsStart := range []bool{false, true} {
		s := New(limit)
		if knowsStart {
			start(s, "k", 1)
		}
		s.Repeated(&service.RepeatEvent{Key: "k", Run: recorded, Output: "disk full"})
		stamp := s.Stamp()
		s.Repeated(&service.RepeatEvent{Key: "k", Run: recorded, Output: "other"})

		r, _ := s.Find("k", 1)
		got := r.Record()
		sameRun := r.Job && got.Report == recorded.Report && got.End == recorded.End && got.Holder == recorded.Holder
		if !sameRun || string(r.Output) != "disk full" || s.Stamp() != stamp {
			t.Errorf("start known: %v: got %+v", knowsStart, r)
		}
	}
}

func TestFormat1(t *testing.T) {
	s := New(limit)
	err := s.Merge([]byte(format1))
	want := Run{"k", 7, true, false, "c", "h:1", 5, new(int64), "aa", 9, lock.Failed, 3, []byte("hi"), 0, false}
	if got, _ := s.Find("k", 7); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func FuzzMerge(f *testing.F) {
	f.Add([]byte(format1))
	f.Fuzz(func(t *testing.T, rows []byte) {
		s := New(8 << 10)
		s.Merge(rows)
		for _, r := range s.InTrace("", 100) {
			if _, found := s.Find(r.Key, r.Token); !found {
				t.Errorf("cannot find the %s run %+v", r.Ending, r)
			}
		}
	})
}

// Two full stores never begin with quite the same run.
func TestCopyingAFullStoreKeepsTheNewestRuns(t *testing.T) {
	const count, missed = 1000, 10
	recorded := func(runs uint64) *Store {
		s := New(limit)
		for i := range runs {
			s.add(&Run{Key: fmt.Sprint(i), Token: 1 + i, Job: true, Output: []byte(longOutput)})
		}
		return s
	}
	s, other := recorded(count), recorded(count-missed)
	if _, found := other.Find("0", 1); found {
		t.Fatal("the store isn't full")
	}
	for after, more := int64(0), true; more; {
		var rows any
		rows, after, more = other.Changes(after)
		data, _ := json.Marshal(rows)
		if err := s.Merge(data); err != nil {
			t.Fatal(err)
		}
	}
	if _, found := s.Find(fmt.Sprint(count-1), count); !found {
		t.Error("older runs have pushed out the newest one")
	}
}
