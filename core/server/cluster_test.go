package server

import (
	"crypto/tls"
	"iter"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover cluster nodes: the ready frame, L, M, and how sessions end
// (docs/internals/PROTOCOL.md, sections 1 to 3).

// withAndWithoutTLS runs a test over a plain connection and over TLS. dial returns a client
// that has read the challenge.
func withAndWithoutTLS(t *testing.T, test func(t *testing.T, cfg Config, dial func(w *testServer) *client)) {
	server, trusting := testTLS(t)
	for name, cfg := range map[string]*tls.Config{"plain": nil, "TLS": server} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test(t, Config{TLS: cfg}, func(w *testServer) *client {
					c := w.dial()
					if cfg != nil {
						c.negotiate(trusting)
					}
					c.challenge()
					return c
				})
			})
		})
	}
}

// If the node knows its leader, the ready frame is an L. No empty frame precedes it.
func TestReadyFrameContainsTheLeader(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, cfg Config, dial func(w *testServer) *client) {
		w := newTestServerWith(t, &fakeService{leader: "n1.example:5225"}, cfg)
		c := dial(w)
		c.send(c.digest(""))
		c.expect("Ln1.example:5225\n")
	})
}

// Until the node knows its leader, it sends no ready frame and decodes no requests. Then it
// handles all of them in order.
func TestReadyFrameWaitsForTheLeader(t *testing.T) {
	for _, test := range []struct {
		name         string
		before, then string // what is sent before the frame and after it
	}{
		{"the client waits", "", release("a", 1) + release("b", 2)},
		{"the client has sent requests", release("a", 1) + release("b", 2), ""},
		{"the client has sent half a request", release("a", 1) + release("b", 2)[:5], release("b", 2)[5:]},
	} {
		t.Run(test.name, func(t *testing.T) {
			withAndWithoutTLS(t, func(t *testing.T, cfg Config, dial func(w *testServer) *client) {
				svc := answering()
				svc.noLeader = true
				w := newTestServerWith(t, svc, cfg)
				c := dial(w)
				c.send(c.digest("") + test.before)
				sink := svc.sink()
				received := len(c.end.unread())
				time.Sleep(time.Hour)
				if n := len(c.end.unread()); n != received || svc.count() > 0 {
					t.Fatalf("got %d bytes and %d decoded requests, want none", n-received, svc.count())
				}
				sink.Leader("n2:1")
				sink.Flush()
				c.expect("Ln2:1\n")
				c.send(test.then)
				c.expect(released("a", 1) + released("b", 2))
				synctest.Wait() // the write may not have returned yet
				if read, write := c.end.peer.deadlines(); !read.IsZero() || !write.IsZero() {
					t.Errorf("deadlines are still set: read %v, write %v", read, write)
				}
			})
		})
	}
}

// The server reads only one buffer before the ready frame. The rest is handled after it.
func TestManyRequestsBeforeTheReadyFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const n = 1000
		svc := answering()
		svc.noLeader = true
		w := newTestServerWith(t, svc, Config{})
		c := w.dial()
		c.challenge()
		c.send(c.digest("") + strings.Repeat(release("a", 1), n))
		sink := svc.sink()
		if left := len(c.end.peer.unread()); left == 0 {
			t.Error("the server read everything before the ready frame")
		}
		sink.Leader("n2:1")
		sink.Flush()
		c.expect("Ln2:1\n" + strings.Repeat(released("a", 1), n))
	})
}

