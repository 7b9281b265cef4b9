package requests

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	podA = "checkout-7d9f8b6c5d-x2k9p worker.py"
	podB = "checkout-7d9f8b6c5d-qj7wb worker.py"
	ms   = time.Millisecond
)

// leader is a Store on a node that serves.
type leader struct {
	*Store
	stop   func()
	token  uint64
	commit time.Duration
}

func newLeader(t *testing.T) *leader {
	ctx, cancel := context.WithCancel(t.Context())
	l := &leader{Store: New(), stop: cancel, commit: 2 * ms}
	go l.Run(ctx, func() bool { return true })
	synctest.Wait()
	return l
}

func (l *leader) lock(client, key string, held time.Duration) {
	l.token++
	who, now := lock.Holder{Name: client + "[1]"}, time.Now()
	l.Acquired(&service.AcquireEvent{Key: key, Holder: who, Result: service.AcquireGranted, Token: l.token, At: now, Waited: l.commit, Commit: l.commit})
	end := service.End{Token: l.token, Holder: who, At: now.Add(held + 3*l.commit), Took: 2 * l.commit, Held: held + 2*l.commit}
	l.Released(&service.ReleaseEvent{Key: key, Current: true, End: end})
}

func (l *leader) fail(client, key, holder string) {
	behind := service.End{Holder: lock.Holder{Name: holder}}
	l.Acquired(&service.AcquireEvent{Key: key, Holder: lock.Holder{Name: client}, Result: service.AcquireTimedOut, Behind: behind})
}

// during calls f in the middle of each second.
func during(d time.Duration, f func()) {
	for range d / time.Second {
		time.Sleep(500 * ms)
		f()
		time.Sleep(500 * ms)
	}
	synctest.Wait()
}

func (s *Store) since(from time.Time, pattern string) *Report {
	return s.Report(Query{From: from, To: time.Now(), Pattern: pattern})
}

func copyAll(t *testing.T, to, from *Store) {
	t.Helper()
	for rows, next, _ := from.Changes(0); rows != nil; rows, next, _ = from.Changes(next) {
		data, err := json.Marshal(rows)
		if err != nil {
			t.Fatal(err)
		}
		if err := to.Merge(data); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPodsAreGroupedAndCommitsAreNotTheirs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(time.Minute, func() { l.lock(podA, fmt.Sprint("order:", l.token), 40*ms) })
		start := time.Now()
		l.commit = 300 * ms
		during(time.Minute, func() {
			l.lock(podA, fmt.Sprint("order:", l.token), 40*ms)
			l.lock(podB, "order:7", 80*ms)
			l.fail(podA, "order:7", podB+"[1]")
		})
		time.Sleep(time.Minute)
		r := l.Report(Query{From: start, To: start.Add(time.Minute), Pattern: "order:*"})
		if len(r.Rows) != 1 || len(r.Clients) != 2 || len(r.Gaps)+len(r.Merged) > 0 {
			t.Fatalf("got %+v", r)
		}
		row, now := r.Rows[0], r.Rows[0].Current
		if row.Program != "checkout-* worker.py" || now.Outcomes != (Outcomes{Requests: 180, Granted: 120, FailedTries: 60}) || row.Previous.Requests != 60 {
			t.Errorf("got %+v", row)
		}
		if math.Abs(now.Hold.P50-40) > 5 || now.Hold.Max != 80 || now.Hold.Key != "order:7" || now.Commit.Max != 300 || now.Wait.Max != 0 {
			t.Errorf("got the times %+v", now)
		}
		if want := []Blocker{{"holder", podB, "order:7", 60, 0}}; !slices.Equal(r.Blockers, want) {
			t.Errorf("got %+v, want %+v", r.Blockers, want)
		}
		if want := []Key{{Key: "order:7", Requests: 120, Failed: 60, FailedTries: 60}}; !slices.Equal(r.Keys, want) {
			t.Errorf("got %+v, want %+v", r.Keys, want)
		}
		if r := l.Report(Query{From: start, To: time.Now(), Within: scope.Of([]string{"a/"}, []string{"a/"})}); len(r.Rows) > 0 {
			t.Errorf("another namespace has %+v", r)
		}
	})
}

func TestStandbysJobsAndResendsDoNotFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		for _, e := range []service.AcquireEvent{
			{Result: service.AcquireTimedOut, Wait: time.Hour, Waited: time.Hour, StoodBy: true},
			{Result: service.AcquireTimedOut, Job: true},
			{Result: service.AcquireSkipped},
			{Result: service.AcquireInterrupted},
			{Result: service.AcquireRedirected},
			{Result: service.AcquireReclaimed, Token: 1, Reclaimed: true},
		} {
			e.Key = "k"
			l.Acquired(&e)
		}
		if got := l.since(start, "").Total; got != (Figures{Outcomes: Outcomes{Requests: 3, Skipped: 3}}) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestCountsThatDiedWithALeaderAreAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, start, follower := newLeader(t), time.Now(), New()
		during(95*time.Second, func() { old.lock(podA, "k", ms) })
		copyAll(t, follower, old.Store)
		during(3*time.Second, func() { old.lock(podA, "k", ms) })
		old.stop()
		time.Sleep(2 * time.Second)
		next := newLeader(t)
		during(30*time.Second, func() { next.lock(podA, "k", ms) })

		check := func(from *Store, counted int64) {
			t.Helper()
			copyAll(t, next.Store, from)
			for _, age := range []time.Duration{time.Hour, 5 * time.Hour, 24 * time.Hour, 100 * time.Hour} {
				r := next.since(time.Now().Add(-age), "")
				gap := units.Span{From: units.UnixMillis(start) + units.Millis(counted)*second, To: units.UnixMillis(start) + 100*second}
				if r.Total.Granted != counted+30 || !slices.Equal(r.Gaps, []units.Span{{From: r.From, To: units.UnixMillis(start)}, gap}) {
					t.Errorf("since %v: got %d grants and the gaps %v, want %d and %v", age, r.Total.Granted, r.Gaps, counted+30, gap)
				}
			}
		}
		check(follower, 95)
		check(old.Store, 98)
		check(follower, 98)

		time.Sleep(4 * time.Hour)
		if r := next.Report(Query{From: start, To: start.Add(time.Second)}); r.Total.Granted != 60 || r.Step != minute {
			t.Errorf("hours later: got %+v", r)
		}
	})
}

func TestATeamGetsOnlyItsOwnPatterns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		all := []string{"shop/", "shop/pay/", "mail/"}
		for _, prefix := range all {
			l.Acquired(&service.AcquireEvent{Key: prefix + "7", Namespace: &service.Namespace{Prefix: prefix}, Result: service.AcquireTimedOut})
		}
		r := l.Report(Query{From: start, To: time.Now(), Within: scope.Of(all, all[:1]), Pattern: "mail/7"})
		if len(r.Rows) != 1 || r.Rows[0].Pattern != "shop/*" || r.Pattern != "mail/7" || len(r.Keys)+len(r.Blockers) > 0 {
			t.Errorf("got %+v", r)
		}
	})
}

func TestALongHoldAfterAWaitIsCountedWithoutItsCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		time.Sleep(time.Second)
		l.Acquired(&service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: 1, At: start, Waited: time.Second, Commit: 300 * ms})
		time.Sleep(time.Minute) // its row leaves the tally
		l.Released(&service.ReleaseEvent{Key: "k", Current: true, End: service.End{Token: 1, At: time.Now()}})
		if got := l.since(start, "").Total; got.Hold.Count != 1 || got.Hold.Max != 60_000 || got.Wait.Max != 700 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestEachStepHasItsOwnP99Wait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		defer l.stop()
		for _, waited := range []time.Duration{5 * time.Second, 200 * ms} {
			during(10*time.Second, func() {
				l.lock(podA, "order:1", ms)
				l.Acquired(&service.AcquireEvent{Key: "order:1", Result: service.AcquireTimedOut, Wait: waited, Waited: waited})
			})
		}
		if got := l.since(start, "").Series; got[0].WaitP99 != 5000 || got[1].WaitP99 != 200 {
			t.Errorf("got %+v, want the waits 5 s and 200 ms", got)
		}
	})
}

func TestTheTimeOfAFrozenLeaderIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := New(), time.Now()
		s.serves = func() bool { return true }
		s.collect(false)
		during(3*time.Second, func() { s.collect(false) })
		time.Sleep(6 * time.Second)
		if r := s.since(start, ""); r.Counted != 2500 || len(r.Gaps) != 1 {
			t.Errorf("got %+v", r.Period)
		}
	})
}

func word(random *rand.Rand) string {
	var b [6]byte
	for i := range b {
		b[i] = byte('g' + random.IntN(20))
	}
	return string(b[:])
}

func TestNamesInKeysBecomeWildcards(t *testing.T) {
	for form, want := range map[string]string{
		"user:N": "user:*", "user-N": "user-*", "N-N-N": "*", "N:cart": "*:cart", "mail:N@N.com": "mail:*",
		"repo/N/N/push": "repo/*/*/push", "tenant/N/order/7": "tenant/*/order/*", "cus_N4N": "cus_*",
	} {
		synctest.Test(t, func(t *testing.T) {
			l, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
			during(time.Minute, func() {
				for range 5 {
					key := form
					for strings.Contains(key, "N") {
						key = strings.Replace(key, "N", word(random), 1)
					}
					l.lock(podA, key, ms)
				}
				l.lock(podA, "order:1", 2*ms)
				l.lock(podA, "billing", ms)
			})
			var got []string
			for _, row := range l.since(start, "").Rows {
				got = append(got, fmt.Sprint(row.Pattern, " ", row.Current.Requests))
			}
			if !slices.Equal(got, []string{want + " 300", "order:* 60", "billing 60"}) {
				t.Errorf("%s: got %q", form, got)
			}
			if r := l.since(start, form); r.Pattern != want || r.Total.Requests != 300 {
				t.Errorf("the key %s selects %d requests for %s", form, r.Total.Requests, r.Pattern)
			}
		})
	}
}

func TestAnExplosionLosesOnlyItsOwnNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start, random := newLeader(t), time.Now(), rand.New(rand.NewPCG(1, 2))
		during(4*time.Second, func() {
			l.fail(podA, "order:1", podB)
			for range 2500 {
				l.fail(word(random), "page/"+word(random), word(random))
			}
			l.fail(podA, "order:1", podB)
		})
		if r := l.since(start, ""); r.Total.FailedTries != 10_008 || len(r.Merged) != 1 {
			t.Errorf("got %+v, merged in %v", r.Total, r.Merged)
		}
		r := l.since(start, "order:*")
		if len(r.Clients) != 1 || r.Clients[0].Client != podA || !slices.Equal(r.Blockers, []Blocker{{"holder", podB, "order:1", 8, 0}}) {
			t.Errorf("got %+v behind %+v", r.Clients, r.Blockers)
		}

		time.Sleep(15 * time.Second)
		if r := l.since(start.Add(10*time.Second), ""); len(r.Merged) != 1 {
			t.Errorf("the previous period's rows aren't marked as lower bounds: %v", r.Merged)
		}

		full := *l.buckets[0][0]
		for i := range units.Millis(1000) {
			b := full
			b.leadership += i
			l.put(&b)
		}
		size := 0
		for _, b := range l.buckets[0] {
			size += b.size()
		}
		if size > MaxMemory/len(levels) {
			t.Errorf("one level has %d bytes", size)
		}
	})
}

// newKeys returns a function that counts a lock on another key with each call.
func newKeys(keyOf func(*rand.Rand) string) func() {
	s, random, keys := New(), rand.New(rand.NewPCG(1, 2)), make([]string, 4096)
	for i := range keys {
		keys[i] = keyOf(random)
	}
	who := lock.Holder{Name: podA + "[1]"}
	acquire := &service.AcquireEvent{Holder: who, Result: service.AcquireGranted, At: time.Now(), Waited: ms, Commit: ms}
	release := &service.ReleaseEvent{Current: true, End: service.End{Holder: who, At: time.Now().Add(time.Second)}}
	count := func() {
		acquire.Token++
		acquire.Key = keys[acquire.Token%uint64(len(keys))]
		release.Key, release.Token = acquire.Key, acquire.Token
		s.Acquired(acquire)
		s.Released(release)
	}
	for range 100 {
		count()
	}
	s.collect(false)
	return count
}

