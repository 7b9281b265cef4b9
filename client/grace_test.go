package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

const shortWait = 500 * time.Millisecond

// wantEndWithinGrace checks that a call with shortWait ends on time, with an error of these kinds.
func (a *attempt) wantEndWithinGrace(began time.Time, kinds ...string) {
	a.l.Helper()
	a.wantError(kinds...)
	wantBetween(a.l, "the call", time.Since(began), shortWait, shortWait+waitGrace)
}

func TestASilentLeaderFailsNoShortWait(t *testing.T) {
	for _, warm := range []bool{true, false} {
		t.Run(fmt.Sprint("warm=", warm), func(t *testing.T) {
			inLab(t, func(l *lab) {
				c := l.realCluster()
				addrs := c.expose("")
				var b *Broker
				if warm {
					b = l.broker(addrs)
					l.sleep(time.Second)
				}
				c.leader.mute.Store(true)
				if !warm {
					b = l.broker(addrs)
				}
				h := l.holdKeys(b, HoldOptions{Wait: shortWait}, "j", "k")
				l.sleep(shortWait + 2*time.Second)
				c.elect(0)
				l.sleep(300 * time.Millisecond)
				h.succeed()
			})
		})
	}
}

func TestTheGraceIsNoFurtherWaitForAHeldKey(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.holdKeys(b, HoldOptions{}, "k").wantWorking(true)
		c.leader.mute.Store(true)
		began := time.Now()
		h := l.holdKeys(b, HoldOptions{Wait: shortWait}, "k")
		l.sleep(time.Second)
		c.elect(0)
		h.wantError("timeout", "held")
		wantBetween(l, "the call", time.Since(began), time.Second, 1200*time.Millisecond)
	})
}

func TestASilentClusterEndsAWaitOnTimeAndItsLateGrantIsFreed(t *testing.T) {
	for name, o := range map[string]HoldOptions{"plain": {}, "period that is over": {OncePer: time.Minute}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				l.sleep(time.Second)
				c.leader.mute.Store(true)
				if o.OncePer > 0 {
					o.ScheduledAt = time.Now().Add(-time.Minute)
				}
				o.Wait, o.Lease = shortWait, 250*time.Second
				began := time.Now()
				h := l.holdKeys(b, o, "k").join()
				wantBetween(l, "the call", time.Since(began), shortWait, shortWait+waitGrace)
				if !errors.Is(h.err, ErrTimeout) || errors.Is(h.err, ErrHeld) {
					l.Fatalf("got %v", h.err)
				}
				c.elect(0)
				l.wantFree(b, "k", true)
			})
		})
	}
}

func TestUnansweredReleasesOfEarlierKeysEndWithTheGrace(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		began := time.Now()
		h := l.holdKeys(b, HoldOptions{Wait: shortWait}, "j", "k")
		p.send(extended(grant(p.acquire("j"), 7), wire.Fields{}))
		h.wantEndWithinGrace(began, "timeout", "indeterminate")
	})
}

func TestAWaitThatIsTooShortForManyFreeKeysSaysSo(t *testing.T) {
	// Two keys leave no time for the third, or its grant comes too late.
	for delay, kinds := range map[time.Duration][]string{shortWait / 2: {"timeout"}, shortWait * 3 / 8: {"timeout", "indeterminate"}} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			began := time.Now()
			keys := []string{"a", "b", "c", "d"}
			h := l.holdKeys(b, HoldOptions{Wait: shortWait}, keys...)
			for i := 0; time.Since(began) < shortWait; i++ {
				asked := p.acquire(keys[i])
				l.sleep(delay)
				p.send(extended(grant(asked, uint64(7+i)), wire.Fields{}))
			}
			h.wantEndWithinGrace(began, kinds...)
			if !strings.Contains(h.err.Error(), "the wait was too short for 4 keys, and ended after 2 of them") {
				l.Fatalf("with %s for each key: got %v", delay, h.err)
			}
		})
	}
}