// The server detects the close, and handles no requests.
func TestConnectionEndsBeforeTheReadyFrame(t *testing.T) {
	for _, test := range []struct {
		name   string
		end    func(w *testServer, c *client)
		reason CloseReason
	}{
		{"the client closes", func(_ *testServer, c *client) { c.end.Close() }, ClosedByClient},
		{"the client half-closes", func(_ *testServer, c *client) { c.closeWrite() }, ClosedByClient},
		{"the client resets", func(_ *testServer, c *client) { c.end.Reset() }, ClosedReset},
		{"the server stops", func(w *testServer, _ *client) { w.shutdown(time.Minute) }, ClosedDrain},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				svc := answering()
				svc.noLeader = true
				w := newTestServerWith(t, svc, Config{})
				c := w.dial()
				c.challenge()
				c.send(c.digest("") + release("a", 1))
				sink := svc.sink()
				test.end(w, c)
				time.Sleep(time.Minute)
				w.observer.expectClosed(t, map[CloseReason]int{test.reason: 1})
				if svc.count() > 0 || len(svc.left) != 1 {
					t.Errorf("got %d decoded requests and %d ended sessions, want 0 and 1", svc.count(), len(svc.left))
				}
				sink.Leader("n2:1") // too late, has no effect
				sink.Flush()
				synctest.Wait()
			})
		})
	}
}

// L frames are in order with the replies, and the last frame follows all of them.
func TestLeaderFramesAreOrderedWithReplies(t *testing.T) {
	for _, test := range []struct {
		name   string
		reason service.EndReason
		last   string
		closed CloseReason
	}{
		{"another node leads", service.EndMoved, "Mn2:1\n", ClosedMoved},
		{"no leader is known", service.EndNoLeader, "Eno_leader\n", ClosedNoLeader},
		{"the node can't serve", service.EndNotActive, "Enot_active\n", ClosedNotActive},
	} {
		t.Run(test.name, func(t *testing.T) {
			withAndWithoutTLS(t, func(t *testing.T, cfg Config, dial func(w *testServer) *client) {
				svc := &fakeService{leader: "n1:1"}
				w := newTestServerWith(t, svc, cfg)
				c := dial(w)
				c.send(c.digest(""))
				c.expect("Ln1:1\n")
				sink := svc.sink()
				want := ""
				for i := range uint64(100) { // more than one write
					sink.Deliver(service.Answer{Outcome: service.Granted, Key: "k", Token: i, Owner: i})
					sink.Leader("n2:1")
					sink.Deliver(service.Answer{Outcome: service.Busy, Key: "k", Owner: i})
					want += granted("k", i, i) + "Ln2:1\n" + busy("k", i)
				}
				sink.End(test.reason, "n2:1")
				sink.End(service.EndNotActive, "") // the first reason is kept
				sink.Flush()
				c.expect(want + test.last)
				c.expectEnd()
				c.end.Close()
				synctest.Wait()
				w.observer.expectClosed(t, map[CloseReason]int{test.closed: 1})
			})
		})
	}
}

// The longest address fits in a frame, and a full batch of such frames can be written.
func TestTheLongestAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		addr := strings.Repeat("x", wire.MaxAddr-5) + ":5225"
		svc := &fakeService{leader: addr}
		w := newTestServerWith(t, svc, Config{})
		c := w.dial()
		c.challenge()
		c.send(c.digest(""))
		c.expect("L" + addr + "\n")
		sink := svc.sink()
		for range wire.MaxWriteBatch {
			sink.Leader(addr)
		}
		sink.Flush()
		c.expect(strings.Repeat("L"+addr+"\n", wire.MaxWriteBatch))
	})
}

// fakeCluster is a Proposer like that of a cluster: the test decides when it applies an
// entry, in another goroutine.
type fakeCluster struct {
	mu      sync.Mutex
	local   *local.Proposer
	pending *lock.Entry
}

func (p *fakeCluster) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending = &lock.Entry{Elapsed: e.Elapsed, Commands: slices.Clone(e.Commands)}
	return nil, false
}

func (p *fakeCluster) Current(key string, at time.Duration) (lock.Grant, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local.Current(key, at)
}

func (p *fakeCluster) Keys() iter.Seq[string] {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Values(slices.Collect(p.local.Keys()))
}

func (p *fakeCluster) Oldest(limit int) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local.Oldest(limit)
}

func (p *fakeCluster) Len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local.Len()
}

func (p *fakeCluster) NextDeadline() (time.Duration, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local.NextDeadline()
}

