package service

import (
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// claim sends an attempt for key k with a lease of 10 s. The owner is 10*claim + attempt.
func (c *client) claim(claim, attempt uint64, x wire.Fields) {
	x.Claim, x.Attempt = wire.Claim{byte(claim)}, attempt
	go func() { // it blocks while an earlier attempt is in flight
		c.w.s.Acquire(c.session, Acquire{Key: "k", Owner: 10*claim + attempt, Wait: x.Wait, Lease: 10 * time.Second, Ext: &x})
		c.Flush()
	}()
	synctest.Wait()
}

func (c *client) cancelClaim(claim uint64) {
	c.w.s.CancelClaim(c.session, 0, "k", wire.Claim{byte(claim)})
	c.Flush()
	synctest.Wait()
}

func (c *client) cool(token uint64, cooldown time.Duration) {
	c.w.s.ReleaseWith(c.session, 0, "k", token, &wire.Fields{Cooldown: cooldown})
	c.Flush()
	synctest.Wait()
}

var (
	tryOnce   = wire.Fields{}
	waitADay  = wire.Fields{Wait: 24 * time.Hour}
	atLeast1h = wire.Fields{Minimum: time.Hour}
)

func TestResentClaimGetsItsGrantPastAllWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := DefaultLimits()
		limits.WaitersPerKey = 1
		w := newWorld(t, limits, nil)
		first, again, other := w.open(), w.open(), w.open()
		first.claim(1, 1, tryOnce)
		other.acquire(7, "k", time.Minute, time.Second)
		w.sleep(4 * time.Second)
		again.claim(1, 3, tryOnce)
		again.want("4s A k owner=13 token=1")
		w.s.AbandonAttempt("k", 1, 1) // the first connection has closed
		first.claim(1, 2, waitADay)
		first.want("0s A k owner=11 token=1", "4s F k owner=12")
		w.sleep(time.Minute)
		other.want("14s A k owner=7 token=2")
	})
}

// A T would make a job skip its run because of its own grant.
func TestResentClaimWaitsForTheOutcomeOfAnEarlierAttempt(t *testing.T) {
	for _, lost := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			w.open().claim(1, 1, tryOnce)
			again := w.open()
			again.claim(1, 2, tryOnce)
			if again.want(); lost {
				w.lose(true)
			}
			w.commitAll()
			again.want("0s A k owner=12 token=1")
		})
	}
}

func TestResentClaimDoesNotWaitBehindItsOwnMinimum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.open().claim(1, 1, atLeast1h)
		w.commit()
		w.open().claim(2, 1, waitADay)
		w.sleep(10 * time.Second) // the entry that ends the lease is in flight
		again := w.open()
		again.claim(1, 2, tryOnce)
		w.commitAll()
		again.want("10s A k owner=12 token=2")
	})
}

// Behind that waiter, the holder would wait for its own lease to expire.
func TestResentClaimStaysAheadOfAnOlderWaiterThatReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.open().claim(1, 1, tryOnce)
		w.commitAll()
		waiter := w.open()
		waiter.claim(2, 1, waitADay)
		stamp := waiter.take()[0].Ext.Stamp

		w.open().acquire(7, "other", 0, time.Minute) // the next attempts wait for this entry
		again := w.open()
		again.claim(1, 2, tryOnce)
		w.open().claim(2, 2, wire.Fields{Wait: time.Hour, Stamp: stamp})
		w.commitAll()
		again.want("0s A k owner=12 token=1")
	})
}

func TestWaitersKeepTheirOrderThroughAFailOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(0, "k", 0, time.Minute)
		w.commitAll()
		c.take()
		var stamps [4]wire.Stamp
		for claim := uint64(1); claim <= 3; claim++ {
			c.claim(claim, 1, waitADay)
			stamps[claim] = c.take()[0].Ext.Stamp
		}
		w.s.Follow("")
		w.s.claims.lastStamp = 0 // as on another node
		w.s.Lead("self")
		c.release("k", 1)
		w.commitAll()
		c.claim(4, 1, waitADay)
		for _, claim := range []uint64{3, 2} { // the first stays away
			c.claim(claim, 2, wire.Fields{Wait: time.Hour, Stamp: stamps[claim], Waited: time.Minute})
			w.commitAll()
			w.check()
		}
		if got := w.s.Stats().OldestWait; got != time.Minute {
			t.Errorf("oldest wait: got %v, want the time since the first attempt", got)
		}
		c.take()
		w.sleep(Regroup)
		for token := uint64(2); token <= 3; token++ {
			w.commitAll()
			c.release("k", token)
		}
		w.commitAll()
		c.want("50ms A k owner=22 token=2", "50ms R k token=2", "50ms A k owner=32 token=3", "50ms R k token=3", "50ms A k owner=41 token=4")
	})
}

