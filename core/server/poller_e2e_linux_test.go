package server

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These tests cover the invariant of conn.readRequests: a reader that waits holds up neither another connection nor the
// goroutine that polls.

// Without this, the proposing loop would never take over.
var _ replica.Polled = (*conn)(nil)

// polledServer is a server with a Poller.
type polledServer struct {
	*tcpServer
	service *spyService
	polls   *atomic.Int64 // of the goroutine that has taken over; nil if there is none
}

// withPoller runs a test while the Poller polls by itself, while another goroutine has taken over, and with TLS.
func withPoller(t *testing.T, test func(t *testing.T, start func(Service, Config) *polledServer)) {
	for _, name := range []string{"background", "taken over", "taken over with TLS"} {
		t.Run(name, func(t *testing.T) {
			test(t, func(svc Service, cfg Config) *polledServer {
				poller := newPoller(t)
				cfg.Adopt = poller.Adopt
				s := &polledServer{service: &spyService{Service: svc}}
				if name != "background" {
					s.polls = takeOver(t, poller)
				}
				var trusting *tls.Config
				if name == "taken over with TLS" {
					cfg.TLS, trusting = testTLS(t)
				}
				s.tcpServer = newTCPServerWith(t, s.service, cfg, func(c *net.TCPConn) { c.SetWriteBuffer(4096) })
				s.tls = trusting
				return s
			})
		})
	}
}

// takeOver polls like the proposing loop until the end of the test, and counts the polls.
func takeOver(t *testing.T, p *rawsocket.Poller) *atomic.Int64 {
	var polls atomic.Int64
	var stop atomic.Bool
	var loop sync.WaitGroup
	loop.Go(func() {
		for !stop.Load() {
			p.TakeOver(2 * time.Millisecond)
			p.Poll()
			polls.Add(1)
			time.Sleep(50 * time.Microsecond)
		}
	})
	t.Cleanup(func() {
		stop.Store(true)
		loop.Wait()
	})
	return &polls
}

// spyService passes each name that a client sends to a function of the test, which runs in the reader.
type spyService struct {
	Service
	onName atomic.Pointer[func()]
}

func (s *spyService) Identify(*service.Session, string) { (*s.onName.Load())() }

// inReader calls f in the reader of a client's connection, and waits for that.
func (s *polledServer) inReader(c *client, f func(*conn)) {
	s.t.Helper()
	of := s.connOf(c)
	var done atomic.Bool
	s.service.onName.Store(new(func() { f(of); done.Store(true) }))
	c.send(identify("test"))
	testenv.Await(s.t, "the reader has handled the request", done.Load)
}

// connOf returns the server's end of a connection.
func (s *polledServer) connOf(c *client) (found *conn) {
	s.server.each(func(other *conn) {
		if other.socket.RemoteAddr().String() == c.nc.LocalAddr().String() {
			found = other
		}
	})
	return found
}

// enterPoller returns when a polling goroutine has run the client's reader. So one will also run it for the next request.
func (s *polledServer) enterPoller(c *client) {
	s.t.Helper()
	testenv.Await(s.t, "a polling goroutine runs the reader", func() (inPoller bool) {
		s.inReader(c, func(c *conn) { inPoller = c.socket.inPoller() })
		return inPoller
	})
}

// expectOthersServed checks that a client gets an answer to a probe, and that Poll returns.
func (s *polledServer) expectOthersServed(other *client, answer string) {
	s.t.Helper()
	for range 3 { // the first probe may overtake the request that blocks
		other.send(release("probe", 0))
		other.expect(answer)
	}
	if s.polls != nil {
		before := s.polls.Load()
		testenv.Await(s.t, "Poll returns", func() bool { return s.polls.Load() > before })
	}
}

// fullSocket is like that of a client that doesn't read, but no timeout ends the wait for it.
type fullSocket struct {
	*rawsocket.Polled
	blocked atomic.Bool
	resume  context.CancelFunc
	resumed <-chan struct{}
}

func (*fullSocket) TryWrite([]byte) (int, error) { return 0, nil }

func (s *fullSocket) Write(b []byte) (int, error) {
	s.blocked.Store(true)
	<-s.resumed
	s.SetWriteDeadline(time.Time{})
	return s.Polled.Write(b)
}

// fill makes the writes to a client wait, until the test resumes them or ends.
func (s *polledServer) fill(c *client) *fullSocket {
	stalled, resume := context.WithCancel(s.t.Context())
	full := &fullSocket{resume: resume, resumed: stalled.Done()}
	s.inReader(c, func(c *conn) {
		full.Polled = c.socket.polled
		c.socket.Conn, c.socket.direct = full, full
	})
	s.enterPoller(c)
	return full
}