func TestAnUnansweredSearchForAParentEndsWithTheGrace(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended(func(c *Config) { c.Holding = "41" })
		began := time.Now()
		h := l.holdKeys(b, HoldOptions{Wait: shortWait}, "k")
		r := p.acquire("k")
		l.sleep(shortWait)
		p.send(extended(answer(wire.OpTimeout, r), wire.Fields{}))
		h.wantEndWithinGrace(began, "timeout", "held")
	})
}

func TestRunHasNoGrace(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.sleep(time.Second)
		c.leader.mute.Store(true)
		run := l.begin(func(ctx context.Context, a *attempt) {
			a.err = b.Hold(clienthook.WithStart(ctx, new(clienthook.Start)), []string{"k"}, HoldOptions{Wait: shortWait}, nil)
		})
		run.wantError("timeout", "indeterminate")
		run.wantTook(shortWait + serverTimeoutGrace + cancelTimeout)
	})
}

// Programs tell a timeout from a cancellation, and often give the context a little more time than the wait.
func TestTheGraceEndsBeforeTheDeadlineOfTheContext(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.sleep(time.Second)
		c.leader.mute.Store(true)
		for _, extra := range []time.Duration{400 * time.Millisecond, time.Second, 2 * time.Second} {
			ctx, cancel := context.WithTimeout(l.Context(), shortWait+extra)
			err := b.Hold(ctx, []string{"k"}, HoldOptions{Wait: shortWait}, nil)
			if !errors.Is(err, ErrTimeout) || ctx.Err() != nil {
				l.Errorf("with %s more than the wait: got %v, and the context has %v", extra, err, ctx.Err())
			}
			cancel()
		}
	})
}

func TestTheGraceEndsBeforeTheNextCallOfAJob(t *testing.T) {
	for name, o := range map[string]HoldOptions{"schedule": {Schedule: "* * * * *"}, "period": {OncePer: time.Minute}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				l.sleep(time.Second)
				c.leader.mute.Store(true)
				nextCall := time.Now().Truncate(time.Minute).Add(time.Minute)
				o.Wait, o.Location = time.Until(nextCall)-2*time.Second, time.UTC
				job, err := b.Job(l.Context(), "k", o, nil)
				if err != nil {
					l.Fatal(err)
				}
				job()
				wantBetween(l, "the time to the next call", time.Until(nextCall), jobMargin/2, jobMargin)
			})
		})
	}
}

func TestASilentSingleServerGetsNoGrace(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, _ := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Wait: shortWait}, "k")
		h.wantError("timeout", "indeterminate")
		h.wantTook(shortWait + serverTimeoutGrace + cancelTimeout)
	})
}

// The host of the leader is down, so a new client gets no connection to it at all.
func TestAnUnreachableLeaderFailsNoShortWait(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		addrs := c.expose("")
		l.nodes[c.leader.addr].set(func(n *fakeNode) { n.hang = true })
		h := l.holdKeys(l.broker(addrs), HoldOptions{Wait: shortWait}, "k")
		l.sleep(shortWait + 2*time.Second)
		c.elect(0)
		l.sleep(300 * time.Millisecond)
		h.succeed()
	})
}

func TestWorkDoesNotStartInTheGraceAfterItsPeriod(t *testing.T) {
	for name, o := range map[string]HoldOptions{"schedule": {Schedule: "* * * * *"}, "period": {OncePer: time.Minute}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				end := time.Now().Truncate(time.Minute).Add(time.Minute)
				l.sleep(time.Until(end) - 8*time.Second) // a later call would be early for the next tick
				c.leader.mute.Store(true)
				o.Wait, o.Location = 7*time.Second, time.UTC
				h := l.holdKeys(b, o, "k")
				l.sleep(o.Wait + 1500*time.Millisecond)
				c.elect(0)
				l.sleep(waitGrace)
				h.wantWorking(false)
				if !errors.Is(h.join().err, ErrPeriodOver) {
					l.Fatalf("got %v", h.err)
				}
			})
		})
	}
}
