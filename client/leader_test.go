package client

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover sessions and the leader (DESIGN.md).

func leaderIs(addr string) wire.Reply { return wire.Reply{Op: wire.OpLeader, Text: addr} }

// cluster creates the nodes a:1, b:1 and c:1, and a broker with a session to each. a:1 is the
// leader.
func (l *lab) cluster(change ...func(*Config)) (b *Broker, nodes map[string]*fakeNode, peers map[string]*peer) {
	l.Helper()
	addrs := []string{"a:1", "b:1", "c:1"}
	nodes, peers = map[string]*fakeNode{}, map[string]*peer{}
	for _, addr := range addrs {
		nodes[addr] = l.node(addr)
	}
	b = l.broker(append([]func(*Config){func(c *Config) { c.Addrs = addrs }}, change...)...)
	for _, addr := range addrs {
		peers[addr] = nodes[addr].session(leaderIs("a:1"))
	}
	peers["a:1"].settle()
	l.sleep(shortestRoundWait) // followers without the extension never say what they belong to
	synctest.Wait()
	return b, nodes, peers
}

func TestANodeHasOneSession(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		for range 100 {
			l.acquire(b, "k", 200*time.Second)
		}
		l.release(b, "held", 1)
		p.settle()
		if s := b.Stats(); n.dialCount() != 1 || s.Sessions != 1 || !s.Serving || p.pendingRequests() != 101 {
			l.Fatalf("got %d dials, %+v, %d requests; want one session with all 101", n.dialCount(), s, p.pendingRequests())
		}
	})
}

func TestClientSendsItsName(t *testing.T) {
	for name, want := range map[string]string{"billing on web-3": "billing on web-3", "": ProcessName("client.test")} {
		inLab(t, func(l *lab) {
			_, _, p := l.open(func(c *Config) { c.Name = name })
			p.wantNoRequests()
			if len(p.names) != 1 || p.names[0] != want {
				l.Fatalf("name: got %q, want %q", p.names, want)
			}
		})
	}
	if name := ProcessName("report.sh"); !strings.HasSuffix(name, fmt.Sprintf(" report.sh[%d]", os.Getpid())) {
		t.Errorf("name: got %q", name)
	}
	if name := ProcessName(strings.Repeat("é\n\xff", 100)); !wire.ValidName(name) || !strings.HasSuffix(name, fmt.Sprintf("[%d]", os.Getpid())) {
		t.Errorf("name: got %q", name)
	}
}

func TestSessionServesAfterReadyFrame(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		p := n.accept()
		p.challenge("")
		a := l.acquire(b, "k", 9*time.Second)
		synctest.Wait()
		p.wantNoRequests()
		p.send(singleReady)
		l.sleep(time.Second)
		p.acquire("k")
		a.wantPending()
	})
}

func TestSingleServerWithSeveralAddressesIsRejected(t *testing.T) {
	inLab(t, func(l *lab) {
		n1 := l.node("a:1")
		n2 := l.node("b:1")
		b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
		p := n1.session(singleReady)
		n2.session(singleReady)
		p.wantClosed(true)
		ctx, cancel := context.WithTimeout(l.Context(), time.Second)
		defer cancel()
		err := b.WaitReady(ctx)
		wantKinds(l, err, "not connected", "bad configuration")
		wantText(l, err, "a:1", "single server", "this is a single server, but several addresses are configured")
		// The client tries again with the longest backoff.
		firstDial := time.Now()
		for n1.dialCount() < 2 {
			l.sleep(time.Millisecond)
		}
		wantBetween(l, "time until the next dial", time.Since(firstDial), backoffLongest-10*time.Millisecond, backoffLongest+10*time.Millisecond)
	})
}

func TestSessionsToFollowersStayOpen(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		a := l.acquire(b, "k", 100*time.Second)
		r := peers["a:1"].acquire("k")
		l.answerProbes(peers["a:1"], time.Minute)
		for _, addr := range []string{"b:1", "c:1"} {
			peers[addr].wantNoRequests()
			peers[addr].wantClosed(false)
		}
		if s := b.Stats(); s.Sessions != 3 || !s.Serving {
			l.Fatalf("stats: got %+v, want 3 sessions, one of them serving", s)
		}
		peers["a:1"].send(grant(r, 1))
		a.wantTicket()
	})
}

