package contention

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// node is a Profile with a ledger of its own. Its service time begins when it starts.
type node struct {
	*Profile
	mu      sync.Mutex
	ledger  Ledger
	started time.Time
	heard   time.Time
	stop    func()
}

func startNode(t *testing.T) *node {
	n := &node{started: time.Now()}
	n.Profile = New(new(Store), n, func(time.Time) time.Time { return n.heard })
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx) })
	n.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(n.stop)
	return n
}

func (n *node) do(f func(l *Ledger, now time.Duration)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(&n.ledger, time.Since(n.started))
}

func (n *node) CollectContention(each func(*Batch, time.Duration)) {
	for more := true; more; {
		var b *Batch
		n.do(func(l *Ledger, now time.Duration) { b, more = l.Collect(now) })
		if b != nil {
			each(b, time.Duration(n.started.UnixNano()))
		}
	}
}

func (*node) MeasureKey(string) {}

func (*node) AttendContention(time.Time) <-chan struct{} { return nil }

func (n *node) lead() { n.do(func(l *Ledger, now time.Duration) { l.Begin(now) }) }

// block lets the program "waiter" wait for "holder" until the result is called.
func (n *node) block(key string) (end func()) {
	var p Place
	n.do(func(l *Ledger, now time.Duration) {
		a := l.Open(now, key, "")
		a.Hold(now, &Grant{Token: 1, Program: program("holder")})
		p = a.Wait(now, "", program("waiter"), Limited)
	})
	return func() { n.do(func(_ *Ledger, now time.Duration) { p.Leave(now, time.Second, Granted) }) }
}

// comeBack lets a waiter of an earlier leader return, and wait on.
func (n *node) comeBack(key string, began time.Time) (end func()) {
	n.do(func(l *Ledger, now time.Duration) {
		l.Return(now, &Returner{
			Key: key, Claim: lock.Claim{1}, Began: began.Sub(n.started), Program: program("waiter"),
			Behind: &lock.Grant{Holder: lock.Holder{Name: "holder"}},
		})
	})
	return n.block(key)
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func copyStore(t testing.TB, from, to *Store) {
	t.Helper()
	for after, more := int64(0), true; more; {
		var rows any
		rows, after, more = from.Changes(after)
		if rows == nil {
			return
		}
		data, err := json.Marshal(rows)
		if err != nil || len(data) > 250<<10 {
			t.Fatalf("got %d bytes and %v", len(data), err)
		}
		if err := to.Merge(data); err != nil {
			t.Fatal(err)
		}
	}
}

func wantCauses(t *testing.T, r Report, want map[Cause]time.Duration) {
	t.Helper()
	got := map[Cause]time.Duration{}
	var rows, series int64
	for _, row := range r.Rows {
		got[row.Cause] += time.Duration(row.Wait) * time.Microsecond
		rows += row.Wait
	}
	for _, wait := range r.Series {
		series += wait
	}
	if !maps.Equal(got, want) || series != rows {
		t.Errorf("from %v to %v: got %v, want %v; the series has %d µs", r.From, r.To, got, want, series)
	}
}

func TestAWaitShowsInTheMinutesInWhichItHappens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, start := startNode(t), time.Now()
		n.lead()
		pass(45 * time.Second)
		n.block("k")
		pass(95 * time.Second)
		if got, want := n.Report(start, time.Now(), scope.Scope{}).Series, []int64{15e6, 60e6, 20e6}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}

		n.stop() // as if the process were frozen
		pass(2 * time.Minute)
		if got, want := n.Report(start, time.Now(), scope.Scope{}).Series, []int64{15e6, 60e6, 60e6, 60e6, 20e6}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		r := n.Report(start.Add(70*time.Second), start.Add(80*time.Second), scope.Scope{})
		if r.From.Sub(start) != time.Minute || r.To.Sub(start) != 2*time.Minute {
			t.Errorf("got the range %v to %v, want the second minute", r.From, r.To)
		}
		wantCauses(t, r, map[Cause]time.Duration{Held: time.Minute})
		if use := n.Key("k"); use.Measured != 215e6 || use.Busy != 215e6 || use.Wait != 215e6 {
			t.Errorf("got %+v", use)
		}
	})
}

func TestMinutesAreKeptForADayAndHoursForThirtyDays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, start := startNode(t), time.Now()
		n.stop()
		n.lead()
		end := n.block("k")
		pass(5*time.Hour + 30*time.Minute)
		end()
		ask := func() Report {
			return n.Report(start.Add(10*time.Minute), start.Add(5*time.Hour+20*time.Minute), scope.Scope{})
		}
		wantCauses(t, ask(), map[Cause]time.Duration{Held: 5*time.Hour + 10*time.Minute})
		pass(MinuteSpan)
		wantCauses(t, ask(), map[Cause]time.Duration{Held: 5*time.Hour + 30*time.Minute})
		pass(HourSpan - MinuteSpan - 3*time.Hour)
		wantCauses(t, ask(), map[Cause]time.Duration{Held: 3*time.Hour + 30*time.Minute})
		wantCauses(t, n.Report(time.UnixMilli(1), time.Now().AddDate(5, 0, 0), scope.Scope{}), map[Cause]time.Duration{Held: 210 * time.Minute})
		pass(4 * time.Hour)
		wantCauses(t, ask(), map[Cause]time.Duration{})

		n.block("j")
		pass(time.Second)
		n.collect(0)
		if old := n.store.matching(func(b *bucket) bool { return b.Start < start.Add(6*time.Hour).UnixMicro() }); len(old) > 0 {
			t.Errorf("%d old buckets are still stored", len(old))
		}
	})
}