func (p *fakeCluster) Summary() lock.Summary {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.local.Summary()
}

func (p *fakeCluster) Read(f func(*lock.Machine)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.local.Read(f)
}

// apply applies the pending entry, if there is one.
func (p *fakeCluster) apply() *lock.Outcome {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending == nil {
		return nil
	}
	out, _ := p.local.Propose(p.pending)
	p.pending = nil
	return out
}

// commit applies entries until none is pending.
func (p *fakeCluster) commit(svc *service.Service) {
	for out := p.apply(); out != nil; out = p.apply() {
		svc.Applied(out)
		svc.Next()
		synctest.Wait()
	}
}

// newTestClusterNode returns a cluster node that doesn't know its leader yet.
func newTestClusterNode(t *testing.T) (*testServer, *fakeCluster) {
	p := &fakeCluster{local: local.New(1)}
	svc := service.New(p, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	t.Cleanup(svc.Close)
	w := newTestServerWith(t, svc, Config{})
	w.service = svc
	return w, p
}

// Clients connect before a leader is elected, are served, and are redirected to the next
// leader. A session without unanswered requests stays open.
func TestChangeOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, p := newTestClusterNode(t)
		idle, active := w.dial(), w.dial()
		for _, c := range []*client{idle, active} {
			c.challenge()
			c.send(c.digest(""))
		}
		active.send(acquire("k", 0, 100, 1))
		synctest.Wait()
		idle.expectNothing()
		active.expectNothing()
		w.service.Elected()
		w.service.Lead("n1:1")
		idle.expect("Ln1:1\n")
		active.expect("Ln1:1\n")
		synctest.Wait()
		p.commit(w.service)
		active.expect(granted("k", 1, 1))

		idle.send(acquire("k", 100, 100, 2)) // waits in the queue
		active.send(release("other", 1))     // is proposed
		synctest.Wait()
		w.service.Follow("n2:1")
		idle.expect(busy("k", 2) + "Ln2:1\n")
		active.expect("Mn2:1\n")
		active.expectEnd()

		idle.send(acquire("k", 100, 100, 3))
		idle.expect("Mn2:1\n")
		idle.expectEnd()
		idle.end.Close()
		active.end.Close()
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedMoved: 2})
	})
}

// When the leader steps down, a connection with 1500 waiters gets all its replies at once.
// That must not close it as a slow connection.
func TestManyRepliesAtAChangeOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const waiters = 1500
		w, p := newTestClusterNode(t)
		w.service.Lead("n1:1")
		holder, c := w.dial(), w.dial()
		for _, c := range []*client{holder, c} {
			c.challenge()
			c.send(c.digest(""))
			c.expect("Ln1:1\n")
		}
		holder.send(acquire("k", 0, 100, 0))
		synctest.Wait()
		p.commit(w.service)
		requests, size := "", 0
		for i := range uint64(waiters) {
			requests += acquire("k", 100, 100, i)
			size += len(busy("k", i))
		}
		c.send(requests)
		synctest.Wait()
		w.service.Follow("n2:1")
		answers := replies(t, c.read(size+len("Ln2:1\n")))
		for i, a := range answers {
			if want := wire.OpBusy; i < waiters && a.Op != want {
				t.Fatalf("reply %d: got %v, want %v", i, a.Op, want)
			}
		}
		if last := answers[len(answers)-1]; len(answers) != waiters+1 || last.Op != wire.OpLeader {
			t.Fatalf("got %d frames, the last %v, want the leader after %d replies", len(answers), last.Op, waiters)
		}
		w.service.Lead("n1:1")
		c.expect("Ln1:1\n")
		c.send(release("k", 0))
		c.expect(notCurrent("k", 0))
	})
}

