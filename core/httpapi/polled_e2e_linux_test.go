package httpapi

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// polledNode is a leader with real sockets, whose readers run in the goroutine that polls.
type polledNode struct {
	*testNode
	log      *slowLog
	addr     string
	trusting *tls.Config // nil without TLS
}

// withPoller runs a test with and without TLS.
func withPoller(t *testing.T, test func(*testing.T, *polledNode)) {
	for name, hasTLS := range map[string]bool{"plain": false, "TLS": true} {
		t.Run(name, func(t *testing.T) {
			poller, err := rawsocket.NewPoller()
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(poller.Close)
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			n, c := &polledNode{addr: ln.Addr().String()}, Config{Adopt: poller.Adopt}
			if hasTLS {
				issuer := httptest.NewTLSServer(nil)
				issuer.Close()
				c.TLS = &tls.Config{Certificates: issuer.TLS.Certificates}
				n.trusting = &tls.Config{RootCAs: issuer.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs, ServerName: "127.0.0.1"}
			}
			n.testNode, n.log = startLeader(t, c, ln)
			test(t, n)
		})
	}
}

// dial returns a connection whose next request is read in the poller.
func (n *polledNode) dial() line {
	conn, err := net.Dial("tcp", n.addr)
	if err != nil {
		n.t.Fatal(err)
	}
	socket := conn
	n.t.Cleanup(func() { socket.Close() })
	conn.SetDeadline(time.Now().Add(testenv.Patience))
	if n.trusting != nil {
		conn = tls.Client(conn, n.trusting)
	}
	l := line{n.t, conn, bufio.NewReader(conn)}
	io.WriteString(l, getReady)
	l.want(200)
	return l
}

func (n *polledNode) awaitEntry() {
	n.t.Helper()
	testenv.Await(n.t, "an entry", func() bool { return n.log.inFlight.Load() != nil })
}

// commitAll commits each entry until the test ends.
func (n *polledNode) commitAll() {
	var committer sync.WaitGroup
	n.t.Cleanup(committer.Wait)
	committer.Go(func() {
		for pause(n.t.Context(), 100*time.Microsecond) {
			n.log.commit()
		}
	})
}

func TestPackageHTTPTakesOverAPolledConnection(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		n.commitAll()
		l := n.dial()
		io.WriteString(l, rawHead("acquire")+"Transfer-Encoding: chunked\r\n\r\nc\r\n"+`{"key": "k"}`+"\r\n0\r\n\r\n")
		l.want(200)
		io.WriteString(l, rawPost("acquire", patientAcquire))
		testenv.Await(t, "the waiter", func() bool { return n.service.Key("k").Waiters == 1 })
		l.Close()
		testenv.Await(t, "the waiter to leave", func() bool { return n.service.Key("k").Waiters == 0 })
	})
}

func TestLongBatchKeepsItsConnectionPolled(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		n.commitAll()
		l := n.dial()
		io.WriteString(l, rawPost("acquire", batchOf(freeKeys("k", maxBatchEntries)...)))
		_, grants := l.want(200)
		if got := strings.Count(grants, "valid_ms"); got != maxBatchEntries {
			t.Errorf("got %d grants", got)
		}
		io.WriteString(l, rawPost("acquire", `{"key": "k0"}`))
		l.want(409)
		if !n.isOnFastPath() {
			t.Error("the connection has left the fast path")
		}
	})
}

func TestPolledWaiterLeavesWithItsConnection(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		n.commitAll()
		l := n.dial()
		io.WriteString(l, rawPost("acquire", `{"key": "k"}`))
		l.want(200)
		io.WriteString(l, rawPost("acquire", patientAcquire))
		testenv.Await(t, "the waiter", func() bool { return n.service.Key("k").Waiters == 1 })
		l.Close()
		testenv.Await(t, "the end of the connection", func() bool { return len(n.api.OpenConnections()) == 0 })
		if waiters := n.service.Key("k").Waiters; waiters != 0 {
			t.Errorf("got %d waiters", waiters)
		}
	})
}