// The old leader's last 400 ms reach the new one only after that has charged them itself.
func TestAFailOverCountsEachMomentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, next := startNode(t), startNode(t)
		start := time.Now()
		old.lead()
		old.block("k")
		pass(59 * time.Second)
		copyStore(t, old.store, next.store)
		pass(400 * time.Millisecond)
		next.heard = time.Now()
		old.stop()

		pass(3 * time.Second)
		next.lead()
		pass(100 * time.Millisecond)
		end := next.comeBack("k", start)
		pass(10 * time.Second)
		end()
		want := map[Cause]time.Duration{Held: 69400 * time.Millisecond, Election: 3100 * time.Millisecond}
		wantCauses(t, next.Report(start, time.Now(), scope.Scope{}), want)

		for range 2 {
			copyStore(t, old.store, next.store)
			copyStore(t, next.store, old.store)
		}
		for _, s := range []*Store{old.store, next.store} {
			wantCauses(t, s.report(start, time.Now(), time.Now(), scope.Scope{}, new(grouping.Filter)), want)
			wantCauses(t, s.report(start.Add(-HourSpan), time.Now(), time.Now(), scope.Scope{}, new(grouping.Filter)), want)
		}
	})
}

func TestARestartChargesOnlyTheTimeThatItKnowsOf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, start := startNode(t), time.Now()
		old.lead()
		old.block("k")
		pass(20 * time.Second)
		old.stop()
		pass(2 * time.Minute)

		withFile, inMemory := startNode(t), startNode(t)
		for _, n := range []*node{withFile, inMemory} {
			n.lead()
			n.comeBack("k", start)
		}
		pass(2 * time.Second)
		copyStore(t, old.store, withFile.store)
		pass(8 * time.Second)
		wantCauses(t, withFile.Report(start, time.Now(), scope.Scope{}), map[Cause]time.Duration{Held: 30 * time.Second, Election: 2 * time.Minute})
		wantCauses(t, inMemory.Report(start, time.Now(), scope.Scope{}), map[Cause]time.Duration{Held: 10 * time.Second})
	})
}

func TestAClockThatIsSetBackLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, now := New(new(Store), nil, func(time.Time) time.Time { return time.Time{} }), time.Now()
		for _, ago := range []time.Duration{5 * time.Minute, 4 * time.Minute, 5 * time.Minute, 4 * time.Minute} {
			b := &Batch{From: time.Second, To: 2 * time.Second, Rows: []Row{{Counts: Counts{Wait: 1e6}}}}
			p.add(b, time.Duration(now.Add(-ago).UnixNano()))
			p.leadership.publish()
		}
		wantCauses(t, p.store.report(now.Add(-time.Hour), now, now, scope.Scope{}, new(grouping.Filter)), map[Cause]time.Duration{Held: 4 * time.Second})
	})
}

// Half of the keys collapse to one pattern. No pattern collapses the others.
func TestAMillionKeysStayBelowTheCap(t *testing.T) {
	const keys = 1_000_000
	synctest.Test(t, func(t *testing.T) {
		before, start := heapInUse(), time.Now()
		n := startNode(t)
		n.stop()
		n.lead()
		holder, waiter := program("holder"), program("waiter")
		for i := range keys {
			key, now := letters(i), time.Duration(i)*100*time.Microsecond
			if i%2 == 0 {
				key = "order-" + strconv.Itoa(i)
			}
			a := n.ledger.Find(key)
			if a == nil {
				a = n.ledger.Open(now, key, "")
				a.Hold(now, &Grant{Token: 1, Program: holder})
			}
			a.Wait(now, "", waiter, Limited).Leave(now+50*time.Microsecond, 50*time.Microsecond, TimedOut)
			if (i+1)%100_000 == 0 {
				pass(10 * time.Second)
				n.collect(0)
			}
		}
		if grown := heapInUse() - before; grown > MaxMemory/4 {
			t.Errorf("the heap has grown by %d bytes", grown)
		}

		r := n.Report(start, time.Now(), scope.Scope{})
		sum := table{}
		sum.addRows(r.Rows, keys)
		if got := sum.total(); got != (Counts{Wait: 50 * keys, Waits: keys, Timeouts: keys}) {
			t.Errorf("got the totals %+v", got)
		}
		if got := sum[Labels{Pattern: "order-*", Holder: "holder", Waiter: "waiter"}]; got.Waits != keys/2 {
			t.Errorf("got %+v for the pattern", got)
		}
		if got := sum[Labels{Holder: "holder", Waiter: "waiter"}]; got.Waits < keys/2*9/10 {
			t.Errorf("got %+v for the holder of the other keys", got)
		}
	})
}

