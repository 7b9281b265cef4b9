package requests

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
)

// path returns a file's key that has too little in common with others to be learned.
func path(random *rand.Rand) string {
	key := "import:/mnt/"
	for range 8 {
		key += word(random)[:2] + string(":/|#="[random.IntN(5)])
	}
	return key
}

func TestAFullTableMergesPodsAndRareKeysBeforeABusyRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
		during(2*time.Second, func() {
			for pod := range 1200 {
				l.lock("importer", "import:leader", ms)
				l.lock("importer", path(random), ms)
				l.fail(fmt.Sprint("web-", pod), "order:1", fmt.Sprint("batch-", pod))
			}
			l.lock("billing", "order:2", ms)
		})
		r := l.since(start, "")
		var got []string
		for _, row := range r.Rows {
			got = append(got, fmt.Sprint(row.Program, " ", row.Pattern, " ", row.Current.Requests))
		}
		slices.Sort(got)
		want := []string{"billing order:* 2", "importer import:** 2400", "importer import:leader 2400", "web-* order:* 2400"}
		if !slices.Equal(got, want) || len(r.Merged) == 0 {
			t.Errorf("got %q, merged in %v", got, r.Merged)
		}
		if top := l.since(start, "order:*").Blockers[0]; top.Holder != "batch-*" {
			t.Errorf("got %+v", top)
		}
		if r := l.since(start, "import:/mnt/*"); !slices.Equal(r.Wider, []string{"import:**"}) {
			t.Errorf("got the wider patterns %q", r.Wider)
		}
	})
}

func TestProgramsKeepExactTotalsWithTheLongestNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
		for range MaxPrograms {
			name := strings.Repeat(word(random), 20)
			for i := range 200 {
				l.commit = time.Duration(math.Pow(1.1, float64(i))) * time.Microsecond
				l.lock(fmt.Sprint(name, "-", i%3), fmt.Sprint(name[i%5:], ":", i), l.commit)
			}
		}
		time.Sleep(time.Minute)
		follower := New()
		copyAll(t, follower, l.Store)
		programs := follower.since(start.Add(-100*time.Hour), "").Programs
		isWrong := func(p ProgramRow) bool { return p.Program == "" || p.Current.Granted != 200 }
		if len(programs) != MaxPrograms || slices.ContainsFunc(programs, isWrong) {
			t.Errorf("got %+v", programs)
		}
	})
}

func TestTalliesAndReportsStayWithinTheirLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		during(3*time.Second, func() {
			for range maxClients {
				l.lock(fmt.Sprint("web-", l.token), "k", ms)
			}
		})
		for _, program := range l.spare.programs {
			if n := len(program.patterns["k"].clients); n > maxClients+1 {
				t.Errorf("the tally has %d clients", n)
			}
		}
		if r := l.since(start, "k"); len(r.Clients) > maxRows || r.Total.Granted != 3*maxClients {
			t.Errorf("got %d clients with %+v", len(r.Clients), r.Total)
		}
	})
}

func TestANewLeaderKeepsThePatternsOfTheLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
		for range 50 {
			old.fail(podA, "user:"+word(random), podB)
			old.fail(podA, "order:1", podB)
		}
		old.stop()
		time.Sleep(time.Second)
		l := newLeader(t)
		copyAll(t, l.Store, old.Store)
		l.lock(podA, "user:alice", ms)
		l.lock(podA, "order:undefined", ms)
		if got := l.since(start, "").Programs[0].Patterns; !slices.Equal(got, []string{"user:*", "order:*", "order:undefined"}) {
			t.Errorf("got %q", got)
		}
	})
}

func TestAProgramsRowHasEachOutcomeOfBothPeriods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(25*time.Second, func() {
			l.Acquired(&service.AcquireEvent{Key: "a", Result: service.AcquireTimedOut, Wait: time.Second, Waited: time.Second})
			l.Acquired(&service.AcquireEvent{Key: "b", Result: service.AcquireCancelled, Wait: time.Second})
			l.Acquired(&service.AcquireEvent{Key: "c", Result: service.AcquireGranted, Token: 1, Waited: time.Hour, StoodBy: true})
		})
		r := l.since(time.Now().Add(-5*time.Second), "")
		each := func(n int64) Outcomes { return Outcomes{Requests: 3 * n, Granted: n, Timeouts: n, Cancelled: n} }
		if p := r.Programs[0]; p.Current.Outcomes != each(5) || p.Previous.Outcomes != each(10) || p.Current.Wait.Max != 1000 {
			t.Errorf("got %+v", p)
		}
		if r.Previous.Counted != 10*second || r.Previous.To != r.From {
			t.Errorf("got the previous period %+v", r.Previous)
		}
	})
}

func TestAKeyOfSeveralProgramsIsStoredOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		l.fail("web", "order:1", podA)
		l.fail("batch", "order:1", podA)
		r := l.Report(Query{From: start, To: start, Program: "web"})
		if want := []Key{{Key: "order:1", Requests: 2, Failed: 2, FailedTries: 2}}; !slices.Equal(r.Keys, want) {
			t.Errorf("got %+v", r.Keys)
		}
		l.buckets[0][0].each(keysTable, func(row labels, _ *sums) {
			if row != (labels{patternLabel: "order:*", keyLabel: "order:1"}) {
				t.Errorf("stored %q", row)
			}
		})
	})
}

func TestAMergedProgramIsNotReportedAsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
		for range maxTallyPrograms {
			l.lock(word(random), "k", ms)
		}
		l.lock("late", "k", ms)
		if r := l.Report(Query{From: start, To: start, Program: "late"}); !slices.Equal(r.Wider, []string{""}) {
			t.Errorf("got %+v beside %q", r.Total, r.Wider)
		}
	})
}

func TestATallyHasALimitForProgramsPatternsAndContendedKeys(t *testing.T) {
	tally := newTally()
	for i := range 2 * maxTallyPrograms {
		tally.program(grouping.Owner{Program: fmt.Sprint("program", i)}, nil)
	}
	if n := len(tally.programs); n > maxTallyPrograms+1 {
		t.Errorf("the tally has %d programs", n)
	}

	program := tally.program(grouping.Owner{Program: "program0"}, nil)
	for i := range 4 * maxPatterns {
		tally.pattern(program, fmt.Appendf(nil, "prefix%d:key", i))
	}
	if n := len(program.patterns); n > 2*maxPatterns+1 {
		t.Errorf("the tally has %d patterns", n)
	}

	client := tally.client(tally.pattern(program, []byte("k")), "web")
	for i := range 4 * maxContendedKeys {
		tally.addContendedKey(contendedKey{client: client, key: fmt.Sprint("k", i)}, &counts{})
	}
	if n := len(tally.contendedKeys); n > maxContendedKeys+1 {
		t.Errorf("the tally has %d contended keys", n)
	}
}
