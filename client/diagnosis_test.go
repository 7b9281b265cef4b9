package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"runtime"
	"testing"
	"time"

	"go.opentelemetry.io/otel/codes"

	"github.com/ticketing-io/ticketing/core/wire"
)

const callersTrace = "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01"

func TestRenewalsNameTheLineThatAcquiredTheLock(t *testing.T) {
	var want string
	keyOnThisLine := func() string {
		_, _, line, _ := runtime.Caller(1)
		want = fmt.Sprint("diagnosis_test.go:", line)
		return "k"
	}
	work := func(ctx context.Context, lock *Ticket) error { return lock.Renew(ctx, time.Second) }
	for name, call := range map[string]func(context.Context, *Broker){
		"Acquire": func(ctx context.Context, b *Broker) {
			lock, _ := b.Acquire(ctx, keyOnThisLine(), 0, time.Minute, 0)
			work(ctx, lock)
		},
		"Hold": func(ctx context.Context, b *Broker) {
			b.Hold(ctx, []string{keyOnThisLine()}, HoldOptions{}, func(ctx context.Context, locks []*Ticket) error {
				return work(ctx, locks[0])
			})
		},
		"Hold of a busy broker": func(ctx context.Context, b *Broker) {
			for range siteBurst {
				b.sites.take(b.clock.mono())
			}
			key, renew := keyOnThisLine(), func(ctx context.Context, locks []*Ticket) error { return work(ctx, locks[0]) }
			b.Hold(ctx, []string{key}, HoldOptions{}, renew)
		},
		"Job": func(ctx context.Context, b *Broker) {
			job, _ := b.Job(ctx, keyOnThisLine(), HoldOptions{EveryCall: true}, work)
			job()
		},
	} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			a := l.begin(func(ctx context.Context, _ *attempt) { call(WithTraceParent(ctx, callersTrace), b) })
			p.grantClaim(wire.Fields{})
			r := p.renewal("k", 7)
			if r.Ext.Source != want || r.Ext.Trace == (wire.Trace{}) {
				l.Errorf("%s: got %q in the trace %x, want %q", name, r.Ext.Source, r.Ext.Trace, want)
			}
			p.send(extended(answer(wire.OpRenew, r), wire.Fields{}))
			a.join()
		})
	}
}

func TestALostLockIsReleasedWhenItsWorkEnds(t *testing.T) {
	for name, refuse := range map[string]func(*lab, *Broker) wire.Op{
		"not current":      func(*lab, *Broker) wire.Op { return wire.OpNotCurrent },
		"renewed too late": func(l *lab, b *Broker) wire.Op { l.jumpAhead(b, time.Minute); return wire.OpRenew },
	} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			h := l.holdKeys(b, HoldOptions{}, "k")
			p.grantClaim(wire.Fields{})
			r := p.renewal("k", 7)
			p.send(extended(answer(refuse(l, b), r), wire.Fields{}))
			p.wantNoRequests()
			h.finish <- errors.New("secret")
			x := p.release("k", 7).Ext
			want := wire.Fields{Errored: true, GaveUp: true, Idle: time.Millisecond}
			if name == "renewed too late" {
				want.Loss, want.LossTime = wire.LossStalled, x.LossTime
			}
			if *x != want || !errors.Is(h.join().err, ErrLost) {
				l.Errorf("%s: got %+v and %v", name, x, h.err)
			}
		})
	}
}

func TestAHoldThatSurvivesFailoversHasOneSpanForEachStepAndNoError(t *testing.T) {
	inLab(t, func(l *lab) {
		c, r := l.realCluster(), &recorder{}
		b := l.broker(c.expose(""), traced(r))
		l.sleep(time.Second)
		c.leader.mute.Store(true)
		h := l.holdKeys(b, HoldOptions{Lease: time.Minute, OncePer: Day, Location: time.UTC}, "k")
		c.leader.kill()
		l.sleep(time.Second)
		c.elect(0)
		h.wantWorking(true)
		c.leader.kill()
		h.finish <- nil
		l.sleep(releaseTimeout + time.Second)
		c.elect(1)
		wantKinds(t, h.join().err)

		var got []string
		for _, s := range r.spans {
			if s.parent == nil {
				got = append(got, fmt.Sprint(s.name, " ", s.attrs[outcomeAttr].AsString(), " ", s.status == codes.Error))
			}
		}
		if fmt.Sprint(got) != "[client.acquire granted false client.release released false]" {
			l.Errorf("got %q", got)
		}
	})
}

func TestAShortWaitIsReportedExactly(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		b := l.broker(l.realCluster().expose(""), traced(r))
		l.sleep(time.Second)
		l.holdKeys(b, HoldOptions{}, "k").wantWorking(true)
		wantText(t, l.holdKeys(b, HoldOptions{Wait: 200 * time.Millisecond}, "k").join().err, "wait 200ms")
		wait := r.root(t, spanAcquire).attrs[waitAttr].AsFloat64()
		queue := r.root(t, spanQueue).attrs["ticketing.queue.kind"].AsString()
		if wait != 0.2 || queue != "send" {
			l.Errorf("got the wait %v and the queue %q", wait, queue)
		}
	})
}

func TestAWaitOfWholeSecondsIsReportedInSeconds(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		h := l.holdKeys(b, HoldOptions{Wait: 90 * time.Second}, "k")
		p.acquire("k")
		h.cancel()
		wantText(t, h.join().err, "wait 90s")
	})
}