// fullStore returns a store in which each minute and hour has as many different rows as fit, for each of some leaderships.
func fullStore(now time.Time, leaderships int64) (s *Store, waitPerBucket int64) {
	rng := rand.New(rand.NewPCG(1, 2))
	variants := make([][]byte, 48)
	for v := range variants {
		rows := table{}
		for i := range 500 {
			l := Labels{Pattern: "stock/" + letters(rng.IntN(30)), Holder: letters(rng.IntN(40)), Waiter: letters(rng.IntN(40))}
			rows.add(l, Counts{Wait: int64(i) * 1e6, Waits: 1000, Hold: 1e8, Holds: 1000})
		}
		variants[v], waitPerBucket = packRows(rows, maxRowBytes), rows.total().Wait
	}
	s = new(Store)
	for _, step := range []int64{minute, hour} {
		for start := oldest(step, now); start < now.UnixMicro(); start += step {
			for leadership := range leaderships {
				id := bucketID{Step: step, Start: start, Term: leadership}
				s.put(bucket{bucketID: id, From: start, To: start + step, Version: 1, Rows: slices.Clone(variants[rng.IntN(48)])}, now)
			}
		}
	}
	return s, waitPerBucket
}

func TestAFullStoreKeepsItsCapAndItsTotals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, now := heapInUse(), time.Now()
		s, perBucket := fullStore(now, 2)
		if grown := heapInUse() - before; grown > MaxMemory || s.bytes > MaxMemory || s.bytes < MaxMemory*9/10 {
			t.Errorf("the store has %d bytes, and the heap has grown by %d", s.bytes, grown)
		}
		for _, from := range []time.Time{now.Add(-MinuteSpan), now.Add(-HourSpan)} {
			r := s.report(from, from.Add(2*time.Hour), now, scope.Scope{}, new(grouping.Filter))
			if want := 2 * perBucket * int64(len(r.Series)); waitOf(r.Rows) != want || want == 0 {
				t.Errorf("from %v: got %d µs, want %d", from, waitOf(r.Rows), want)
			}
		}
	})
}

func BenchmarkReportOfAFullStore(b *testing.B) {
	now := time.Now()
	s, _ := fullStore(now, 1)
	for _, span := range []time.Duration{time.Hour, MinuteSpan, HourSpan} {
		b.Run(span.String(), func(b *testing.B) {
			for b.Loop() {
				s.report(now.Add(-span), now, now, scope.Scope{}, new(grouping.Filter))
			}
		})
	}
}

func TestFoldingKeepsTheLargestHolderAndAllTotals(t *testing.T) {
	rows := table{}
	for i := range 3000 {
		l := Labels{Pattern: letters(i % 700), Holder: letters(i), Waiter: "w", Cause: Cause(i) % causes, Standby: i%7 == 0}
		rows.add(l, Counts{Wait: 100, Waits: 1})
		rows.add(Labels{Pattern: "hot", Holder: "slow", Waiter: letters(i)}, Counts{Wait: 1})
	}
	totals := func(t table) table { return largestGroups(t.rows(), totalOf, totalRows) }
	for _, limit := range []int{totalRows, 50, 1000} {
		folded := rows.folded(limit)
		if len(folded) > limit || !maps.Equal(totals(folded), totals(rows)) {
			t.Errorf("limit %d: got %d rows with the totals %v", limit, len(folded), totals(folded))
		}
		if got := folded[Labels{Pattern: "hot", Holder: "slow"}].Wait; limit > totalRows && got != 3000 {
			t.Errorf("limit %d: got %d µs for the holder with many small waiters", limit, got)
		}
	}
}

func FuzzMerge(f *testing.F) {
	var use KeyUse
	use.Waits.observe(5000)
	rows := table{{Pattern: "a", Holder: "b", Waiter: "a"}: {Wait: 1 << 40, Holds: 3}}
	f.Add(packRows(rows, maxRowBytes), packKeys(map[string]*KeyUse{"": &use}), minute, int64(0))
	f.Add([]byte{0, 0, 200}, []byte{0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1, 255, 255, 1}, hour, int64(-5))
	f.Fuzz(func(t *testing.T, rows, keys []byte, step, to int64) {
		now := time.Now()
		start := floor(now.UnixMicro(), hour)
		b := bucket{bucketID: bucketID{Step: step, Start: start}, From: start, To: start + to, Rows: rows, Keys: keys}
		data, _ := json.Marshal(packBuckets([]bucket{b}))
		var s Store
		if err := s.Merge(data); (err == nil) != (len(s.buckets) == 1) {
			t.Fatalf("got %v and %d buckets", err, len(s.buckets))
		}
		s.report(now.Add(-time.Hour), now, now, scope.Scope{}, new(grouping.Filter))
		_, _ = unpackBuckets(keys) // it must not panic
	})
}