func TestCancelEndsTheWaiterTheGrantAndLateAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c, other := w.open(), w.open()
		c.claim(1, 1, atLeast1h)
		c.claim(2, 1, waitADay)
		c.claim(3, 1, waitADay)
		c.take()
		other.cancelClaim(2)
		other.cancelClaim(1)
		c.claim(1, 2, waitADay)
		other.want("0s N k token=0", "0s R k token=1")
		c.want("0s T k owner=21", "0s A k owner=31 token=2", "0s F k owner=12")
	})
}

func TestKeyIsUnavailableForExactlyItsCooldown(t *testing.T) {
	force := func(c *client) { c.w.s.ForceRelease("k", 1, func(bool, error) {}) }
	for name, test := range map[string]struct {
		acquire wire.Fields
		end     func(*client)
		free    time.Duration
	}{
		"shorter than the lease":   {tryOnce, func(c *client) { c.cool(1, time.Millisecond) }, time.Millisecond},
		"repeated":                 {tryOnce, func(c *client) { c.cool(1, time.Hour); c.w.sleep(time.Minute); c.cool(1, time.Hour) }, time.Hour},
		"old requests do nothing":  {tryOnce, func(c *client) { c.cool(1, time.Minute); c.renew("k", 1, time.Hour); c.release("k", 1) }, time.Minute},
		"ended by an operator":     {tryOnce, func(c *client) { c.cool(1, time.Hour); force(c) }, 0},
		"minimum, holder crashes":  {atLeast1h, func(*client) {}, time.Hour},
		"minimum, released":        {atLeast1h, func(c *client) { c.cool(1, time.Second); c.cancelClaim(1) }, time.Hour},
		"minimum, undelivered":     {atLeast1h, func(c *client) { c.w.s.AbandonAttempt("k", 1, 1) }, 0},
		"minimum, forced":          {atLeast1h, force, 0},
		"minimum, cancelled later": {atLeast1h, func(c *client) { c.w.sleep(time.Minute); c.cancelClaim(1) }, time.Minute},
		"minimum, resent later":    {atLeast1h, func(c *client) { c.w.sleep(time.Minute); c.claim(1, 2, tryOnce) }, 70 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, DefaultLimits(), nil)
			c, next := w.open(), w.open()
			c.claim(1, 1, test.acquire)
			next.acquire(7, "k", 2*time.Hour, time.Second)
			test.end(c)
			w.sleep(2 * time.Hour)
			if got := next.take(); len(got) != 1 || got[0].Outcome != Granted || got[0].at != test.free {
				t.Errorf("%s: got %v, want a grant after %v", name, got, test.free)
			}
		})
	}
}

func TestOutageDoesNotProlongACooldown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		c := w.open()
		c.claim(1, 1, tryOnce)
		c.cool(1, time.Hour)
		w.commitAll()
		w.sleep(time.Minute)
		if k, st := w.s.Key("k"), w.s.Stats(); k != (Key{Key: "k", Token: 1, Cooldown: 59 * time.Minute}) ||
			st.Held != 0 || st.Cooling != 1 || st.Gates[GateKeys].Use != 1 || w.inFlight() != nil {
			t.Errorf("want an active key without a holder, and no commits: %+v, %+v", k, st)
		}
		w.slow.Proposer.Propose(&lock.Entry{First: 1}) // the replicated time stands still from now on
		w.s.Follow("")
		w.sleep(time.Hour)
		w.s.Lead("self")
		c.take()
		c.acquire(7, "k", 0, time.Hour*2)
		w.commitAll()
		c.want("1h1m0s A k owner=7 token=2")
	})
}

// A job would take a T for the run of another machine, and skip its own.
func TestRestoredLockIsBusyDuringTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.open().claim(1, 1, tryOnce)
		w.s.ProposeCommand(lock.Command{Kind: lock.KindRecover, Recovery: &lock.Recovery{Grace: time.Minute}}, func(lock.Result, error) {})
		c := w.open()
		c.claim(1, 2, tryOnce)
		c.claim(2, 1, waitADay)
		c.acquire(7, "k", 0, time.Second)
		c.want("0s B k owner=12", "0s B k owner=21", "0s B k owner=7")
	})
}