func TestNodeServesOnlyAfterNamingItselfLeader(t *testing.T) {
	inLab(t, func(l *lab) {
		n1, n2 := l.node("a:1"), l.node("b:1")
		b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
		p1 := n1.session(leaderIs("b:1"))
		p2 := n2.session(leaderIs("a:1"))
		a := l.acquire(b, "k", 9*time.Second)
		l.sleep(time.Second)
		p1.wantNoRequests()
		p2.wantNoRequests()
		p2.send(leaderIs("b:1"))
		synctest.Wait()
		p2.acquire("k")
		p1.wantNoRequests()
		a.wantPending()
	})
}

func TestUnknownLeaderAddressIsDialed(t *testing.T) {
	for _, hint := range []wire.Reply{leaderIs("new:1"), {Op: wire.OpMoved, Text: "new:1"}} {
		inLab(t, func(l *lab) {
			n, learned := l.node(testAddr), l.node("new:1")
			b := l.broker()
			n.session(hint)
			p := learned.session(leaderIs("new:1"))
			l.acquire(b, "k", 9*time.Second)
			p.acquire("k")
		})
	}
}

func TestMovedReplyIsHint(t *testing.T) {
	inLab(t, func(l *lab) {
		_, _, p := l.open()
		learned := l.node("new:1")
		p.send(wire.Reply{Op: wire.OpMoved, Text: "new:1"})
		learned.session(leaderIs("new:1"))
	})
}

func TestInvalidHintIsIgnored(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		p := n.session(leaderIs("no address"))
		p.send(leaderIs("another"), leaderIs(":1"), leaderIs("x:99999"))
		synctest.Wait()
		p.wantClosed(false)
		if len(b.nodes) != 1 {
			l.Fatalf("nodes: got %d, want 1", len(b.nodes))
		}
	})
}

func TestHintsAddLimitedNumberOfNodes(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		p := n.session(singleReady)
		for i := range 1000 {
			p.send(leaderIs("10.0.0." + string(rune('0'+i%10)) + ":" + string(rune('1'+i/10%9)) + string(rune('0'+i/100))))
		}
		synctest.Wait()
		b.mu.Lock()
		got := len(b.nodes)
		b.unlock()
		if got > maxNodes {
			l.Fatalf("nodes: got %d, want at most %d", got, maxNodes)
		}
		l.sleep(time.Minute)
		b.mu.Lock()
		got = len(b.nodes)
		b.unlock()
		if got != 1 {
			l.Fatalf("nodes after a minute without answers: got %d, want 1", got)
		}
	})
}

func TestOldLeaderHasOneSecondToAnswer(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		answered := l.acquire(b, "answered", 9*time.Second)
		lost := l.acquire(b, "lost", 9*time.Second)
		old := peers["a:1"]
		r := old.acquire("answered")
		old.acquire("lost")
		old.send(leaderIs("b:1"))
		synctest.Wait()
		moved := l.acquire(b, "new", 9*time.Second)
		l.sleep(500 * time.Millisecond)
		old.wantNoRequests()
		old.send(grant(r, 7))
		answered.wantTicket()
		lost.wantPending()
		old.wantClosed(false)
		lost.wantError("indeterminate")
		lost.wantTook(time.Second)
		old.wantClosed(true)
		// The new leader serves only after it has named itself.
		moved.wantPending()
		next := peers["b:1"]
		next.wantNoRequests()
		next.send(leaderIs("b:1"))
		synctest.Wait()
		next.acquire("new")
	})
}

func TestNewLeaderRetiresEarlierSessions(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		a := l.acquire(b, "k", 9*time.Second)
		old := peers["a:1"]
		old.acquire("k")
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		l.acquire(b, "next", 9*time.Second)
		peers["b:1"].acquire("next") // without another handshake
		old.wantNoRequests()
		a.wantError("indeterminate")
		a.wantTook(time.Second)
		old.wantClosed(true)
	})
}

func TestRetiringSessionClosesWhenAllIsAnswered(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		a := l.acquire(b, "k", 9*time.Second)
		old := peers["a:1"]
		r := old.acquire("k")
		old.send(leaderIs("b:1"))
		l.sleep(100 * time.Millisecond)
		old.wantClosed(false)
		old.send(answer(wire.OpBusy, r))
		a.wantError("busy")
		l.sleep(2 * minSweepInterval)
		old.wantClosed(true)
	})
}

