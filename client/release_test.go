package client

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover releases and compensations (DESIGN.md).

func TestReleaseReplies(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.release(b, "k", 7)
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		wantKinds(l, a.join().err)
		a = l.release(b, "k", 7)
		p.send(answer(wire.OpNotCurrent, p.release("k", 7)))
		a.wantError("not current")
	})
}

func TestReleaseOfToken0IsNotSent(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.release(b, "k", 0)
		a.wantError("not current")
		p.probes = true
		p.wantNoRequests()
		p.wantNoRequests()
	})
}

func TestReleaseTimesOutAfter5s(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.release(b, "k", 7)
		r := p.release("k", 7)
		a.wantError("indeterminate")
		a.wantTook(5 * time.Second)
		p.wantNoRequests()
		p.send(answer(wire.OpRelease, r)) // no caller waits for it
		p.wantClosed(false)
	})
}

func TestReleaseWithoutConnectionSaysWhy(t *testing.T) {
	inLab(t, func(l *lab) {
		a := l.release(l.broker(), "k", 7)
		a.wantError("timeout", "not connected")
		a.wantTook(5 * time.Second)
	})
}

func TestReleaseIsRetriedAfterSessionEnd(t *testing.T) {
	for _, test := range sessionEnds {
		if strings.HasPrefix(test.name, "A for") {
			continue // this server also receives the release of the unexpected grant
		}
		t.Run(test.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.open()
				a := l.release(b, "k", 7)
				p.release("k", 7)
				test.end(p)
				next := n.session(singleReady)
				next.send(answer(wire.OpRelease, next.release("k", 7)))
				wantKinds(l, a.join().err)
			})
		})
	}
}

// The answer N after a retry is ambiguous: the first attempt may have released the lock. The
// error lets callers distinguish it from an N to the only attempt.
func TestNotCurrentAfterEarlierAttemptIsIndeterminate(t *testing.T) {
	check := func(l *lab, err error) {
		l.Helper()
		wantKinds(l, err, "not current", "indeterminate")
		wantText(l, err, "not current", "released by an earlier attempt, or the lease expired")
	}
	for _, test := range sessionEnds {
		if strings.HasPrefix(test.name, "A for") {
			continue // this server also receives the release of the unexpected grant
		}
		t.Run("session ends: "+test.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.open()
				a := l.release(b, "k", 7)
				p.release("k", 7)
				test.end(p)
				next := n.session(singleReady)
				next.send(answer(wire.OpNotCurrent, next.release("k", 7)))
				check(l, a.join().err)
			})
		})
	}
	t.Run("an earlier call of Ticket.Release", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
			a := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
			first := p.release("k", 7)
			a.cancel()
			a.wantError("indeterminate", "context canceled")
			a = l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
			p.send(answer(wire.OpRelease, first), answer(wire.OpNotCurrent, p.release("k", 7)))
			check(l, a.join().err)
			check(l, ticket.Release(l.Context()))
			wantKinds(l, ticket.Close())
			p.wantNoRequests()
		})
	})
	t.Run("no earlier attempt was sent", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, n, p := l.open()
			p.c.in.setCapacity(0)
			l.release(b, "first", 1)
			a := l.release(b, "k", 7) // queued behind a stalled write
			p.c.Close()
			next := n.session(singleReady)
			for range 2 {
				next.send(answer(wire.OpNotCurrent, next.next()))
			}
			a.wantError("not current")
		})
	})
}

// Answers are matched by their order, so an extra one means that the order is broken.
func TestUnexpectedAnswerEndsSession(t *testing.T) {
	for _, op := range []wire.Op{wire.OpRelease, wire.OpRenew, wire.OpNotCurrent} {
		inLab(t, func(l *lab) {
			_, _, p := l.open()
			p.send(wire.Reply{Op: op, Token: 99, Text: "never"})
			p.wantClosed(true)
		})
	}
}

func TestContextCancelsRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		synctest.Wait()
		p.c.in.setCapacity(0)
		sent := l.release(b, "a", 1)
		unsent := l.release(b, "b", 2)
		sent.cancel()
		unsent.cancel()
		sent.wantError("indeterminate", "context canceled")
		unsent.wantError("cancelled", "context canceled")
		p.c.in.setCapacity(1000)
		p.release("a", 1)
		p.wantNoRequests()
		p.wantClosed(false)
	})
}