// Whatever happens to earlier attempts, the grant of the latest one stays current for its lease.
func TestAcceptedClaimKeepsItsGrant(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			w := newLeader(t, DefaultLimits(), nil)
			type claim struct {
				attempt, token uint64
				sent           time.Duration
				stamp          wire.Stamp
				done           bool
			}
			var claims [6]claim
			var sessions []*client
			var ignored []Answer
			defer w.s.Retire() // ends the calls that still block
			pick := func(t *rapid.T) (uint64, *claim) {
				n := rapid.Uint64Range(1, 5).Draw(t, "claim")
				return n, &claims[n]
			}
			inFlight := func(do func()) func(*rapid.T) {
				return func(*rapid.T) {
					if w.inFlight() != nil {
						do()
					}
				}
			}
			send := func(t *rapid.T) {
				if n, c := pick(t); !c.done && c.token == 0 && c.attempt < 9 {
					c.attempt, c.sent = c.attempt+1, w.s.Now()
					sessions = append(sessions, w.open())
					times := rapid.SampledFrom([]time.Duration{0, time.Second, time.Minute})
					sessions[len(sessions)-1].claim(n, c.attempt, wire.Fields{Wait: times.Draw(t, "wait"), Minimum: times.Draw(t, "minimum"), Stamp: c.stamp})
				}
			}
			t.Repeat(map[string]func(*rapid.T){
				"send": send, "send too": send,
				"end": func(t *rapid.T) {
					n, c := pick(t)
					if c.done = c.attempt > 0; c.token != 0 {
						w.open().cool(c.token, time.Duration(n%2)*time.Second)
					} else if c.done {
						w.open().cancelClaim(n)
					}
				},
				"leave": func(t *rapid.T) {
					if len(sessions) > 0 {
						sessions[rapid.IntRange(0, len(sessions)-1).Draw(t, "session")].leave()
					}
				},
				"abandon": func(*rapid.T) {
					for _, a := range ignored {
						w.s.AbandonAttempt(a.Key, a.Token, a.Attempt)
					}
				},
				"commit": inFlight(func() { w.commit() }), "commit all": inFlight(w.commitAll), "refuse": inFlight(w.refuse),
				"lose": func(t *rapid.T) { inFlight(func() { w.lose(rapid.Bool().Draw(t, "applied")) })(t) },
				"fail over": func(t *rapid.T) {
					w.changeState(rapid.Bool().Draw(t, "applied"), func() { w.s.Elected(); w.s.Lead("self") })
				},
				"sleep": func(t *rapid.T) { w.sleep(time.Duration(rapid.IntRange(1, 11).Draw(t, "seconds")) * time.Second) },
				"": func(t *rapid.T) {
					synctest.Wait()
					current, _ := w.slow.Current("k", w.s.Now())
					for _, m := range w.messages {
						c := &claims[m.Owner/10]
						switch latest := !c.done && m.Owner%10 == c.attempt; {
						case m.Outcome == Queued:
							c.stamp = m.Ext.Stamp
						case m.Outcome == Granted && latest && rapid.Bool().Draw(t, "arrives"):
							c.token = m.Token
						case m.Outcome == Granted:
							ignored = append(ignored, m.Answer)
						case m.Outcome == TimedOut && latest && current.Claim == lock.NewClaim("k", wire.Claim{byte(m.Owner / 10)}):
							t.Fatalf("%v, but the claim has the key", m)
						}
					}
					w.messages = nil
					w.check()
					for n, c := range claims {
						if c.token != 0 && !c.done && w.s.Now() < c.sent+10*time.Second && (current.Token != c.token || current.Cooling) {
							t.Fatalf("claim %d has accepted token %d, but the key has %+v", n, c.token, current)
						}
					}
				},
			})
		})
	})
}

// A T would make a job skip its run, although nobody holds the key.
func TestAShortWaitForAFreeKeyDoesNotTimeOut(t *testing.T) {
	short := wire.Fields{Wait: time.Millisecond}
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.s.Follow("")
		w.s.Lead("self")
		c := w.open()
		c.claim(1, 1, short)
		c.take()
		w.commitAll()
		w.sleep(Regroup)
		w.commitAll()
		c.want("50ms A k owner=11 token=1")
	})
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.open().acquire(0, "in flight", 0, time.Minute)
		c := w.open()
		c.claim(1, 1, short)
		w.sleep(5 * time.Millisecond)
		w.commitAll()
		c.want("5ms A k owner=11 token=2")
	})
}

func TestStepDownAnswersAClaimThatWaitsForOthersToReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.s.Follow("")
		w.s.Lead("self")
		c := w.open()
		c.claim(1, 1, waitADay)
		w.s.Follow("")
		c.want("0s L self", "0s B k owner=11")
	})
}

// Its client may have accepted the first answer, and a proxy may have sent the duplicate.
func TestAnUndeliveredDuplicateDoesNotFreeAStatelessGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		send := func() *client {
			c := w.open()
			w.s.Acquire(c.session, Acquire{Key: "k", Wait: time.Hour, Lease: time.Minute, Ext: &wire.Fields{Claim: wire.Claim{1}}, Stateless: true})
			c.Flush()
			synctest.Wait()
			return c
		}
		w.open().acquire(7, "k", 0, 3*time.Second)
		w.commit()
		first := send()
		w.sleep(5 * time.Second) // the lease starts with the proposal
		w.commitAll()
		if a := first.take()[1]; a.Token != 2 || a.Ext.Waited != 3*time.Second {
			t.Errorf("got %v after %v", a, a.Ext.Waited)
		}
		send().leave()
		w.commitAll()
		last := send()
		w.commitAll()
		last.want("5s A k owner=0 token=2")
		last.cancelClaim(1)
		w.commitAll()
		send().wantBrief("F0:superseded")
	})
}
