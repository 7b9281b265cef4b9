package client

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// operate runs an operator's action on the leader, which must succeed.
func (c *cluster) operate(action func(done func(error))) {
	c.l.Helper()
	done := make(chan error, 1)
	action(func(err error) { done <- err })
	if err := <-done; err != nil {
		c.l.Fatal(err)
	}
	synctest.Wait()
}

// stop asks the holder of key to stop.
func (c *cluster) stop(key string) {
	c.l.Helper()
	s := c.leader.service
	c.operate(func(done func(error)) { s.Stop(key, s.Key(key).Token, "alice", "it hangs", 0, done) })
}

// wantStopped checks that the context of the work ends within a time, because of cluster.stop.
func (h *holdCall) wantStopped(key string, within time.Duration) {
	h.l.Helper()
	sleep(h.ctx, within)
	synctest.Wait()
	if got, want := context.Cause(h.ctx), (StopError{key, "alice", "it hangs"}); got != want {
		h.l.Fatalf("cause after %s: got %v, want %v", within, got, want)
	}
}

// openAnswering is open with a server that answers the hello as soon as the test reads it.
func (l *lab) openAnswering() (*Broker, *peer) {
	b, _, p := l.open()
	p.state = &wire.Fields{Serving: true, Level: wire.BaseLevel}
	return b, p
}

// grantClaim answers the acquire of "k" with the token 7.
func (p *peer) grantClaim(x wire.Fields) wire.Request {
	r := p.acquire("k")
	reply := grant(r, 7)
	reply.Ext = &x
	p.send(reply)
	synctest.Wait()
	return r
}

func TestAStopCancelsTheWorkAndKeepsAllLocksUntilItReturns(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		h := l.holdKeys(b, HoldOptions{Record: true}, "j", "k")
		next := l.holdKeys(b, HoldOptions{}, "k")
		c.stop("k")
		h.wantStopped("k", DefaultHoldLease/3)

		l.sleep(10 * DefaultHoldLease)
		l.wantFree(b, "j", false)
		next.wantWorking(false)
		h.finish <- nil
		h.wantError("stopped")
		c.wantRuns("k", lock.Interrupted)
		next.succeed()
	})
}

func TestTheResultOfStoppedWork(t *testing.T) {
	for _, test := range []struct {
		finishes bool
		returns  error
		kinds    []string
		text     string
		run      lock.Ending
	}{
		{false, context.Canceled, []string{"stopped"}, `"alice" asked the holder of "k" to stop: "it hangs"`, lock.Interrupted},
		{false, errors.New("rollback"), []string{"stopped"}, "work returned: rollback", lock.Interrupted},
		{true, errors.New("rollback"), []string{"stopped"}, "work returned: rollback", lock.Interrupted},
		{true, nil, nil, "", lock.Succeeded},
	} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			h := l.holdKeys(b, HoldOptions{Record: true, FinishesOnCancel: test.finishes}, "k")
			c.stop("k")
			h.wantStopped("k", DefaultHoldLease/3)
			h.finish <- test.returns
			h.wantError(test.kinds...)
			wantText(l, h.err, test.text)
			c.wantRuns("k", test.run)
		})
	}
}

func TestAStopEndsTheWaitForFurtherKeys(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.holdKeys(b, HoldOptions{}, "k")
		h := l.holdKeys(b, HoldOptions{}, "j", "k")
		c.stop("j")
		h.wantError("stopped")
		h.wantWorking(false)
		l.wantFree(b, "j", true)
	})
}

func TestWorkDoesNotStartUnderAGrantThatIsAlreadyStopped(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		h := l.holdKeys(b, HoldOptions{}, "k")
		p.grantClaim(wire.Fields{Intervention: wire.Intervention{Stop: true}})
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		h.wantError("stopped")
		h.wantWorking(false)
	})
}

func TestAWatchBringsAStopWithinTwoSecondsWhateverTheLease(t *testing.T) {
	for name, before := range map[string]func(*cluster){
		"at once":       func(*cluster) {},
		"after an hour": func(c *cluster) { c.l.sleep(time.Hour) },
		"after an outage": func(c *cluster) {
			c.l.sleep(time.Second)
			c.leader.kill()
			c.l.sleep(30 * time.Second)
			c.elect(0)
		},
		"after a leader froze": func(c *cluster) {
			c.l.sleep(time.Second)
			c.leader.mute.Store(true)
			c.elect(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				h := l.holdKeys(b, HoldOptions{Lease: 250 * time.Second, Watch: true}, "k")
				before(c)
				c.stop("k")
				h.wantStopped("k", 2*time.Second)
			})
		})
	}
}

func TestAWatchFindsTheNewLeaderBehindALoadBalancer(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		c.route(testAddr, c.leader, c.members[0])
		h := l.holdKeys(l.broker(), HoldOptions{Lease: 250 * time.Second, Watch: true}, "k")
		l.sleep(600 * time.Millisecond)
		c.leader.mute.Store(true)
		c.elect(0)
		c.stop("k")
		h.wantStopped("k", 2*time.Second)
	})
}

