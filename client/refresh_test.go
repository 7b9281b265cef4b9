package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover tokens and certificates that change while the broker runs.

// rotatableToken returns a client token that the test can change, and the option that uses it.
func rotatableToken() (token *atomic.Pointer[string], change func(*Config)) {
	token = new(atomic.Pointer[string])
	token.Store(new(""))
	return token, func(c *Config) { c.TokenFunc = func() ([]byte, error) { return []byte(*token.Load()), nil } }
}

// sessionWithToken accepts the next connection and does the handshake with this token.
func (n *fakeNode) sessionWithToken(token string, ready wire.Reply) *peer {
	n.l.Helper()
	p := n.accept()
	p.challenge(token)
	p.send(ready)
	synctest.Wait()
	return p
}

// The new session is opened first. The old one still answers its waiting acquires before it is
// closed.
func TestTokenChangeFailsNoAcquire(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, n, p := l.open(change)
		token.Store(new("new"))
		l.sleep(refreshInterval - 5*time.Second)
		waiting := l.acquire(b, "waits", 200*time.Second)
		request := p.acquire("waits")
		l.sleep(5 * time.Second)
		fresh := n.sessionWithToken("new", singleReady)
		p.wantClosed(false)
		next := l.acquire(b, "next", 9*time.Second)
		fresh.send(grant(fresh.acquire("next"), 7))
		next.wantTicket()
		l.sleep(5 * time.Second)
		waiting.wantPending()
		p.send(grant(request, 6))
		waiting.wantTicket()
		p.wantClosed(true)
		l.sleep(refreshInterval)
		if n.dialCount() != 2 {
			l.Fatalf("dials: got %d, want 2", n.dialCount())
		}
		b.Close()
	})
}

func TestOldSessionStaysWhileServerRejectsNewToken(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, n, p := l.open(change)
		token.Store(new("new"))
		l.sleep(refreshInterval)
		refused := n.accept()
		refused.challenge("new")
		refused.send(wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)})
		refused.c.Close()
		p.wantClosed(false)
		a := l.acquire(b, "k", 9*time.Second)
		p.send(grant(p.acquire("k"), 7))
		a.wantTicket()
		l.sleep(refreshInterval)
		n.sessionWithToken("new", singleReady)
		p.wantClosed(true)
		b.Close()
	})
}

func TestUnsentCallsMoveToSessionWithNewToken(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, n, p := l.open(change)
		token.Store(new("new"))
		l.sleep(refreshInterval - time.Second)
		p.c.in.setCapacity(10)
		l.acquire(b, "sent", 9*time.Second)
		moved := l.acquire(b, "unsent", 9*time.Second)
		l.sleep(time.Second)
		fresh := n.sessionWithToken("new", singleReady)
		fresh.send(grant(fresh.acquire("unsent"), 7))
		moved.wantTicket()
	})
}

// So a failover finds an open session with the new token.
func TestStandbySessionsAreReplaced(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, nodes, peers := l.cluster(change)
		token.Store(new("new"))
		l.sleep(refreshInterval)
		for addr, n := range nodes {
			peers[addr].wantClosed(false)
			n.sessionWithToken("new", leaderIs("a:1")).settle()
			peers[addr].wantClosed(true)
		}
		b.Close()
	})
}

// A follower that rejects the new token keeps its old session, which serves after the failover.
func TestFailoverToNodeThatRejectsNewToken(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, nodes, peers := l.cluster(change)
		token.Store(new("new"))
		l.sleep(refreshInterval)
		for _, n := range nodes {
			p := n.accept()
			p.challenge("new")
			p.send(wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)})
			p.c.Close()
		}
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		a := l.acquire(b, "k", 9*time.Second)
		peers["b:1"].send(grant(peers["b:1"].acquire("k"), 7))
		a.wantTicket()
		b.Close()
	})
}

// Acquires on a replaced session have one second left after another node became the leader.
func TestReplacedSessionEndsAfterFailover(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, nodes, peers := l.cluster(change)
		waiting := l.acquire(b, "waits", 200*time.Second)
		peers["a:1"].acquire("waits")
		token.Store(new("new"))
		l.answerProbes(peers["a:1"], refreshInterval)
		nodes["a:1"].sessionWithToken("new", leaderIs("a:1")).settle()
		peers["a:1"].wantClosed(false)
		nodes["b:1"].sessionWithToken("new", leaderIs("b:1")).settle()
		waiting.wantError("indeterminate")
		waiting.wantTook(refreshInterval + retireTimeout)
		b.Close()
	})
}

