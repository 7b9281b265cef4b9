package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover Broker.Hold (DESIGN.md).

// holdCall is a call of Hold whose work ends when the test says so.
type holdCall struct {
	*attempt
	ctx     context.Context // the context of the work
	locks   []*Ticket
	started chan struct{}
	finish  chan error
}

func (l *lab) holdKeys(b *Broker, o HoldOptions, keys ...string) *holdCall {
	h := &holdCall{started: make(chan struct{}), finish: make(chan error, 1)}
	h.attempt = l.begin(func(ctx context.Context, a *attempt) {
		a.err = b.Hold(ctx, keys, o, func(ctx context.Context, locks []*Ticket) error {
			h.ctx, h.locks = ctx, locks
			close(h.started)
			return <-h.finish
		})
	})
	l.cleanup(func() { h.finish <- nil })
	return h
}

// answerRenewals answers renewals for d and returns their number.
func (l *lab) answerRenewals(p *peer, d time.Duration) (n int) {
	for end := time.Now().Add(d); ; l.sleep(10 * time.Millisecond) {
		synctest.Wait()
		p.drain()
		for len(p.pending) > 0 && p.pending[0].Op == wire.OpRenew {
			p.send(answer(wire.OpRenew, p.next()))
			n++
		}
		if !time.Now().Before(end) { // checked last, because a renewal may be due at the very end
			synctest.Wait() // let the client read the answer
			return n
		}
	}
}

func TestHoldRenewsUntilWorkReturns(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		r := p.acquire("job")
		if r.Ext.Lease != 15*time.Second || r.Ext.Wait != wire.MaxLongWait {
			l.Fatalf("unexpected request %+v", r)
		}
		p.send(grant(r, 7))
		<-h.started
		if h.locks[0].Token() != 7 {
			l.Fatalf("token: got %d, want 7", h.locks[0].Token())
		}
		// One every 4.5 to 5 seconds.
		if n := l.answerRenewals(p, 10*time.Minute); n < 118 || n > 135 {
			l.Fatalf("renewals in ten minutes: got %d, want 118 to 135", n)
		}
		wantKinds(l, h.ctx.Err())
		h.wantPending()
		h.finish <- errors.New("done")
		p.send(answer(wire.OpRelease, p.release("job", 7)))
		wantText(l, h.join().err, "done")
		l.sleep(time.Minute)
		p.wantNoRequests()
	})
}

func TestRenewAfterShortensTheTimeBetweenRenewals(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for _, invalid := range []time.Duration{-time.Second, 700 * time.Millisecond, 6 * time.Second} {
			err := b.Hold(context.Background(), []string{"job"}, HoldOptions{RenewAfter: invalid}, nil)
			wantText(l, err, "RenewAfter must be a twentieth to a third of the lease of 15s")
		}
		h := l.holdKeys(b, HoldOptions{RenewAfter: 2 * time.Second}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		// One every 1.7 to 2 seconds.
		if n := l.answerRenewals(p, time.Minute); n < 30 || n > 36 {
			l.Fatalf("renewals in a minute: got %d, want 30 to 36", n)
		}
		h.finish <- nil
		p.send(answer(wire.OpRelease, p.release("job", 7)))
		wantKinds(l, h.join().err)
	})
}

func TestReportOutlastsAnOutageAndEndsWithItsContext(t *testing.T) {
	for _, limit := range []time.Duration{12 * time.Second, time.Minute} {
		inLab(t, func(l *lab) {
			b, n, p := l.open()
			h := l.holdKeys(b, HoldOptions{Lease: time.Minute}, "job")
			p.send(grant(p.acquire("job"), 7))
			<-h.started
			n.set(func(n *fakeNode) { n.refuse = true })
			p.c.Close()
			l.sleep(time.Second)
			ctx, cancel := context.WithTimeout(context.Background(), limit)
			defer cancel()
			result := make(chan error, 1)
			go func() { result <- h.locks[0].Report(ctx, ReleaseOptions{}) }()
			l.sleep(20 * time.Second)
			if ctx.Err() != nil {
				wantText(l, <-result, "connection refused")
			} else {
				n.set(func(n *fakeNode) { n.refuse = false })
				next := n.session(singleReady)
				next.send(answer(wire.OpRelease, next.release("job", 7)))
				wantKinds(l, <-result)
			}
			h.finish <- nil
			h.join()
		})
	}
}

func TestWorkContextDerivesFromCallersContext(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		type key struct{}
		ctx, cancel := context.WithCancel(context.WithValue(context.Background(), key{}, "value"))
		done := make(chan error)
		go func() {
			done <- b.Hold(ctx, []string{"job"}, HoldOptions{}, func(ctx context.Context, _ []*Ticket) error {
				if ctx.Value(key{}) != "value" {
					t.Error("the context lacks the caller's value")
				}
				<-ctx.Done()
				l.sleep(30 * time.Second) // the work needs time to stop
				return ctx.Err()
			})
		}()
		p.send(grant(p.acquire("job"), 7))
		l.sleep(time.Second)
		cancel()
		if n := l.answerRenewals(p, 30*time.Second); n < 5 {
			l.Fatalf("%d renewals while the work stops, want at least 5", n)
		}
		p.send(answer(wire.OpRelease, p.release("job", 7)))
		wantKinds(l, <-done, "context canceled")
	})
}

