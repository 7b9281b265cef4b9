package server

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// overTCPAndTLS runs a test over plain TCP, without and with a Poller, and over TLS.
func overTCPAndTLS(t *testing.T, test func(t *testing.T, start func(svc Service, cfg Config) *tcpServer)) {
	server, trusting := testTLS(t)
	t.Run("tcp", func(t *testing.T) {
		test(t, func(svc Service, cfg Config) *tcpServer { return newTCPServerFor(t, svc, cfg) })
	})
	t.Run("polled", func(t *testing.T) {
		test(t, func(svc Service, cfg Config) *tcpServer {
			cfg.Adopt = newPoller(t).Adopt
			return newTCPServerFor(t, svc, cfg)
		})
	})
	t.Run("tls", func(t *testing.T) {
		test(t, func(svc Service, cfg Config) *tcpServer {
			cfg.TLS = server
			s := newTCPServerFor(t, svc, cfg)
			s.tls = trusting
			return s
		})
	})
}

func newTCPServerFor(t *testing.T, svc Service, cfg Config) *tcpServer {
	if svc == nil {
		return newTCPServer(t, cfg)
	}
	return newTCPServerWith(t, svc, cfg)
}

func TestLockOverTheNetwork(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		s := start(nil, Config{})
		a, b := s.connect(), s.connect()
		a.send(acquire("k", 0, 250, 1))
		a.expect(granted("k", 1, 1))
		b.send("\n" + acquire("k", 100, 250, 2))
		b.send(release("other", 9))
		b.expect(notCurrent("other", 9)) // so its acquire is in the queue by now
		a.send(release("k", 1))
		a.expect(released("k", 1))
		b.expect(granted("k", 2, 2))
		b.stream.Close()
		c := s.connect()
		c.send(acquire("k", 0, 1, 3))
		c.expect(timedOut("k", 3)) // closing a connection ends no lease
	})
}

// A client with an invalid token receives the E, even if it sends requests without waiting
// for the answer.
func TestClientReceivesAuthFailedBeforeTheClose(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		s := start(nil, Config{Tokens: tokensOf("right")})
		c := s.dial()
		c.challenge()
		sent := time.Now()
		c.send(c.digest("wrong") + strings.Repeat(acquire("k", 0, 1, 7), 1000))
		c.expect("Eauth_failed\n")
		if took := time.Since(sent); took < wire.RefusalDelay {
			t.Errorf("rejected after %v, want at least 250 ms", took)
		}
		c.expectEnd()
	})
}

// One event decides 1500 acquires of a connection. All replies arrive, and the connection
// stays open.
func TestManyRepliesAtOnceOverTheNetwork(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		svc := answering()
		s := start(svc, Config{})
		c := s.connect()
		testenv.Await(t, "the session is open", func() bool { return svc.anySink() != nil })
		decide(svc.anySink(), 1500)
		c.expect(timeouts(1500))
		c.send(release("k", 1))
		c.expect(released("k", 1))
	})
}

// Many clients share few keys, so they write to each other's connections. No key has two
// holders, and tokens increase.
func TestManyHandOvers(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		const clients, keys, pairs = 16, 4, 100
		s := start(nil, Config{})
		var holders [keys]sync.Mutex
		var last [keys]uint64
		var all sync.WaitGroup
		for i := range clients {
			c := s.connect()
			all.Go(func() {
				k := i % keys
				key := fmt.Sprint("k", k)
				for range pairs {
					c.send(acquire(key, 255, 250, uint64(i)))
					got := replies(t, c.read(len(granted(key, 0, 0))))
					if len(got) != 1 || got[0].Op != wire.OpAcquire || got[0].Owner != uint64(i) {
						t.Errorf("client %d got %v", i, got)
						return
					}
					if !holders[k].TryLock() {
						t.Errorf("%s has two holders", key)
						return
					}
					if got[0].Token <= last[k] {
						t.Errorf("token %d of %s was granted after %d", got[0].Token, key, last[k])
					}
					last[k] = got[0].Token
					holders[k].Unlock()
					c.send(release(key, got[0].Token))
					c.expect(released(key, got[0].Token))
				}
			})
		}
		all.Wait()
	})
}

// Shutdown ends all connections, even while many clients connect.
func TestShutdownWhileManyClientsConnect(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		s := start(nil, Config{MaxConnections: 64})
		var storm sync.WaitGroup
		stop := make(chan struct{})
		for i := range 8 {
			storm.Go(func() {
				for {
					select {
					case <-stop:
						return
					default:
					}
					nc, err := net.Dial("tcp", s.addr)
					if err != nil {
						time.Sleep(time.Millisecond)
						continue
					}
					nc.SetDeadline(time.Now().Add(time.Duration(i) * 5 * time.Millisecond))
					nc.Read(make([]byte, 100))
					nc.Close()
				}
			})
		}
		time.Sleep(200 * time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), testenv.Patience)
		defer cancel()
		if err := s.server.Shutdown(ctx); err != nil {
			t.Errorf("Shutdown returned %v", err)
		}
		if left := s.server.Connections(); left != 0 {
			t.Errorf("got %d open connections, want 0", left)
		}
		close(stop)
		storm.Wait()
	})
}

func TestConnectionLimitOverTheNetwork(t *testing.T) {
	s := newTCPServer(t, Config{MaxConnections: 2})
	s.connect()
	s.connect()
	nc, err := net.Dial("tcp", s.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	nc.SetDeadline(time.Now().Add(testenv.Patience))
	if n, err := nc.Read(make([]byte, 1)); n > 0 || err == nil {
		t.Error("the server accepted a connection beyond the limit")
	}
	testenv.Await(t, "the close is counted", func() bool { return s.observer.reasons()[ClosedLimit] == 1 })
}

// The counters include direct writes and TLS.
func TestBytesOverTheNetworkAreCounted(t *testing.T) {
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		s := start(nil, Config{})
		c := s.connect()
		before := s.server.Stats()
		ask, answer := acquire("k", 0, 250, 1), granted("k", 1, 1)
		c.send(ask)
		c.expect(answer)
		c.send(release("k", 1)) // its reply guarantees that the previous bytes are counted
		c.expect(released("k", 1))
		after := s.server.Stats()
		if got, least := after.Received-before.Received, len(ask+release("k", 1)); got < uint64(least) {
			t.Errorf("received %d bytes, want at least %d", got, least)
		}
		if got, least := after.Sent-before.Sent, len(answer); got < uint64(least) {
			t.Errorf("sent %d bytes, want at least %d", got, least)
		}
	})
}