// Each case makes the reader wait for a write in another place.
func TestPolledReaderThatWaitsForItsClientHoldsUpNobody(t *testing.T) {
	const many = wire.MaxPendingReplies + 2*wire.MaxWriteBatch
	for _, test := range []struct{ name, requests, replies string }{
		{"one reply", release("k", 1), released("k", 1)},
		{"early flush", strings.Repeat(release("k", 1), earlyFlush+1), strings.Repeat(released("k", 1), earlyFlush+1)},
		{"full queue", acquire("k", 0, 1, 1), timeouts(many)},
		{"last frame", "Z\n", "Ebad_op\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
				svc := answering()
				svc.onAcquire = func(sink service.Sink, _ service.Acquire) { decide(sink, many) }
				s := start(svc, Config{})
				c, other := s.connect(), s.connect()
				full := s.fill(c)
				c.send(test.requests)
				testenv.Await(t, "a write is blocked", full.blocked.Load)
				s.expectOthersServed(other, released("probe", 0))
				full.resume()
				c.expect(test.replies)
			})
		})
	}
}

// TLS answers a broken record with an alert, from inside its read.
func TestPolledReadThatWritesHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s := start(answering(), Config{})
		c, other := s.connect(), s.connect()
		full := s.fill(c)
		c.send(release("k", 1))
		testenv.Await(t, "a write is blocked", full.blocked.Load)
		c.nc.Write([]byte("\x17\x03\x03\x00\x01\n"))
		s.expectOthersServed(other, released("probe", 0))
	})
}

func TestLongestBatchFitsIntoTheUnsentWrites(t *testing.T) {
	server, trusting := testTLS(t)
	s := &polledServer{service: &spyService{Service: answering()}}
	s.tcpServer = newTCPServerWith(t, s.service, Config{TLS: server, Adopt: newPoller(t).Adopt})
	s.tls = trusting
	c := s.connect()
	s.fill(c)
	_, err := s.connOf(c).stream.Write(make([]byte, wire.MaxWriteBatch*(wire.MaxReplyBody+wire.MaxFrame)))
	if err != nil {
		t.Error(err)
	}
}

func TestBurstWithoutRepliesLeavesThePollingGoroutine(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		const burst = maxPolledRequests + 4 // fits into one read of TLS
		s := start(answering(), Config{})
		c := s.connect()
		s.enterPoller(c)
		of := s.connOf(c)
		var handled, inPoller atomic.Int64
		s.service.onName.Store(new(func() {
			if of.socket.inPoller() {
				inPoller.Add(1)
			}
			handled.Add(1)
		}))
		c.sendInOnePacket(slices.Repeat([]string{identify("test")}, burst))
		testenv.Await(t, "the burst is handled", func() bool { return handled.Load() == burst })
		if got := inPoller.Load(); got > maxPolledRequests {
			t.Errorf("the polling goroutine handled %d requests, want at most %d", got, maxPolledRequests)
		}
	})
}

// sendInOnePacket gives each request its own TLS record, but the server receives all of them at once.
func (c *client) sendInOnePacket(requests []string) {
	c.t.Helper()
	raw, err := c.nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		c.t.Fatal(err)
	}
	cork := func(on int) {
		raw.Control(func(fd uintptr) { unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_CORK, on) })
	}
	cork(1)
	defer cork(0)
	for _, request := range requests {
		c.send(request)
	}
}

func TestPolledClientThatDoesNotReadIsClosed(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		t.Parallel()
		const many = 100_000 // more than the buffers hold
		svc := answering()
		svc.onAcquire = func(sink service.Sink, _ service.Acquire) { decide(sink, many) }
		s := start(svc, Config{})
		c, other := s.connect(), s.connect()
		s.enterPoller(c)
		c.send(acquire("k", 0, 1, 1))
		testenv.Await(t, "the client is closed as slow", func() bool {
			s.expectOthersServed(other, released("probe", 0))
			return s.observer.reasons()[ClosedSlow] == 1
		})
	})
}