var keyForms = map[string]func(*rand.Rand) string{
	"number": func(r *rand.Rand) string { return fmt.Sprint("order:", r.IntN(1e6)) },
	"uuid": func(r *rand.Rand) string {
		return fmt.Sprintf("user:%08x-4e1f-4c2a-9b3d-%012x", r.Uint32(), r.Uint64()>>16)
	},
	"name": func(r *rand.Rand) string { return "user:" + word(r) },
}

func TestCountingAllocatesNothing(t *testing.T) {
	for name, form := range keyForms {
		if n := testing.AllocsPerRun(1000, newKeys(form)); n > 0 {
			t.Errorf("%s: %v allocations per lock", name, n)
		}
	}
}

// BenchmarkLock measures what an acquire and its release cost under the service's lock.
func BenchmarkLock(b *testing.B) {
	for name, form := range keyForms {
		b.Run(name, func(b *testing.B) {
			count := newKeys(form)
			b.ReportAllocs()
			for b.Loop() {
				count()
			}
		})
	}
}

// BenchmarkSecond measures counting, collecting and storing one second with 50 locks.
func BenchmarkSecond(b *testing.B) {
	l := &leader{Store: New(), commit: ms}
	l.serves = func() bool { return true }
	for b.Loop() {
		for i := range 50 {
			l.lock(fmt.Sprint("web-", i%6), fmt.Sprint("abc"[i%3:], ":", l.token), time.Duration(i)*ms)
		}
		l.collect(false)
	}
}

func FuzzMerge(f *testing.F) {
	l := &leader{Store: New()}
	l.lock(podA, "order:1", ms)
	l.fail(podB, "order:1", podA)
	l.collect(false)
	rows, _, _ := l.Changes(0)
	f.Add(rows.([]byte))
	f.Fuzz(func(t *testing.T, rows []byte) {
		s := New()
		data, _ := json.Marshal(rows)
		_ = s.Merge(data)
		if _, err := json.Marshal(s.since(time.Now().Add(-time.Hour), "order:*")); err != nil {
			t.Error(err)
		}
	})
}

func TestNamesAreThoseOfRequestsThatEndedHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(time.Minute, func() {
			l.lock(podA, "order:1", ms)
			l.lock("export", "report", ms)
			l.Acquired(&service.AcquireEvent{Key: "cart:1", Holder: lock.Holder{Name: podB}, Result: service.AcquireRedirected})
		})
		got := l.Names(scope.Scope{}, func(name string) bool { return name != "report" && name != "export" })
		for want, names := range map[string]map[string]units.Millis{"order:*": got.Patterns, "checkout-* worker.py": got.Programs, podA: got.Clients} {
			if len(names) != 1 || names[want] == 0 {
				t.Errorf("got %v, want only %s", names, want)
			}
		}
	})
}

func TestACoarseHistogramKeepsItsMedian(t *testing.T) {
	var h histogram
	for _, micros := range []int64{1e3, 40e3, 40e3, 40e3, 1e6} {
		h.observe(micros, "k")
	}
	h.coarsen(2)
	if got := h.quantile(0.5); got < 20e3 || got > 80e3 {
		t.Errorf("got %d µs, want about 40 ms", got)
	}
}

func TestAHolderKeepsItsNameAmongTooManyContendedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		during(time.Second, func() {
			for i := range 2 * maxContendedKeys {
				l.fail(podA, fmt.Sprint("order:", i), "export")
			}
		})
		got := l.since(start, "order:*").Blockers
		if len(got) == 0 || slices.ContainsFunc(got, func(b Blocker) bool { return b.Holder != "export" }) {
			t.Errorf("got %+v", got)
		}
	})
}
