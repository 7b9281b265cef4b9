package service

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

type skewedClock time.Duration

func (c skewedClock) Now() time.Time { return time.Now().Add(time.Duration(c)) }

// setWall makes the wall clock wrong by skew from now on.
func (w *world) setWall(skew time.Duration) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.s.clock.wallClock = skewedClock(skew)
}

// laggingProposer is a table whose time is behind that of the service.
type laggingProposer struct {
	*slowProposer
	lag time.Duration
}

func (p laggingProposer) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	return p.slowProposer.Propose(&lock.Entry{Elapsed: e.Elapsed - p.lag, Commands: e.Commands})
}

func (p laggingProposer) Current(key string, at time.Duration) (lock.Grant, bool) {
	g, held := p.slowProposer.Current(key, at-p.lag)
	g.Deadline += p.lag
	return g, held
}

func (p laggingProposer) NextDeadline() (time.Duration, bool) {
	at, ok := p.slowProposer.NextDeadline()
	return at + p.lag, ok
}

// outage stops the service for d. The replicated time misses that.
func (w *world) outage(d time.Duration) {
	w.changeState(true, func() { w.s.Follow("") })
	w.sleep(d)
	w.s.mu.Lock()
	w.s.table.proposer = laggingProposer{w.slow, d}
	w.s.mu.Unlock()
	w.s.Lead("self")
}

// wantFreeAt checks that tries of key k time out until the given time, and that one succeeds then.
func (w *world) wantFreeAt(at time.Duration) {
	w.t.Helper()
	try := func() Outcome {
		c := w.open()
		c.take()
		c.acquire(7, "k", 0, time.Second)
		w.commitAll()
		return c.take()[0].Outcome
	}
	w.sleepUntil(at - time.Millisecond)
	w.commitAll()
	if got := try(); got != TimedOut {
		w.t.Fatalf("just before %v: got %s, want T", at, letter[got])
	}
	w.sleepUntil(at)
	w.commitAll()
	if got := try(); got != Granted {
		w.t.Fatalf("at %v: got %s, want A", at, letter[got])
	}
}

// coolForAnHour has the ways to make key k unavailable for an hour.
var coolForAnHour = map[string]func(*client){
	"cooldown":         func(c *client) { c.claim(1, 1, tryOnce); c.w.commitAll(); c.cool(1, time.Hour) },
	"released minimum": func(c *client) { c.claim(1, 1, atLeast1h); c.w.commitAll(); c.cool(1, time.Second) },
	"expired minimum":  func(c *client) { c.claim(1, 1, atLeast1h) },
}

func TestStepOfTheWallClockDoesNotChangeACooldown(t *testing.T) {
	const day = 24 * time.Hour
	for name, begin := range coolForAnHour {
		for _, skew := range []struct{ before, after time.Duration }{{0, day}, {0, -day}, {-day, 0}, {day, 0}, {-day, day}, {0, time.Second}} {
			t.Run(fmt.Sprint(name, skew), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newLeader(t, DefaultLimits(), nil)
					w.setWall(skew.before)
					begin(w.open())
					w.commitAll()
					w.setWall(skew.after)
					for range 20 {
						w.sleep(time.Second)
						w.commitAll()
					}
					if left := w.s.Key("k").Cooldown; left != time.Hour-20*time.Second {
						t.Errorf("after 20 s, %v are left", left)
					}
					w.wantFreeAt(time.Hour)
				})
			})
		}
	}
}

// The command that ends one overdue cooldown ends all that are due by its time. So that time must be the steady one.
func TestOverdueCooldownEndsNoOtherAfterAStepOfTheWallClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCluster(t, DefaultLimits(), nil)
		w.slow.grantElsewhere("inherited", time.Second)
		now := time.Duration(time.Now().UnixNano())
		cool := lock.Command{Kind: lock.KindCool, Key: "inherited", Token: 1, Cooldown: 10 * time.Minute, Wall: now}
		w.slow.Proposer.Propose(&lock.Entry{Commands: []lock.Command{cool}})
		w.outage(time.Minute) // so the wall clock ends that cooldown

		c := w.open()
		c.claim(1, 1, tryOnce)
		w.commitAll()
		c.cool(2, time.Hour)
		w.commitAll()
		w.setWall(2 * time.Hour)

		w.sleepUntil(10*time.Minute + time.Second)
		w.commitAll()
		w.wantFreeAt(time.Minute + time.Hour)
	})
}

func TestServerInMemoryIgnoresAStepOfTheWallClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c, next := w.open(), w.open()
		c.claim(1, 1, tryOnce)
		c.cool(1, time.Hour)
		w.setWall(2 * time.Hour)
		next.acquire(7, "k", 2*time.Hour, time.Second)
		w.sleep(2 * time.Hour)
		next.want("1h0m0s A k owner=7 token=2")
	})
}

func TestLeaderKeepsItsMeasureThroughAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		coolForAnHour["cooldown"](w.open())
		w.commitAll()
		w.setWall(24 * time.Hour)
		w.outage(10 * time.Minute)
		w.wantFreeAt(time.Hour + wallSlack)
	})
}

func TestInheritedCooldownEndsByTheWallClockAtTheElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCluster(t, DefaultLimits(), nil)
		w.slow.grantElsewhere("k", time.Second)
		cool := lock.Command{Kind: lock.KindCool, Key: "k", Token: 1, Cooldown: time.Hour, Wall: time.Duration(time.Now().UnixNano())}
		w.slow.Proposer.Propose(&lock.Entry{Commands: []lock.Command{cool}})
		w.outage(20 * time.Minute)
		w.setWall(24 * time.Hour)
		w.wantFreeAt(time.Hour + wallSlack)
	})
}

// A machine that boots with a wrong clock must not prolong its cooldowns in all later outages.
func TestCorrectedWallClockCountsOnceOlderCooldownsHaveEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		c := w.open()
		w.setWall(-24 * time.Hour)
		coolForAnHour["cooldown"](c)
		w.commitAll()
		w.setWall(0)
		w.wantFreeAt(time.Hour)
		c.cool(2, time.Hour)
		w.commitAll()
		w.outage(10 * time.Minute)
		w.wantFreeAt(2*time.Hour + wallSlack)
	})
}
