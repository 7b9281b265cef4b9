package client

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover deadlines, limits and retries (DESIGN.md).

func TestWaitFieldIsTimeLeftWhenSent(t *testing.T) {
	tests := []struct {
		late time.Duration
		want uint8
	}{{0, 5}, {time.Millisecond, 5}, {time.Second, 4}, {1500 * time.Millisecond, 4}, {3999 * time.Millisecond, 2}, {4999 * time.Millisecond, 1}}
	for _, test := range tests {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			p.c.in.setCapacity(0) // the write of another acquire stalls
			l.acquire(b, "first", 200*time.Second)
			l.acquire(b, "k", 5*time.Second)
			l.sleep(test.late)
			p.c.in.setCapacity(1000)
			p.acquire("first")
			if r := p.acquire("k"); r.Wait != test.want {
				l.Errorf("sent %s late: got wait %d, want %d", test.late, r.Wait, test.want)
			}
		})
	}
}

func TestLateConnectionDoesNotRestartWait(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		p := n.accept() // the server does not answer yet
		a := l.acquire(b, "k", 5*time.Second)
		l.sleep(2500 * time.Millisecond)
		p.challenge("")
		p.send(singleReady)
		if r := p.acquire("k"); r.Wait != 3 {
			l.Fatalf("wait %d, want 3", r.Wait)
		}
		a.wantPending()
	})
}

func TestOnlyAWaitOfZeroSendsZero(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		l.acquire(b, "now", 0)
		if r := p.acquire("now"); r.Wait != 0 {
			l.Fatalf("wait %d, want 0", r.Wait)
		}
		l.acquire(b, "short", time.Nanosecond)
		if r := p.acquire("short"); r.Wait != 1 {
			l.Fatalf("wait %d, want 1", r.Wait)
		}
	})
}

func TestAcquireWithoutWaitHasIODeadline(t *testing.T) {
	t.Run("unsent", func(t *testing.T) {
		inLab(t, func(l *lab) {
			a := l.acquire(l.broker(), "k", 0)
			a.wantError("timeout", "not connected")
			a.wantTook(5 * time.Second)
		})
	})
	t.Run("sent", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			a := l.acquire(b, "k", 0)
			p.acquire("k")
			a.wantError("indeterminate")
			a.wantTook(5*time.Second + cancelTimeout)
		})
	})
}

func TestMaxPendingLimitsAcquires(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open(func(c *Config) { c.MaxPending = 2 })
		l.acquire(b, "a", 9*time.Second)
		l.acquire(b, "b", 9*time.Second)
		third := l.acquire(b, "c", 5*time.Second)
		a := p.acquire("a")
		p.acquire("b")
		p.wantNoRequests()
		// Releases have their own limit.
		l.release(b, "x", 9)
		p.release("x", 9)
		l.sleep(1500 * time.Millisecond)
		p.send(answer(wire.OpTimeout, a))
		// The wait for capacity counts against the deadline.
		if r := p.acquire("c"); r.Wait != 4 {
			l.Fatalf("wait %d, want 4", r.Wait)
		}
		third.wantPending()
	})
}

func TestDefaultMaxPending(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).auto = func(p *peer) {
			p.challengeAny()
			p.send(singleReady)
			for {
				if _, ok := p.read(); !ok {
					return
				}
			}
		}
		b := l.broker()
		for range 1030 {
			go b.Acquire(l.Context(), "k", 250*time.Second, DefaultLease, 0)
		}
		l.sleep(10 * time.Second)
		if got := b.Stats().Pending; got != 1024 {
			l.Fatalf("pending: got %d, want 1024", got)
		}
		b.Close()
	})
}

func TestOwnersAreUniqueAndNotZero(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		var owners []uint64
		for range 10 {
			l.acquire(b, "same", 9*time.Second)
			owners = append(owners, p.acquire("same").Owner)
		}
		slices.Sort(owners)
		if owners[0] == 0 || len(slices.Compact(owners)) != 10 {
			l.Fatalf("owners: got %v, want 10 different ones", owners)
		}
	})
}

func TestAcquireFailsWhenOwnersAreUsedUp(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		b.owner = math.MaxUint64 - 1
		l.acquire(b, "last", 9*time.Second)
		if r := p.acquire("last"); r.Owner != math.MaxUint64 {
			l.Fatalf("owner: got %d, want the last one", r.Owner)
		}
		for range 2 {
			a := l.acquire(b, "more", 9*time.Second)
			a.wantError("client capacity")
		}
		p.wantNoRequests()
	})
}

func TestRetryPauseDoublesFrom10msTo100ms(t *testing.T) {
	c := &call{}
	var got []time.Duration
	for range 6 {
		c.backOff(0)
		got = append(got, c.notBefore)
	}
	ms := time.Millisecond
	if want := []time.Duration{10 * ms, 20 * ms, 40 * ms, 80 * ms, 100 * ms, 100 * ms}; !slices.Equal(got, want) {
		t.Fatalf("pauses %v, want %v", got, want)
	}
}

func TestUnsentAcquireMovesToNextSession(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		p.c.in.setCapacity(10)
		l.acquire(b, "sent", 5*time.Second)
		a := l.acquire(b, "unsent", 5*time.Second)
		p.c.reset()
		next := n.session(singleReady)
		next.send(grant(next.acquire("unsent"), 3))
		a.wantTicket()
	})
}