func TestCloseHardlyWaitsForTheReleaseOfALostLock(t *testing.T) {
	for _, endsDuringClose := range []bool{false, true} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			h := l.holdKeys(b, HoldOptions{}, "k")
			p.grantClaim(wire.Fields{})
			p.send(extended(answer(wire.OpNotCurrent, p.renewal("k", 7)), wire.Fields{}))
			p.wantNoRequests()
			time.AfterFunc(time.Millisecond, func() { h.finish <- nil })
			if !endsDuringClose {
				h.join()
			}
			began := time.Now()
			wantKinds(l, b.Close())
			wantBetween(l, "Close without an answer", time.Since(began), cancelTimeout, 2*cancelTimeout)
		})
	}
}

func TestALostTicketIsReleasedOnceAndReportsNoSuccess(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		a := l.begin(func(ctx context.Context, a *attempt) {
			lock, _ := b.Acquire(WithTraceParent(ctx, callersTrace), "k", 0, time.Minute, 0)
			defer lock.Close()
			lock.Renew(ctx, time.Minute)
			a.err = lock.ReleaseWith(ctx, ReleaseOptions{Outcome: Succeeded, Cooldown: time.Hour})
		})
		p.grantClaim(wire.Fields{})
		r := p.renewal("k", 7)
		p.send(extended(answer(wire.OpNotCurrent, r), wire.Fields{}))
		if !errors.Is(a.join().err, ErrNotCurrent) {
			l.Errorf("got %v", a.err)
		}
		x := p.release("k", 7).Ext
		if *x != (wire.Fields{Trace: r.Ext.Trace, GaveUp: true, Idle: time.Millisecond}) {
			l.Errorf("got %+v, want only the trace and the loss", x)
		}
		p.wantNoRequests()
	})
}

// Such a server may have given the same fencing token to another client.
func TestALockIsNotReleasedOnAServerThatHasLostItsData(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		h := l.holdKeys(b, HoldOptions{}, "k")
		p.grantClaim(wire.Fields{})
		p.send(extended(answer(wire.OpNotCurrent, p.renewal("k", 7)), wire.Fields{Code: wire.CodeLost}))
		p.wantNoRequests()
		h.finish <- nil
		h.join()
		p.wantNoRequests()
	})
}

func TestEachAttemptOfAReleaseSaysHowLongAgoTheWorkEnded(t *testing.T) {
	for work, wantGaveUp := range map[time.Duration]bool{time.Second: false, 3 * time.Second: true} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			const delay = 2500*time.Millisecond + 900*time.Microsecond
			a := l.begin(func(ctx context.Context, _ *attempt) {
				lock, _ := b.Acquire(ctx, "k", 0, 2*time.Second, 0)
				<-time.After(work)
				ended, cancel := context.WithCancel(ctx)
				cancel()
				lock.Release(ended) // sends nothing
				<-time.After(delay)
				lock.Release(ctx)
			})
			p.grantClaim(wire.Fields{})
			r := p.release("k", 7)
			if r.Ext == nil || *r.Ext != (wire.Fields{GaveUp: wantGaveUp, Idle: 2500 * time.Millisecond}) {
				l.Errorf("after %v of work: got %+v", work, r.Ext)
			}
			p.send(extended(answer(wire.OpRelease, r), wire.Fields{}))
			a.join()
		})
	}
}

func TestAReleaseDuringTheWorkDoesNotSayThatItHasEnded(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		a := l.begin(func(ctx context.Context, _ *attempt) {
			lock, _ := b.Acquire(ctx, "k", 0, time.Minute, 0)
			lock.Renew(ctx, time.Minute)
		})
		p.grantClaim(wire.Fields{})
		r := p.renewal("k", 7)
		l.jumpAhead(b, time.Minute)
		p.send(extended(answer(wire.OpRenew, r), wire.Fields{}))
		if x := p.release("k", 7).Ext; x == nil || *x != (wire.Fields{GaveUp: true}) {
			l.Errorf("got %+v", x)
		}
		a.join()
	})
}

func TestWorkWhoseCallWasCutOffMayStillBeRunning(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(context.Context) error
		idle time.Duration
	}{
		"the context's error": {context.Context.Err, time.Millisecond},
		"the context's cause": {context.Cause, time.Millisecond},
		"a request's error":   {func(ctx context.Context) error { return &url.Error{Err: ctx.Err()} }, 0},
		"a request's cause":   {func(ctx context.Context) error { return &url.Error{Err: context.Cause(ctx)} }, 0},
		"a call's timeout":    {func(context.Context) error { return context.DeadlineExceeded }, 0},
	} {
		inLab(t, func(l *lab) {
			b, p := l.openAnswering()
			a := l.begin(func(ctx context.Context, _ *attempt) {
				b.Hold(ctx, []string{"k"}, HoldOptions{}, func(ctx context.Context, _ []*Ticket) error {
					<-ctx.Done()
					return c.end(ctx)
				})
			})
			p.grantClaim(wire.Fields{})
			p.send(extended(answer(wire.OpNotCurrent, p.renewal("k", 7)), wire.Fields{}))
			if x := p.release("k", 7).Ext; !x.GaveUp || x.Idle != c.idle {
				l.Errorf("%s: got %+v", name, x)
			}
			a.join()
		})
	}
}