// Each of these requests must wait while an earlier one is not committed.
func TestPolledRequestThatWaitsHoldsUpNobody(t *testing.T) {
	acquire := rawPost("acquire", claimedTry)
	for name, onSameConnection := range map[string]bool{"the next request of a connection": true, "a copy of an acquire": false} {
		t.Run(name, func(t *testing.T) {
			withPoller(t, func(t *testing.T, n *polledNode) {
				first, second, other := n.dial(), n.dial(), n.dial()
				if onSameConnection {
					second = first
				}
				io.WriteString(first, acquire)
				n.awaitEntry()
				io.WriteString(second, acquire)
				for range 10 {
					io.WriteString(other, getReady)
					other.want(200)
				}
				n.commitAll()
				if onSameConnection {
					first.want(200)
				}
				second.want(200)
			})
		})
	}
}

// The goroutine that commits writes the answers, so it must never wait for a client.
func TestClientThatDoesNotReadDelaysNoCommit(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		deaf, other := n.dial(), n.dial()
		io.WriteString(deaf, rawPost("acquire", `{"key": "deaf"}`))
		n.awaitEntry()
		filling := n.fillSocket(firstID + 1)
		n.log.commit()

		n.commitAll()
		io.WriteString(other, rawPost("acquire", `{"key": "other"}`))
		other.want(200)

		socket := deaf.Conn
		if secure, ok := socket.(*tls.Conn); ok {
			socket = secure.NetConn()
		}
		_, err := io.CopyN(io.Discard, socket, filling)
		if err != nil {
			t.Fatal(err)
		}
		deaf.want(200)
	})
}

// fillSocket writes to a connection, below TLS, until the system accepts no more. It returns the number of bytes.
func (n *polledNode) fillSocket(id uint64) (filled int64) {
	n.api.conns.mu.Lock()
	c := n.api.conns.open[id]
	n.api.conns.mu.Unlock()
	for refusals := 0; refusals < 3; {
		sent, err := c.polled.TryWrite(make([]byte, 1<<16))
		if err != nil {
			n.t.Fatal(err)
		}
		filled += int64(sent)
		if sent == 0 {
			refusals++
			time.Sleep(50 * time.Millisecond) // an acknowledgement can make room again
		}
	}
	return filled
}

func TestPolledClientsTakeTurnsOnAKey(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		const rounds = 50
		n.commitAll()
		var inside sync.Mutex
		var clients sync.WaitGroup
		for range testConnections / 2 {
			l := n.dial()
			clients.Go(func() {
				for range rounds {
					io.WriteString(l, rawPost("acquire", `{"key": "k", "wait": "1m"}`))
					_, grant := l.want(200)
					isAlone := inside.TryLock()
					if !isAlone {
						t.Error("two clients hold the key")
						return
					}
					time.Sleep(100 * time.Microsecond)
					inside.Unlock()
					_, token, _ := strings.Cut(grant, `"token":`)
					token, _, _ = strings.Cut(token, ",")
					io.WriteString(l, rawPost("release", fmt.Sprintf(`{"key": "k", "token": %s}`, token)))
					l.want(200)
				}
			})
		}
		clients.Wait()
	})
}

// stallingObserver holds up each request that is invalid, until the test ends.
type stallingObserver struct {
	noObserver
	t          *testing.T
	hasStalled atomic.Bool
}

func (o *stallingObserver) HTTPAnswered(_, code string, _ bool) {
	if code == wire.CodeInvalid {
		o.hasStalled.Store(true)
		<-o.t.Context().Done()
	}
}

// A time zone is read from a file. The observer stands in for a slow disk, because it runs in the same goroutine.
func TestRequestWithATimeZoneHoldsUpNobody(t *testing.T) {
	withPoller(t, func(t *testing.T, n *polledNode) {
		observer := &stallingObserver{t: t}
		n.api.conns.mu.Lock() // a new connection takes this lock before it uses the observer
		n.api.Observer = observer
		n.api.conns.mu.Unlock()
		job, other := n.dial(), n.dial()
		io.WriteString(job, rawPost("acquire", `{"key": "k", "once_per": "1d", "zone": "Nowhere"}`))
		testenv.Await(t, "the search for the zone", observer.hasStalled.Load)
		io.WriteString(other, getReady)
		other.want(200)
	})
}
