package history

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// report ends a run with an outcome.
func (l *locks) report(key, name string, ending lock.Ending) {
	l.token++
	l.add(events.Event{
		Kind: events.Released, Key: key, Token: l.token, Holder: client(name),
		Details: &events.Details{Outcome: ending.String()}, Unusual: !ending.Success(),
	})
}

// copyAll copies the changes after a cursor, and returns the next one.
func copyAll(from, to *Store, after Cursor) Cursor {
	for {
		p := from.Part(after)
		to.Merge(&p)
		if after = p.Next; !p.More {
			return after
		}
	}
}

func total(t Timeline) (sum Minute) {
	for i := range t.Minutes {
		sum.add(&t.Minutes[i])
	}
	return sum
}

// Two leaders count in the same minute, and the second has missed the last events of the first.
func TestCountsOfTwoLeadersAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := locks{Store: New(mib)}, locks{Store: New(mib), token: 1000}
		run := func(l *locks, n int) {
			for i := range n {
				ending := lock.Succeeded
				if i%20 == 0 {
					ending = lock.Failed
				}
				l.report("k", fmt.Sprintf("web report[%d]", i), ending)
				l.report("other", "cron", lock.Succeeded)
			}
		}
		run(&first, 60)
		copied := copyAll(first.Store, second.Store, Cursor{})
		run(&first, 40)
		run(&second, 100)
		copyAll(first.Store, second.Store, copied)
		copyAll(second.Store, first.Store, Cursor{})

		web := func(h lock.Holder) bool { return h.Is("web report") }
		for _, s := range []*Store{first.Store, second.Store} {
			for _, q := range []Query{{Key: "k"}, {Client: web, Program: web}} {
				if got := total(s.Timeline(q)); got.Granted != 200 || got.Succeeded != 190 || got.Failed != 10 {
					t.Errorf("%+v: got %+v", q, got)
				}
			}
			if got := total(s.Timeline(Query{})); got.Released != 400 || len(s.Keys()) != 2 {
				t.Errorf("got %+v, and the keys %v", got, s.Keys())
			}
		}
	})
}

func TestLongGrantIsCountedOnTheFollowerToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, follower := locks{Store: New(mib)}, New(mib)
		token := leader.grant("k", "web", 0)
		time.Sleep(10 * time.Minute)
		leader.timeout("k", "cron", time.Second)
		copied := copyAll(leader.Store, follower, Cursor{})
		leader.end(events.Released, "k", "web", token, 10*time.Minute)
		copyAll(leader.Store, follower, copied)
		for _, key := range []string{"k", ""} {
			if got := total(follower.Timeline(Query{Key: key})); got.Granted != 1 {
				t.Errorf("key %q: got %+v", key, got)
			}
		}
	})
}

func TestCountsSayWhatTheyCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := locks{Store: New(mib)}, ago(0)
		counted := func(key string) units.Micros { return l.Timeline(Query{Key: key}).Counted }
		l.run("rare", "web")
		for range 2 * keyMinutes {
			l.run("hot", "web")
			time.Sleep(time.Minute)
		}
		if counted("rare") != began || counted("hot") != ago((keyMinutes-1)*time.Minute) {
			t.Errorf("counted since %d and %d", counted("rare")-began, counted("hot")-began)
		}
		l.Merge(&Part{Began: began, Minutes: []Minute{{Minute: minuteOf(ago(5 * time.Minute)), Released: 1}}})
		if counted("rare") != ago(4*time.Minute) || total(l.Timeline(Query{})).Released != 2*keyMinutes+1 {
			t.Error("an earlier release's copy of a minute counts twice, or as if it had outcomes")
		}
		l.Add(nil, 1)
		if counted("rare") != ago(-time.Minute) {
			t.Error("missed events count as counted")
		}
	})
}

// The lengths of the grants are too long by up to 2 ms, as the lock table's clock makes them.
func TestGrantIsNeverListedBeforeItsSlotWasFree(t *testing.T) {
	for _, slots := range []uint32{0, 3} {
		synctest.Test(t, func(t *testing.T) {
			l, random, most := locks{Store: New(mib)}, rand.New(rand.NewPCG(1, 2)), int(max(1, slots))
			for token := range uint64(holdersMax) {
				time.Sleep(time.Millisecond)
				held := time.Duration(most)*time.Millisecond + time.Duration(random.IntN(2000))*time.Microsecond
				l.add(events.Event{Kind: events.Released, Key: "k", Token: token + 1, Held: held, Details: &events.Details{Slots: slots}})
			}
			list := l.Timeline(Query{Key: "k", Limit: 100}).Events
			holders, peak := 0, 0
			for _, e := range list { // the newest first
				if e.Kind == events.Released {
					holders++
				} else {
					holders--
				}
				peak = max(peak, holders)
			}
			if peak != most || len(list) != 2*holdersMax {
				t.Errorf("%d slots: %d events show %d holders at once", most, len(list), peak)
			}
		})
	}
}

func BenchmarkAdd(b *testing.B) {
	s, batch := New(64*mib), make([]events.Event, 1000)
	for i := range batch {
		holder := client(fmt.Sprintf("web-%d api[7]", i%32))
		batch[i] = events.Event{At: time.Now(), Kind: events.Released, Key: fmt.Sprint("k", i%32), Holder: holder}
	}
	var token uint64
	for b.Loop() {
		for i := range batch {
			token++
			batch[i].Token = token
		}
		s.Add(batch, 0)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(token), "ns/event")
}

// BenchmarkAddWithNewKeys measures the cost of a hold in an application that has a key for each order.
func BenchmarkAddWithNewKeys(b *testing.B) {
	s, batch := New(64*mib), make([]events.Event, 1000)
	for i := range batch {
		batch[i] = events.Event{At: time.Now(), Kind: events.Released, Holder: client(fmt.Sprintf("web-%d api[7]", i%32))}
	}
	var token uint64
	for b.Loop() {
		for i := range batch {
			token++
			batch[i].Token, batch[i].Key = token, fmt.Sprint("order:", token)
		}
		s.Add(batch, 0)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(token), "ns/event")
}
