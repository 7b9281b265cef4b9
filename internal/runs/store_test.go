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

func release(key string, token uint64, ending lock.Ending, output string) *service.ReleaseEvent {
	return &service.ReleaseEvent{Key: key, Current: true, End: service.End{Token: token, Job: true}, Report: lock.Report{Ending: ending}, Output: output}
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
	for name, noise := range map[string]func(i uint64) *service.ReleaseEvent{
		"a job that fails in a loop": func(i uint64) *service.ReleaseEvent { return release("noisy", i, lock.Failed, longOutput) },
		"many successful jobs":       func(i uint64) *service.ReleaseEvent { return release(fmt.Sprint(i), i, lock.Succeeded, "") },
		"errors on many keys": func(i uint64) *service.ReleaseEvent {
			e := release(fmt.Sprint(i), i, lock.Failed, longOutput)
			e.Job = false
			return e
		},
	} {
		s := New(limit)
		s.Released(release("daily", 1, lock.Failed, "disk full"), "")
		for i := range uint64(10_000) {
			s.Released(noise(i+2), "")
		}
		last := noise(10_001)
		if _, found := s.Find(last.Key, last.Token); !found || outputOf(s, "daily", 1) != "disk full" {
			t.Errorf("%s: the quiet job's output or the last run is missing", name)
		}
	}
}

func TestFailureOutlastsLaterSuccesses(t *testing.T) {
	s := New(limit)
	s.Released(release("k", 1, lock.Failed, "disk full"), "")
	for token := uint64(2); token <= 1000; token++ {
		start(s, "k", token)
		s.Released(release("k", token, lock.Succeeded, ""), "")
	}
	if _, found := s.Find("k", 1001-lock.MaxRuns); !found || outputOf(s, "k", 1) != "disk full" {
		t.Error("a run of the record, or the failure, is missing")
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
		e := release(fmt.Sprint("key-", i), i+1, lock.Failed, longOutput[:i%3/2*3000])
		if e.Job = i%2 == 0; e.Job {
			start(s, e.Key, e.Token)
		}
		s.Released(e, "")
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
	second.Released(release("k", 7, lock.Failed, "\xff\x00"), "bb")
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
	s.Expired(&service.LeaseEvent{Key: "k", End: service.End{Token: 1, Job: true}}, "")
	s.Released(release("k", 2, lock.Succeeded, ""), "")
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
	want := Run{"k", 7, true, "c", "h:1", 5, new(int64), "aa", 9, lock.Failed, 3, []byte("hi")}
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