// A draining node sends not_active only to sessions with unanswered requests. The others
// get the address of the new leader.
func TestClusterNodeDrains(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := newTestClusterNode(t)
		w.service.Lead("n1:1")
		idle, waits, unanswered := w.dial(), w.dial(), w.dial()
		for _, c := range []*client{idle, waits, unanswered} {
			c.challenge()
			c.send(c.digest(""))
			c.expect("Ln1:1\n")
		}
		unanswered.send(acquire("k", 0, 100, 1))
		synctest.Wait()
		waits.send(acquire("k", 100, 100, 2))
		synctest.Wait()
		w.server.StopAccepting()
		w.service.Drain()
		waits.expect(busy("k", 2))
		w.service.Retire()
		w.service.Follow("n2:1")
		go w.shutdown(time.Minute)
		unanswered.expect("Enot_active\n")
		idle.expect("Ln2:1\n")
		waits.expect("Ln2:1\n")
		for _, c := range []*client{idle, waits, unanswered} {
			c.expectEnd()
			c.end.Close()
		}
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedNotActive: 1, ClosedDrain: 2})
	})
}

// The service holds back the answers to probes while a grant is in progress. They count as
// waiting replies, so the server stops reading at the limit.
func TestHeldProbesCountAsPendingReplies(t *testing.T) {
	for name, decide := range map[string]func(w *testServer, p *fakeCluster){
		"the grant is made":      func(w *testServer, p *fakeCluster) { p.commit(w.service) },
		"the node steps down":    func(w *testServer, _ *fakeCluster) { w.service.Follow("n2:1") },
		"the shutdown times out": func(w *testServer, _ *fakeCluster) { w.shutdown(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const probes = 3000
				w, p := newTestClusterNode(t)
				w.service.Lead("n1:1")
				c := w.dial()
				c.challenge()
				c.send(c.digest(""))
				c.expect("Ln1:1\n")
				c.send(acquire("k", 0, 100, 1))
				synctest.Wait()
				c.send(strings.Repeat(release("k", 0), probes))
				time.Sleep(time.Minute)
				c.expectNothing()
				read := probes - (len(c.end.peer.unread())+wire.ReadBuffer)/len(release("k", 0))
				if read > wire.MaxPendingReplies {
					t.Errorf("at least %d probes were read, want at most %d", read, wire.MaxPendingReplies)
				}
				decide(w, p)
				switch name {
				case "the grant is made":
					c.expect(granted("k", 1, 1) + strings.Repeat(notCurrent("k", 0), probes))
				case "the node steps down":
					c.expect("Mn2:1\n")
					c.expectEnd()
				}
				c.end.Close()
			})
		})
	}
}

// The holder has the name of the client token and the remote address. Both are truncated
// separately, to whole characters.
func TestHolder(t *testing.T) {
	remote := &net.TCPAddr{IP: net.IPv6loopback, Port: 4711}
	for client, want := range map[string]string{
		"":                              "",
		"shop":                          "shop",
		"sh\xffp":                       "sh?p",
		strings.Repeat("x", 129):        strings.Repeat("x", 128),
		"x" + strings.Repeat("ü", 64):   "x" + strings.Repeat("ü", 63),
		strings.Repeat("世", 43) + "abc": strings.Repeat("世", 42),
	} {
		if got := holder(client, remote); got != (lock.Holder{Name: want, Addr: "[::1]:4711"}) {
			t.Errorf("token %q: got holder %+v, want name %q", client, got, want)
		}
	}
	longest := &net.TCPAddr{IP: net.ParseIP("fe80:1111:2222:3333:4444:5555:6666:7777"), Port: 65535, Zone: "interface-name1"}
	if got := holder("", longest).Addr; got != longest.String() {
		t.Errorf("address %q: truncated to %q", longest, got)
	}
}

func TestServiceReceivesTheHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := answering()
		w := newTestServerWith(t, svc, Config{Tokens: tokensOf("s3cret")})
		w.dial().authenticate("s3cret")
		if want := (lock.Holder{Name: "token-s3cret", Addr: "mem"}); svc.holder != want {
			t.Errorf("got holder %+v, want %+v", svc.holder, want)
		}
	})
}