// Tokens change often while all locks have waiters. Each acquire gets its lock and enough of its
// lease.
func TestRepeatedTokenChangesFailNoAcquire(t *testing.T) {
	for _, leader := range []string{"", "a:1"} {
		inLab(t, func(l *lab) {
			m := &model{
				l: l, rand: rand.New(rand.NewPCG(1, 1)), locks: map[string]*modelLock{}, sessions: map[*modelSession]bool{},
				leader: leader, neverBusy: true,
			}
			addrs := []string{testAddr}
			if leader != "" {
				addrs = []string{leader, "b:1", "c:1"}
			}
			for _, addr := range addrs {
				l.node(addr).auto = func(p *peer) { m.serve(addr, p) }
			}
			began := time.Now()
			b := l.broker(func(c *Config) {
				c.Addrs = addrs
				c.TokenFunc = func() ([]byte, error) { return fmt.Append(nil, time.Since(began)/(50*time.Second)), nil }
			})
			var callers sync.WaitGroup
			for i := range 100 {
				callers.Go(func() {
					for range 5 {
						ticket, err := b.Acquire(context.Background(), fmt.Sprint(i%3), 250*time.Second, 5*time.Second, 3*time.Second)
						if err != nil {
							l.Errorf("after %s: %v", time.Since(began), err)
							return
						}
						l.sleep(2 * time.Second)
						if err := ticket.Release(context.Background()); err != nil {
							l.Errorf("after %s: %v", time.Since(began), err)
						}
					}
				})
			}
			callers.Wait()
		})
	}
}

// The error must not look like a protocol error.
func TestErrorSaysThatTokenWasRemoved(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", 9*time.Second)
		p.acquire("k")
		p.send(wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)})
		a.wantError("indeterminate")
		wantText(l, a.err, "no longer accepts the client token")
	})
}

func TestUnchangedTokenReplacesNoSession(t *testing.T) {
	for name, change := range map[string]func(*Config){
		"fixed": func(*Config) {},
		"unchanged": func(c *Config) {
			c.TokenFunc = func() ([]byte, error) { return nil, nil }
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				_, n, p := l.open(change)
				l.sleep(10 * refreshInterval)
				p.wantClosed(false)
				p.wantClosed(false)
				if n.dialCount() != 1 {
					t.Errorf("dials: got %d, want 1", n.dialCount())
				}
			})
		})
	}
}

func TestUnreadableTokenEndsNoSession(t *testing.T) {
	inLab(t, func(l *lab) {
		var sealed atomic.Bool
		b, n, p := l.open(func(c *Config) {
			c.TokenFunc = func() ([]byte, error) {
				if sealed.Load() {
					return nil, errors.New("vault sealed")
				}
				return nil, nil
			}
		})
		sealed.Store(true)
		l.sleep(3 * refreshInterval)
		p.wantClosed(false)
		sealed.Store(false)
		l.sleep(3 * refreshInterval)
		p.wantClosed(false)
		_, _ = b, n
	})
}

// Otherwise, the entire wait on the old session would be subtracted from the lease.
func TestReplacedSessionIsStillProbed(t *testing.T) {
	inLab(t, func(l *lab) {
		token, change := rotatableToken()
		b, n, p := l.open(change)
		token.Store(new("new"))
		waiting := l.acquire(b, "waits", 200*time.Second) // its lease is 30 s
		request := p.acquire("waits")
		p.probes = true
		answerProbes := func(times int) {
			for range times {
				probe := p.release("waits", 0)
				p.send(answer(wire.OpNotCurrent, probe))
			}
		}
		answerProbes(int(refreshInterval / time.Second))
		n.sessionWithToken("new", singleReady)
		answerProbes(100)
		p.send(grant(request, 6))
		wantBetween(l, "time left", waiting.wantTicket().Remaining(), DefaultLease-2*time.Second, DefaultLease)
		b.Close()
	})
}