func TestAWatchNoticesAForcedRelease(t *testing.T) {
	for _, afterStop := range []bool{false, true} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			h := l.holdKeys(b, HoldOptions{Lease: 250 * time.Second, Watch: true}, "k")
			l.sleep(time.Second)
			if afterStop {
				c.stop("k")
			}
			c.operate(func(done func(error)) {
				c.leader.service.ForceRelease("k", h.locks[0].Token(), func(_ bool, err error) { done(err) })
			})
			if afterStop {
				l.sleep(watchAfter)
				synctest.Wait()
			}
			if left := h.locks[0].Remaining(); left != 0 || h.ctx.Err() == nil {
				l.Fatalf("the work continues, with %s of its lease", left)
			}
			h.finish <- nil
			h.wantError("lost", "not current")
		})
	}
}

func TestShortWorkGetsNoWatch(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		h := l.holdKeys(b, HoldOptions{Lease: 250 * time.Second, Watch: true}, "k")
		p.grantClaim(wire.Fields{})
		l.sleep(watchAfter - 1)
		h.finish <- nil
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		h.wantError()
		p.wantNoRequests()
	})
}

func TestAPauseSkipsJobsAndHoldsOtherCallsBack(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		running, waiting := l.holdKeys(b, hourly, "k"), l.holdKeys(b, hourly, "k")
		until := time.Now().Add(10 * time.Minute)
		c.operate(func(done func(error)) { c.leader.service.Pause("k", 10*time.Minute, "alice", "migration", done) })
		waiting.wantError("paused", "held", "timeout")
		running.finish <- errors.New("failure")
		running.join()

		past := with(hourly, func(o *HoldOptions) { o.ScheduledAt = time.Now().Add(-time.Hour) })
		for _, o := range []HoldOptions{hourly, past, {SkipPaused: true}, {Try: true}, {Wait: time.Second}} {
			h := l.holdKeys(b, o, "k")
			h.wantError("paused", "held", "timeout")
			pause, _ := errors.AsType[PausedError](h.err)
			if pause.By != "alice" || pause.Reason != "migration" || !pause.Until.Equal(until) || h.took > o.Wait+serverTimeoutGrace {
				l.Fatalf("%+v: got %+v after %s", o, pause, h.took)
			}
		}

		plain := l.holdKeys(b, HoldOptions{}, "k")
		l.sleep(time.Until(until) - time.Second)
		plain.wantWorking(false)
		l.sleep(2 * time.Second)
		plain.succeed()
	})
}

func TestAlertOptionsReachTheRecord(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.wantWarnings(b, "k", HoldOptions{WarnAfter: time.Minute, AlertAfter: 3})
		if job := c.leader.service.Job("k"); job.WarnAfter != time.Minute || job.AlertAfter != 3 {
			l.Fatalf("got %+v", job)
		}
		l.holdKeys(b, HoldOptions{WarnAfter: -1}, "k").wantError("unsupported duration")
		l.holdKeys(b, HoldOptions{AlertAfter: wire.MaxAlertAfter + 1}, "k").wantError("invalid options")
		l.holdKeys(b, HoldOptions{AlertAfter: 2, Shared: true}, "k").wantError("invalid options")
	})
}

func TestTheErrorIsSentOnlyOnRequest(t *testing.T) {
	end := strings.Repeat("\xff", wire.MaxOutput)
	for _, test := range []struct {
		options HoldOptions
		output  string
	}{
		{HoldOptions{KeepOutput: true}, end},
		{HoldOptions{Report: true}, ""},
	} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			h := l.holdKeys(b, test.options, "k")
			p.grantClaim(wire.Fields{})
			h.finish <- errors.New("start" + end)
			r := p.release("k", 7)
			p.send(wire.Reply{Op: wire.OpRelease, Owner: r.Owner, Token: 7, Text: "k", Ext: &wire.Fields{}})
			h.join()
			if r.Ext.Output != test.output || r.Ext.Outcome != wire.OutcomeFailed {
				l.Fatalf("%+v: sent %d bytes with the outcome %d", test.options, len(r.Ext.Output), r.Ext.Outcome)
			}
		})
	}
}

func TestRequestsCarryAValidTraceState(t *testing.T) {
	const parent = "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01"
	long := "a=" + strings.Repeat("x", 256) + ",b=" + strings.Repeat("x", 256)
	for state, want := range map[string]string{"vendor=a,other=b": "vendor=a,other=b", "no value": "", long: ""} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			l.begin(func(ctx context.Context, _ *attempt) {
				ctx = WithTraceState(WithTraceParent(ctx, parent), state)
				b.Hold(ctx, []string{"k"}, HoldOptions{}, func(context.Context, []*Ticket) error { return nil })
			})
			for _, r := range []wire.Request{p.grantClaim(wire.Fields{}), p.release("k", 7)} {
				if r.Ext.TraceState != want || r.Ext.Trace == (wire.Trace{}) {
					l.Fatalf("%c: got the state %q with the trace %x, want %q", r.Op, r.Ext.TraceState, r.Ext.Trace, want)
				}
			}
		})
	}
}