// The work learns about the loss before another client can get the lock.
func TestWorkContextEndsBeforeLease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.holdKeys(b, HoldOptions{Lease: 10 * time.Second}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		l.answerRenewals(p, 20*time.Second)
		end := time.Now().Add(h.locks[0].Remaining())
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		<-h.ctx.Done()
		wantBetween(l, "lease left when the context ended", time.Until(end), 400*time.Millisecond, 600*time.Millisecond)
		if cause := context.Cause(h.ctx); !errors.Is(cause, ErrLost) {
			l.Fatalf("cause: got %v, want ErrLost", cause)
		}
		h.finish <- h.ctx.Err()
		h.wantError("lost", "not current")
	})
}

// Leases don't advance during an outage. Without the release, other clients would have to wait for
// the lock afterwards.
func TestLostLockIsReleasedAfterOutage(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		<-h.ctx.Done()
		ended := time.Now()
		h.finish <- nil
		h.wantError("lost", "not current")
		wantText(l, h.err, "was not renewed in time")
		wantBetween(l, "time until Hold returned", time.Since(ended), 0, 0)
		l.sleep(time.Minute)
		n.set(func(n *fakeNode) { n.refuse = false })
		next := n.session(singleReady)
		next.send(answer(wire.OpRelease, next.release("job", 7)))
	})
}

func TestHoldReportsLockLostDuringWork(t *testing.T) {
	for _, result := range []error{nil, errors.New("disk full")} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			h := l.holdKeys(b, HoldOptions{}, "job")
			p.send(grant(p.acquire("job"), 7))
			<-h.started
			l.sleep(6 * time.Second)
			p.send(answer(wire.OpNotCurrent, p.renewal("job", 7)))
			<-h.ctx.Done()
			h.finish <- result
			h.wantError("lost", "not current")
			if result != nil {
				wantText(l, h.err, "disk full")
			}
			p.release("job", 7) // tells the server that the work has ended
			p.wantNoRequests()
		})
	}
}

func TestHoldRetriesAfterFailures(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.holdKeys(b, HoldOptions{Wait: time.Hour}, "job")
		p.send(answer(wire.OpBusy, p.acquire("job")))
		p.acquire("job")
		p.c.Close() // the result is indeterminate
		p = n.session(singleReady)
		r := p.acquire("job")
		l.answerProbes(p, 255*time.Second)
		p.send(answer(wire.OpTimeout, r)) // another client held it for the entire wait
		again := p.acquire("job")
		if again.Owner == r.Owner || again.Ext.Claim != r.Ext.Claim || again.Ext.Wait < 50*time.Minute {
			l.Fatalf("next request: got %+v after %+v", again, r)
		}
		h.attempt.wantPending()
		p.send(grant(again, 7))
		<-h.started
	})
}

func TestHoldWaitIsExact(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{Wait: 1300 * time.Millisecond}, "job")
		r := p.acquire("job")
		if r.Ext.Wait != 1300*time.Millisecond {
			l.Fatalf("wait %s, want 1.3s", r.Ext.Wait)
		}
		p.send(answer(wire.OpQueued, r))
		l.sleep(r.Ext.Wait)
		p.send(answer(wire.OpTimeout, r))
		h.wantError("timeout", "held")
		h.wantTook(1300 * time.Millisecond)
	})
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.refuse = true
		h := l.holdKeys(l.broker(), HoldOptions{Wait: 1300 * time.Millisecond}, "job")
		h.wantError("timeout", "not connected")
		h.wantTook(1300 * time.Millisecond)
	})
}

func TestTryRetriesUntilServerAnswers(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.refuse = true
		b := l.broker()
		h := l.holdKeys(b, HoldOptions{Try: true}, "job")
		l.sleep(7 * time.Second) // a leader election
		h.attempt.wantPending()
		n.set(func(n *fakeNode) { n.refuse = false })
		p := n.session(singleReady)
		r := p.acquire("job")
		if r.Ext.Wait != 0 {
			l.Fatalf("wait %s, want 0", r.Ext.Wait)
		}
		p.send(answer(wire.OpTimeout, r))
		h.wantError("timeout", "held")
	})
}

func TestHoldReturnsPermanentErrorsAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).auto = rejectToken
		b := l.broker()
		l.sleep(time.Second)
		h := l.holdKeys(b, HoldOptions{}, "job")
		h.wantError("authentication refused")
		h.wantTook(0)
	})
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for _, test := range []struct {
			keys []string
			o    HoldOptions
			want string
		}{
			{nil, HoldOptions{}, "invalid key"},
			{[]string{"a b"}, HoldOptions{}, "invalid key"},
			{[]string{"a", "b", "a"}, HoldOptions{}, "invalid key"},
			{[]string{"a"}, HoldOptions{Lease: 251 * time.Second}, "unsupported duration"},
			{[]string{"a"}, HoldOptions{Lease: -1}, "unsupported duration"},
			{[]string{"a"}, HoldOptions{Wait: -1}, "unsupported duration"},
		} {
			h := l.holdKeys(b, test.o, test.keys...)
			h.wantError(test.want)
			h.wantTook(0)
		}
		p.wantNoRequests()
	})
}