func TestUnsentCallsLeaveRetiringSession(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		old := peers["a:1"]
		old.c.in.setCapacity(10)
		l.acquire(b, "sent", 9*time.Second)
		l.acquire(b, "unsent", 9*time.Second)
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		peers["b:1"].acquire("unsent")
	})
}

func TestRepeatedLeaderFramesCloseNoSession(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		a := l.acquire(b, "k", 9*time.Second)
		peers["a:1"].acquire("k")
		for _, addr := range []string{"b:1", "c:1"} {
			peers[addr].send(leaderIs("a:1"), leaderIs("elsewhere:1"), leaderIs("a:1"))
		}
		peers["a:1"].send(leaderIs("a:1"))
		a.wantPending()
		peers["a:1"].wantClosed(false)
	})
}

func TestRejectedTokenIsRetriedWithLongestBackoff(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.auto = rejectToken
		b := l.broker()
		l.sleep(time.Second)
		if n.dialCount() != 1 {
			l.Fatalf("dials in a second: got %d, want 1", n.dialCount())
		}
		l.sleep(backoffLongest)
		if n.dialCount() != 2 {
			l.Fatalf("dials: got %d, want 2", n.dialCount())
		}
		// The server may accept the token after a rotation.
		n.set(func(n *fakeNode) { n.auto = grantEverything(singleReady) })
		if err := b.WaitReady(l.Context()); err == nil {
			l.Fatal("WaitReady succeeded before the backoff ended")
		}
		l.sleep(backoffLongest)
		wantKinds(l, b.WaitReady(l.Context()))
	})
}

func TestRejectedTokenIsReportedAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node("a:1").auto = rejectToken
		l.node("b:1").auto = rejectToken
		b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
		early := l.acquire(b, "k", 9*time.Second) // started before the first answer
		ready := l.begin(func(ctx context.Context, a *attempt) { a.err = b.WaitReady(ctx) })
		early.wantError("authentication refused")
		early.wantTook(wire.RefusalDelay)
		ready.wantError("authentication refused")
		ready.wantTook(wire.RefusalDelay)
		late := l.acquire(b, "k", 9*time.Second)
		late.wantError("authentication refused")
		late.wantTook(0)
	})
}

func TestReconnectingNeverStops(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.refuse = true
		l.broker()
		l.sleep(10 * time.Minute)
		n.l.mu.Lock()
		defer n.l.mu.Unlock()
		got := len(n.dials)
		if got < int(10*time.Minute/backoffLongest) || got > int(10*time.Minute/(backoffLongest/2))+10 {
			l.Fatalf("dials in ten minutes: got %d", got)
		}
	})
}

func TestBackoffDoublesWithJitter(t *testing.T) {
	for fails := range 100 {
		most := min(200*time.Millisecond<<min(fails, 8), 3200*time.Millisecond)
		seen := map[time.Duration]bool{}
		for range 50 {
			d := backoff(fails)
			wantBetween(t, "pause", d, max(most/2, 100*time.Millisecond), most)
			seen[d] = true
		}
		if len(seen) < 2 {
			t.Fatal("all pauses are equal; want jitter")
		}
	}
}

// This includes servers that close the connection after a promising start.
func TestNoServerCausesRapidDials(t *testing.T) {
	servers := map[string]func(p *peer){
		"closes":                       func(p *peer) { p.c.Close() },
		"closes after its ready frame": func(p *peer) { p.challengeAny(); p.send(singleReady); p.c.Close() },
		"leads and then not":           func(p *peer) { p.challengeAny(); p.send(leaderIs(testAddr), leaderIs("x:1")) },
		"M":                            func(p *peer) { p.challengeAny(); p.send(wire.Reply{Op: wire.OpMoved, Text: testAddr}) },
		"no challenge":                 func(p *peer) { p.raw("HTTP/1.1 400 Bad Request\n") },
		"an endless line":              func(p *peer) { p.raw("SHA-256 " + string(make([]byte, 10000))) },
		"a probe's answer": func(p *peer) {
			p.challengeAny()
			p.send(singleReady, wire.Reply{Op: wire.OpNotCurrent, Text: "k"})
			p.c.Close()
		},
		"E": func(p *peer) { p.challengeAny(); p.send(wire.Reply{Op: wire.OpError, Text: "no_leader"}) },
	}
	for name, serve := range servers {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				n := l.node(testAddr)
				n.auto = serve
				l.broker()
				l.sleep(10 * time.Second)
				most := 15 // the pauses double
				if name == "leads and then not" {
					most = 110 // each session counts as successful
				}
				if got := n.dialCount(); got > most {
					l.Fatalf("dials in 10 s: got %d, want at most %d", got, most)
				}
			})
		})
	}
}

