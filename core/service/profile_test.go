package service

import (
	"fmt"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// checkProfile checks the invariant of the profiler.
func (s *Service) checkProfile() (err error) {
	ledger := s.profile.ledger
	if ledger == nil {
		return nil
	}
	waiting := map[string]int{}
	for w := range s.usage.arrivals.all() {
		waiting[w.key]++
		if a := w.profiled.Account(); a == nil || a != ledger.Find(w.key) {
			return fmt.Errorf("owner %d waits for %q, but not in its account", w.owner, w.key)
		}
	}
	slow, _ := s.table.proposer.(*slowProposer)
	isSettled := s.flight.idle() && !s.flight.lost && s.backlog.empty() // a queued release has left its account already
	tableIsKnown := isSettled && (slow == nil || !slow.tampered)
	ledger.Each(func(key string, a *contention.Account) {
		holders, waiters := a.Use()
		inTable := holders
		if tableIsKnown {
			s.table.read(func(m *lock.Machine) { _, inTable = m.Version(key) })
		}
		if holders != inTable || waiters != waiting[key] || !s.role.serves() {
			err = fmt.Errorf("the account of %q has %d holders and %d waiters, want %d and %d",
				key, holders, waiters, inTable, waiting[key])
		}
	})
	return err
}

// named opens a session for a program.
func (w *world) named(name string) *client {
	c := w.open()
	w.s.Identify(c.session, name)
	return c
}

// wantCharges collects the charges, and compares them with rows such as "holder a>b k": "2s, 1 waits".
func (w *world) wantCharges(want map[string]string) (returns []contention.Return) {
	w.t.Helper()
	sums := map[string]*contention.Counts{}
	w.s.CollectContention(func(b *contention.Batch, _ time.Duration) {
		returns = append(returns, b.Returns...)
		for _, r := range b.Rows {
			name := fmt.Sprintf("%v %s>%s %s", r.Cause, r.Holder, r.Waiter, r.Pattern)
			if r.Standby {
				name += " standby"
			}
			if sums[name] == nil {
				sums[name] = new(contention.Counts)
			}
			sums[name].Add(r.Counts)
		}
	})
	got := map[string]string{}
	for name, c := range sums {
		got[name] = fmt.Sprint(time.Duration(c.Wait+c.Hold) * time.Microsecond)
		for _, n := range []struct {
			count int64
			unit  string
		}{{c.Waits, "waits"}, {c.Timeouts, "timeouts"}, {c.Holds, "holds"}} {
			if n.count > 0 {
				got[name] += fmt.Sprintf(", %d %s", n.count, n.unit)
			}
		}
	}
	if !maps.Equal(got, want) {
		w.t.Fatalf("at %v: charges:\n got %q\nwant %q", w.s.clock.read(), got, want)
	}
	return returns
}

func TestEachMomentOfAWaitIsChargedToTheHolderOfThatMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a, b, c, d := w.named("a[1]"), w.named("b[2]"), w.named("c"), w.named("d")
		a.acquire(1, "order-7", 0, time.Minute)
		w.sleep(time.Second)
		b.acquire(2, "order-7", time.Minute, 4*time.Second)
		c.acquire(3, "order-7", time.Minute, time.Minute)
		d.acquire(4, "order-7", 3*time.Second, time.Minute)
		d.acquire(5, "order-7", 0, time.Minute) // a failed try doesn't wait
		w.sleep(2 * time.Second)
		w.wantCharges(map[string]string{"holder a>b order-*": "2s", "holder a>c order-*": "2s", "holder a>d order-*": "2s"})

		w.sleep(time.Microsecond)
		a.release("order-7", 1)
		w.sleep(10 * time.Second) // the lease of b expires
		c.release("order-7", 3)
		w.wantCharges(map[string]string{
			"holder a>b order-*": "1µs, 1 waits", "holder a>c order-*": "1µs", "holder a>d order-*": "1µs",
			"holder b>c order-*": "4s, 1 waits", "holder b>d order-*": "999.999ms, 1 waits, 1 timeouts",
			"holder a> order-*": "3.000001s, 1 holds", "holder b> order-*": "4s, 1 holds",
		})
	})
}

func TestSharedHoldersSplitTheWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a, b, writer := w.named("a"), w.named("b"), w.named("writer")
		a.send(1, "k", slots(5, 0))
		a.send(2, "k", slots(5, 0))
		b.send(3, "k", slots(5, 0))
		writer.acquire(4, "k", time.Minute, time.Second)
		w.sleep(3 * time.Second)
		a.release("k", 1)
		w.sleep(2 * time.Second)
		b.release("k", 3)
		w.sleep(time.Second)
		w.wantCharges(map[string]string{
			"holder a>writer k": "4s", "holder b>writer k": "2s", "holder a> k": "3s, 1 holds", "holder b> k": "5s, 1 holds",
		})
	})
}

func TestCooldownsAndPausesAreCausesOfTheirOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a, b := w.named("a"), w.named("b")
		a.claim(1, 1, wire.Fields{Options: wire.Options{Job: true}})
		b.claim(2, 1, waitADay)
		w.sleep(time.Second)
		a.cool(1, 5*time.Second)
		w.sleep(2 * time.Second)
		w.s.Pause("k", 2*time.Second, "ada", "a test", func(err error) {
			if err != nil {
				t.Error(err)
			}
		})
		w.sleep(4 * time.Second)
		w.wantCharges(map[string]string{
			"holder a>b k": "1s", "holder a> k": "1s, 1 holds", "cooldown >b k": "3s, 1 waits", "pause >b k": "2s",
		})
	})
}

func TestTheCommitOfAGrantIsAHandOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.sleep(time.Second)
		w.named("a").acquire(1, "k", time.Minute, time.Minute)
		w.named("b").acquire(2, "k", time.Minute, time.Minute)
		w.sleep(3 * time.Millisecond)
		w.commit()
		w.sleep(time.Second)
		w.wantCharges(map[string]string{"handover >b k": "3ms", "holder a>b k": "1s"})
	})
}

func TestWhoIsTheStandbyOfAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		forever := wire.Fields{Wait: wire.MaxLongWait}
		withNote := wire.Fields{Wait: wire.MaxLongWait, Options: wire.Options{Note: "web-4:80"}}
		leader := w.named("web-1 cron[1]")
		leader.send(1, "k", wire.Fields{Lease: 4 * time.Minute})
		w.named("web-2 cron[2]").send(2, "k", forever)
		w.named("web-3 cron[3]").send(3, "k", waitADay)
		w.named("web-2 report").send(4, "k", forever)
		w.named("noted").send(5, "k", withNote)
		w.sleep(2 * time.Minute)
		leader.renew("k", 1, 4*time.Minute)
		w.sleep(3*time.Minute + 5*time.Second)
		w.wantCharges(map[string]string{
			"holder web-1 cron>web-2 cron k": "5m5s",
			"holder web-1 cron>web-3 cron k": "5m5s", "holder web-1 cron>web-2 report k": "5m5s",
			"holder web-1 cron>noted k standby": "5m5s",
		})
	})
}

func TestAClaimReturnsOnceToANewLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.named("a").acquire(1, "k", 0, time.Minute)
		w.commitAll()
		w.named("b").claim(2, 1, waitADay)
		w.sleep(500 * time.Millisecond)
		w.changeState(false, func() { w.s.Follow("") })
		w.sleep(2 * time.Second)
		w.s.Lead("self")
		w.sleep(100 * time.Millisecond)
		w.named("b").claim(2, 2, wire.Fields{Wait: time.Hour, Waited: 2600 * time.Millisecond})
		w.sleep(200 * time.Millisecond)
		w.named("b").claim(2, 3, wire.Fields{Wait: time.Hour, Waited: 2800 * time.Millisecond})
		w.sleep(100 * time.Millisecond)

		returns := w.wantCharges(map[string]string{"holder a>b k": "800ms"})
		want := contention.Return{Labels: contention.Labels{Pattern: "k", Holder: "a", Waiter: "b"}, At: 2600 * time.Millisecond}
		if len(returns) != 1 || returns[0] != want {
			t.Errorf("got the returns %+v, want %+v", returns, want)
		}
	})
}

func TestAViewedKeyIsMeasuredWithoutWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "k", 0, time.Minute)
		w.s.MeasureKey("k")
		w.sleep(time.Second)
		c.release("k", 1)
		w.sleep(6 * time.Second)
		c.acquire(1, "k", 0, time.Minute)
		w.sleep(time.Second)
		w.s.CollectContention(func(b *contention.Batch, _ time.Duration) {
			k := b.Keys[0]
			if len(b.Rows) > 0 || k.Measured != 8e6 || k.Busy != 2e6 || k.Grants != 1 || k.Holds.Count != 1 || k.Waits.Count != 0 {
				t.Errorf("got %+v and %+v", k, b.Rows)
			}
		})
	})
}

func TestAKeyIsInUseUntilItsReleaseIsCommitted(t *testing.T) {
	for name, test := range map[string]struct {
		land func(w *world)
		busy time.Duration
	}{
		"committed":        {func(w *world) { w.commit() }, 3 * time.Second},
		"lost and applied": {func(w *world) { w.lose(true) }, 3 * time.Second},
		"lost":             {func(w *world) { w.lose(false) }, 7 * time.Second},
		"refused":          {func(w *world) { w.refuse() }, 7 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			c := w.open()
			c.acquire(1, "k", 0, time.Minute)
			w.commitAll()
			w.s.MeasureKey("k")
			w.sleep(time.Second)
			c.release("k", 1)
			w.open().acquire(2, "k", time.Second, time.Minute)
			w.sleep(2 * time.Second)
			test.land(w)
			w.commitAll()
			w.sleep(4 * time.Second)
			var busy, held int64
			w.s.CollectContention(func(b *contention.Batch, _ time.Duration) { busy, held = b.Keys[0].Busy, b.Keys[0].Held })
			if busy != test.busy.Microseconds() || held != busy {
				t.Errorf("%s: the key was busy for %d µs and held for %d, want %v", name, busy, held, test.busy)
			}
		})
	}
}

func TestTheProfileAllocatesNothingForAPair(t *testing.T) {
	allocations := func(profile bool, pair func(*profileBench)) float64 {
		p := &profileBench{Service: newService(local.New(1), Config{Limits: DefaultLimits(), Profile: profile})}
		p.sessions = []*Session{p.Open(&p.sink, holder)}
		p.inTurn(0, "hot")
		return testing.AllocsPerRun(1000, func() { pair(p) })
	}
	for _, key := range []string{"hot", "cold"} {
		uncontended := func(p *profileBench) {
			p.acquire(0, key)
			p.releaseLast(key)
		}
		for _, pair := range []func(*profileBench){uncontended, func(p *profileBench) { p.inTurn(0, key) }} {
			if with, without := allocations(true, pair), allocations(false, pair); with != without {
				t.Errorf("%s: got %v allocations with the profile, and %v without", key, with, without)
			}
		}
	}
}