func TestContextCancelsHold(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		r := p.acquire("job")
		l.sleep(1234 * time.Millisecond)
		h.cancel()
		p.cancelled(r)
		p.send(answer(wire.OpTimeout, r))
		h.wantError("cancelled", "context canceled")
		h.wantTook(1234 * time.Millisecond)
		p.wantClosed(false)
	})
}

// The first lock is renewed during the wait for the second one. If it is lost, the work must not
// start with only one lock.
func TestHoldReacquiresLockLostWhileWaitingForAnother(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "a", "b")
		p.send(grant(p.acquire("a"), 1))
		r := p.acquire("b")
		if n := l.answerRenewals(p, 30*time.Second); n < 5 {
			l.Fatalf("renewals during the wait: got %d, want at least 5", n)
		}
		l.sleep(5 * time.Second)
		p.send(answer(wire.OpNotCurrent, p.renewal("a", 1)))
		p.cancelled(r)
		p.send(answer(wire.OpTimeout, r))
		p.send(answer(wire.OpNotCurrent, p.release("a", 1)))
		p.send(grant(p.acquire("a"), 3))
		p.send(grant(p.acquire("b"), 4))
		<-h.started
		if h.locks[0].Token() != 3 || h.locks[1].Token() != 4 {
			l.Fatalf("tokens: got %d and %d, want 3 and 4", h.locks[0].Token(), h.locks[1].Token())
		}
	})
}

// A lock that the work itself releases or detaches is not lost.
func TestWorkMayDetachLock(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		h.locks[0].Detach()
		l.sleep(10 * time.Second)
		wantKinds(l, h.ctx.Err())
		h.finish <- nil
		wantKinds(l, h.join().err)
		p.wantNoRequests()
	})
}

func TestHoldReportsWhyItWaits(t *testing.T) {
	inLab(t, func(l *lab) {
		var mu sync.Mutex
		var reasons []string
		var queued []bool
		n := l.node(testAddr)
		b := l.broker()
		p := n.session(singleReady)
		h := l.holdKeys(b, HoldOptions{Waiting: func(reason string) {
			mu.Lock()
			defer mu.Unlock()
			reasons = append(reasons, reason)
		}, OnWait: func(status WaitStatus) {
			mu.Lock()
			defer mu.Unlock()
			queued = append(queued, status.Queued)
		}}, "job")
		l.answerProbes(p, 90*time.Second)
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		l.sleep(time.Minute)
		h.cancel()
		h.join()
		mu.Lock()
		defer mu.Unlock()
		if len(reasons) != 3 || !strings.Contains(reasons[0], "holds the lock, or the key is cooling down") || !strings.Contains(reasons[2], "connection refused") {
			l.Fatalf("reasons: got %q", reasons)
		}
		if !slices.Equal(queued, []bool{true, true, false}) {
			l.Fatalf("queued: got %v", queued)
		}
	})
}

// Close cancels the context of the work, but releases the lock only when the work has returned.
func TestCloseWaitsForWorkUnderHold(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		done := l.begin(closeOf(b))
		<-h.ctx.Done()
		l.sleep(time.Second)
		p.wantNoRequests()
		h.finish <- nil
		p.send(answer(wire.OpRelease, p.release("job", 7)))
		wantKinds(l, done.join().err)
		done.wantTook(time.Second)
		wantKinds(l, h.join().err)
	})
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		done := l.begin(closeOf(b))
		done.join().wantTook(closeTimeout)
		wantText(l, done.err, "locks not released: 1;")
	})
}

// Locks that were acquired together must not always be renewed together. The number of concurrent
// renewals is limited.
func TestRenewalsAreSpreadOverTime(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		const locks, lease, seconds = 3000, 6, 30
		for i := range locks {
			l.holdKeys(b, HoldOptions{Lease: lease * time.Second}, fmt.Sprint("job-", i))
			p.send(grant(p.next(), uint64(i+1)))
		}
		synctest.Wait()
		most, all := 0, 0
		for range 10 * seconds {
			l.sleep(100 * time.Millisecond)
			for p.pendingRequests() > 0 {
				bunch := p.pending
				p.pending = nil
				most, all = max(most, len(bunch)), all+len(bunch)
				var answers []wire.Reply
				for _, r := range bunch {
					answers = append(answers, answer(wire.OpRenew, r))
				}
				p.send(answers...)
			}
		}
		if most > maxRenewals {
			l.Errorf("concurrent renewals: got %d, want at most %d", most, maxRenewals)
		}
		if want := locks * seconds / (lease / 3); all < want || all > want*12/10 {
			l.Errorf("renewals: got %d in %d s, want about %d", all, seconds, want)
		}
	})
}