func TestHandshakeTimesOutAfter10s(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		l.broker()
		p := n.accept()
		l.sleep(wire.HandshakeTimeout - time.Millisecond)
		p.wantClosed(false)
		l.sleep(2 * time.Millisecond)
		p.wantClosed(true)
	})
}

func TestReadyFrameMayTakeLongerThanHandshake(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		p := n.accept()
		p.challenge("")
		l.sleep(3 * wire.HandshakeTimeout)
		p.send(leaderReady)
		wantKinds(l, b.WaitReady(l.Context()))
		l.sleep(time.Hour) // the handshake's deadline must be gone
		p.wantClosed(false)
	})
}

func TestStalledWriteEndsSessionAfter10s(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.c.in.setCapacity(0)
		began := time.Now()
		l.release(b, "k", 7)
		for !p.isClosed() {
			l.sleep(time.Millisecond)
		}
		wantBetween(l, "time until the session was closed", time.Since(began), peerTimeout, peerTimeout+suspectTime+10*time.Millisecond)
	})
}

func TestEmptyFramesAreIgnored(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", 9*time.Second)
		r := p.acquire("k")
		p.raw("\n\n\n")
		p.send(singleReady, grant(r, 7), singleReady)
		a.wantTicket()
		p.wantClosed(false)
	})
}

func TestConcurrentRequestsShareOneWrite(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.c.in.setCapacity(0)
		for range 16 {
			l.acquire(b, "k", 9*time.Second)
		}
		h := p.c.in
		h.mu.Lock()
		before := h.writes
		h.mu.Unlock()
		h.setCapacity(10000)
		if p.pendingRequests() != 16 {
			l.Fatal("not all requests were sent")
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		if got := h.writes - before; got != 1 {
			l.Fatalf("writes for 15 requests: got %d, want 1", got)
		}
	})
}

func TestRepliesCanArriveInPieces(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "order-42", 9*time.Second)
		r := p.acquire("order-42")
		for _, c := range grant(r, 10).Append(nil) {
			p.raw(string([]byte{c}))
			l.sleep(time.Millisecond)
		}
		if a.wantTicket().Token() != 10 {
			l.Fatal("wrong token")
		}
	})
}

func TestRepliesCanArriveInAnyOrder(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		var attempts []*attempt
		var requests []wire.Request
		for range 10 {
			attempts = append(attempts, l.acquire(b, "same", 9*time.Second))
			requests = append(requests, p.acquire("same"))
		}
		for i := len(requests) - 1; i >= 0; i-- {
			p.send(grant(requests[i], uint64(100+i)))
		}
		for i, a := range attempts {
			if got := a.wantTicket(); got.Token() != uint64(100+i) {
				l.Fatalf("call %d: got token %d", i, got.Token())
			}
		}
	})
}

func TestLeaderEvents(t *testing.T) {
	inLab(t, func(l *lab) {
		var events []string
		b, _, peers := l.cluster(func(c *Config) {
			c.Events = func(e Event) {
				if e.Kind == EventLeader {
					events = append(events, e.Node)
				}
			}
		})
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		b.Close()
		if len(events) != 2 || events[0] != "a:1" || events[1] != "b:1" {
			l.Fatalf("leader events: got %v, want a:1 and b:1", events)
		}
	})
}

// A proxy may keep a session open although the server behind it is gone.
func TestSilentSessionToNewLeaderIsReplaced(t *testing.T) {
	inLab(t, func(l *lab) {
		b, nodes, peers := l.cluster()
		peers["a:1"].send(leaderIs("b:1"))
		peers["c:1"].send(leaderIs("b:1"))
		synctest.Wait()
		a := l.acquire(b, "k", time.Minute)
		l.sleep(silenceTimeout + suspectTime)
		peers["b:1"].wantClosed(true)
		p := nodes["b:1"].session(leaderIs("b:1"))
		p.send(grant(p.acquire("k"), 1))
		a.wantTicket()
		peers["c:1"].wantClosed(false)
	})
}