func TestRepeatedReleasesGetTheirOwnAnswers(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		first, second, other := l.release(b, "k", 7), l.release(b, "k", 7), l.release(b, "other", 7)
		r := p.release("k", 7)
		again := p.release("k", 7)
		o := p.release("other", 7)
		p.send(answer(wire.OpRelease, r))
		wantKinds(l, first.join().err)
		second.wantPending()
		other.wantPending()
		p.send(answer(wire.OpRelease, o), answer(wire.OpNotCurrent, again))
		second.wantError("not current")
		wantKinds(l, other.join().err)
	})
}

// Each answer belongs to its own request, even if that caller has given up.
func TestCancelledReleaseKeepsItsPlaceInOrder(t *testing.T) {
	for cancelled := range 3 {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			var all []*attempt
			var sent []wire.Request
			for range 3 {
				all = append(all, l.release(b, "k", 7))
				sent = append(sent, p.release("k", 7))
			}
			all[cancelled].cancel()
			all[cancelled].wantError("indeterminate", "context canceled")
			p.send(answer(wire.OpRelease, sent[0]))
			p.send(answer(wire.OpNotCurrent, sent[1]), answer(wire.OpNotCurrent, sent[2]))
			for i, a := range all {
				switch {
				case i == cancelled:
				case i == 0:
					wantKinds(l, a.join().err)
				default:
					a.wantError("not current")
				}
			}
			p.wantClosed(false)
		})
	}
}

func TestReleasesHaveTheirOwnLimit(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		synctest.Wait()
		for i := range 130 {
			l.release(b, "k", uint64(i+1))
		}
		if got := p.pendingRequests(); got != 128 {
			l.Fatalf("releases sent: got %d, want 128", got)
		}
		p.send(answer(wire.OpRelease, p.next()))
		if got := p.pendingRequests(); got != 128 {
			l.Fatalf("unanswered releases after one answer: got %d, want 128", got)
		}
	})
}

func TestReleasesAreWrittenBeforeAcquires(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		synctest.Wait()
		p.c.in.setCapacity(0)
		l.acquire(b, "first", 0)
		l.acquire(b, "acquire", 0)
		l.release(b, "release", 7)
		p.c.in.setCapacity(1000)
		p.acquire("first")
		p.release("release", 7)
		p.acquire("acquire")
	})
}

func TestCompensationsAreLimited(t *testing.T) {
	inLab(t, func(l *lab) {
		var dropped int
		b := l.broker(func(c *Config) {
			c.Events = func(e Event) {
				if e.Kind == EventCompensationDropped {
					dropped++
				}
			}
		})
		b.mu.Lock()
		for i := range maxCompensations + 3 {
			b.compensate("k", uint64(i+1), b.clock.mono())
		}
		b.unlock()
		synctest.Wait()
		if s := b.Stats(); s.Compensations != maxCompensations || s.CompensationsDropped != 3 || dropped != 3 {
			l.Fatalf("got %d pending, %d dropped, %d events; want %d, 3, 3", s.Compensations, s.CompensationsDropped, dropped, maxCompensations)
		}
		l.sleep(5 * time.Second)
		synctest.Wait()
		if s := b.Stats(); s.Compensations != 0 {
			l.Fatalf("compensations after 5 s: got %d, want 0", s.Compensations)
		}
	})
}

func TestCompensationIsRetried(t *testing.T) {
	inLab(t, func(l *lab) {
		var events []string
		b, n, p := l.open(func(c *Config) {
			c.Events = func(e Event) {
				if e.Kind == EventCompensation {
					events = append(events, fmt.Sprint(e.Key, e.Err))
				}
			}
		})
		b.mu.Lock()
		b.compensate("k", 7, b.clock.mono())
		b.unlock()
		p.release("k", 7)
		p.c.Close()
		next := n.session(singleReady)
		next.send(answer(wire.OpRelease, next.release("k", 7)))
		synctest.Wait()
		if fmt.Sprint(events) != "[k<nil>]" {
			l.Fatalf("events: got %v", events)
		}
	})
}

func TestAReleaseReportsTheExitCodeOrSignal(t *testing.T) {
	for _, outcome := range []Outcome{Succeeded, Failed, Signalled, Interrupted} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			options := ReleaseOptions{Outcome: outcome, Code: 9}
			l.begin(func(ctx context.Context, a *attempt) { a.err = b.ReleaseWith(ctx, "k", 7, options) }).wantPending()
			if x := p.release("k", 7).Ext; x.Outcome != uint64(outcome) || x.Exit != 9 {
				l.Errorf("got %+v, want %+v", x, options)
			}
		})
	}
}