// startLeader starts a leader with room for one release in flight, and connects two clients. It commits nothing by itself.
func startLeader(t *testing.T, start func(Service, Config) *polledServer) (s *polledServer, c, other *client, commit func()) {
	p := &fakeCluster{local: local.New(1)}
	limits := service.DefaultLimits()
	limits.Releases = 1
	svc := service.New(p, service.Config{Limits: limits, Clustered: true})
	t.Cleanup(svc.Close)
	svc.Lead("n1:1")
	s = start(svc, Config{})
	c, other = s.dial(), s.dial()
	for _, c := range []*client{c, other} {
		c.challenge()
		c.send(c.digest(""))
		c.expect("Ln1:1\n")
	}
	s.enterPoller(c)
	return s, c, other, func() {
		var out *lock.Outcome
		testenv.Await(t, "an entry is proposed", func() bool {
			out = p.apply()
			return out != nil
		})
		svc.Applied(out)
		svc.Next()
	}
}

// blockInService makes a client's reader wait for a commit. The service flushes the answer to the probe before it waits.
func blockInService(c *client) {
	c.t.Helper()
	c.send(release("k", 0) + release("a", 1) + release("b", 2))
	c.expect(notCurrent("k", 0))
}

func TestPolledReaderThatWaitsForACommitHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s, c, other, commit := startLeader(t, start)
		blockInService(c)
		s.expectOthersServed(other, notCurrent("probe", 0))
		commit()
		c.expect(notCurrent("a", 1))
		commit()
		c.expect(notCurrent("b", 2))
	})
}

func TestPolledReaderWithHeldProbesHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s, c, other, commit := startLeader(t, start)
		c.send(acquire("k", 0, 100, 1) + strings.Repeat(release("k", 0), wire.MaxPendingReplies-1))
		s.enterPoller(c)
		c.send(release("k", 0))
		s.expectOthersServed(other, notCurrent("probe", 0))
		commit()
		c.expect(granted("k", 1, 1) + strings.Repeat(notCurrent("k", 0), wire.MaxPendingReplies))
	})
}

// shutGate delays clients with an unknown token until the end of the test.
type shutGate struct {
	end     context.Context
	waiting atomic.Bool
}

func (g *shutGate) Wait(context.Context) {}

func (g *shutGate) Recheck(context.Context) {
	g.waiting.Store(true)
	<-g.end.Done()
}

func TestPolledHandshakeThatWaitsHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		gate := &shutGate{end: t.Context()}
		s := start(answering(), Config{Gate: gate})
		c := s.dial()
		c.challenge()
		other := s.connect()
		c.send(c.digest("wrong"))
		testenv.Await(t, "the client waits at the gate", gate.waiting.Load)
		s.expectOthersServed(other, released("probe", 0))
	})
}

func TestPolledIncompleteFrameHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s := start(answering(), Config{})
		c, other := s.connect(), s.connect()
		s.enterPoller(c)
		c.send(release("a", 1) + release("b", 2)[:5])
		c.expect(released("a", 1))
		s.expectOthersServed(other, released("probe", 0))
		c.nc.(*net.TCPConn).CloseWrite() // has the same result as the frame's timeout
		c.expect(string(errorReply(wire.BadRequest).Append(nil)))
		c.expectEnd()
	})
}

func TestPolledRequestsBeforeTheCloseAreAnswered(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s := start(answering(), Config{})
		c := s.connect()
		s.enterPoller(c)
		c.send(release("a", 1) + release("b", 2))
		c.nc.(*net.TCPConn).CloseWrite()
		c.expect(released("a", 1) + released("b", 2))
		c.expectEnd()
		testenv.Await(t, "the close is counted", func() bool { return s.observer.reasons()[ClosedByClient] == 1 })
	})
}

// An idle connection ends at once. One that waits for a commit ends with the context.
func TestShutdownEndsPolledConnections(t *testing.T) {
	withPoller(t, func(t *testing.T, start func(Service, Config) *polledServer) {
		s, c, idle, _ := startLeader(t, start)
		blockInService(c)
		ctx, giveUp := context.WithCancel(t.Context())
		defer giveUp()
		var shutdown sync.WaitGroup
		shutdown.Go(func() { s.server.Shutdown(ctx) })
		idle.expectEnd()
		giveUp()
		c.expectEnd()
		shutdown.Wait()
		if got := s.observer.reasons(); got[ClosedDrain] != 2 {
			t.Errorf("closed connections: got %v, want two that were drained", got)
		}
	})
}

func TestConnectionThatThePollerRejectsIsServed(t *testing.T) {
	p := newPoller(t)
	p.Close()
	c := newTCPServerWith(t, answering(), Config{Adopt: p.Adopt}).connect()
	c.send(release("k", 1))
	c.expect(released("k", 1))
}
