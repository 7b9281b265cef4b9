package client

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover renewals that race with other events.

// ErrCancelled would mean that the renewal had no effect.
func TestCancelledRenewalAfterSessionEndIsIndeterminate(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		ticket := l.acquireTicket(b, p, "k", time.Minute, 7)
		a := l.renew(ticket, time.Minute)
		p.renewal("k", 7)
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		l.sleep(time.Second)
		a.cancel()
		a.wantError("indeterminate", "context canceled")
	})
}

// The work may have renewed the lock itself, for a longer time.
func TestHoldRenewsAfterFailedRenewal(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{Lease: 3 * time.Second}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		a := l.renew(h.locks[0], time.Minute)
		r := p.renewal("job", 7)
		ofHold := p.renewal("job", 7)
		p.send(answer(wire.OpRenew, r))
		wantKinds(l, a.join().err)
		l.sleep(4 * time.Second) // the server hangs until the original end of the lease
		p.send(answer(wire.OpRenew, ofHold))
		if n := l.answerRenewals(p, time.Minute); n < 50 {
			l.Errorf("renewals in a minute: got %d, want at least 50", n)
		}
		wantKinds(l, h.ctx.Err())
	})
}

// Its holder may have stopped, and another client may have the lock.
func TestEndedTicketNeverRevives(t *testing.T) {
	for reading := range 8 {
		t.Run(fmt.Sprint("reading ", reading+1), func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, _, p := l.open()
				ticket := l.acquireTicket(b, p, "k", 2*time.Second, 7)
				l.renew(ticket, time.Minute)
				r := p.renewal("k", 7)
				l.sleep(1500 * time.Millisecond)
				l.pauseAfter(reading+1, time.Second)
				p.send(answer(wire.OpRenew, r))
				ended := false
				for range 50 {
					synctest.Wait()
					remain := ticket.Remaining()
					if ended && remain > 0 {
						l.Fatalf("%s left, but the ticket had ended", remain)
					}
					ended = ended || remain == 0
					l.sleep(100 * time.Millisecond)
				}
			})
		})
	}
}

func TestTicketHasEndedWhenCloseReleasesIt(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		l.begin(closeOf(b))
		h.finish <- nil
		r := p.release("job", 7)
		if left := h.locks[0].Remaining(); left != 0 {
			l.Errorf("%s left while the lock is being released", left)
		}
		p.send(answer(wire.OpRelease, r))
	})
}

// A process that was paused has not yet read what the server sent in the meantime.
func TestPausedProcessKeepsItsSession(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", time.Minute, 7)
		a := l.renew(ticket, time.Minute)
		r := p.renewal("k", 7)
		l.jumpAhead(b, 20*time.Second)
		p.wantClosed(false)
		p.send(answer(wire.OpRenew, r))
		wantKinds(l, a.join().err)
		l.renew(ticket, time.Minute) // a server that is really silent is still detected
		p.renewal("k", 7)
		l.sleep(21 * time.Second)
		p.wantClosed(true)
	})
}

// Many callers of Renew must not delay the renewals of Hold.
func TestHoldRenewalsHavePriority(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{Lease: 3 * time.Second}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		ctx, cancel := context.WithCancel(context.Background())
		l.cleanup(cancel)
		for i := range 8 * maxRenewals {
			go func() {
				for ctx.Err() == nil {
					b.Renew(ctx, fmt.Sprint("other-", i), uint64(100+i), time.Minute)
				}
			}()
		}
		for end := time.Now().Add(8 * time.Second); time.Now().Before(end); l.sleep(500 * time.Millisecond) {
			synctest.Wait()
			p.drain()
			requests := p.pending
			p.pending = nil
			var answers []wire.Reply
			for _, r := range requests {
				answers = append(answers, answer(wire.OpRenew, r))
			}
			p.send(answers...)
		}
		wantKinds(l, h.ctx.Err())
	})
}

// A renewal waits for the commit in progress and for its own.
func TestManyLocksSurviveAnswersThatTakeTwoSyncsOfASecond(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		var holds []*holdCall
		for i := range 2000 {
			holds = append(holds, l.holdKeys(b, HoldOptions{}, fmt.Sprint("job-", i)))
			p.send(grant(p.next(), uint64(i+1)))
		}
		var committing []wire.Reply
		for range 2 * DefaultHoldLease / time.Second {
			l.sleep(time.Second)
			p.drain()
			committed := committing
			committing = nil
			for _, r := range p.pending {
				committing = append(committing, answer(wire.OpRenew, r))
			}
			p.pending = nil
			p.send(committed...)
		}
		for _, h := range holds {
			<-h.started
			wantKinds(l, h.ctx.Err())
		}
	})
}
