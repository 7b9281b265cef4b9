package server

import (
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// heapGrowth is how many bytes the heap may grow with a thousand abusive connections. Each
// needs about 12 KiB, including the test's own end. The limit is twice as high.
const heapGrowth = 24 << 20

// abusiveClients are clients that try to exhaust the server. Each function returns when the
// server closes the connection, or when done is closed.
var abusiveClients = []struct {
	name   string
	count  int
	in     bool        // authenticates first
	reason CloseReason // of all these connections; empty if it varies
	make   func(c *client, done <-chan struct{})
}{
	{"garbage instead of frames", 20, true, ClosedOp, func(c *client, done <-chan struct{}) {
		flood(c.nc, strings.Repeat("\x00\xff garbage ", 1000), 10<<20)
	}},
	{"a frame of 10 MB", 5, true, ClosedLine, func(c *client, done <-chan struct{}) {
		flood(c.nc, acquire(strings.Repeat("x", 64<<10), 0, 1, 7)[:64<<10], 10<<20)
	}},
	{"half frames", 20, true, ClosedRequest, func(c *client, done <-chan struct{}) {
		flood(c.nc, acquire("k", 0, 1, 7)[:10], 10)
		untilClosed(c.nc, done)
	}},
	{"endless requests without reading the replies", 5, true, ClosedSlow, func(c *client, done <-chan struct{}) {
		flood(c.nc, strings.Repeat(release("k", 0), 1000), 1<<30)
	}},
	{"as many waiters as possible", 5, true, "", func(c *client, done <-chan struct{}) {
		flood(c.nc, strings.Repeat(acquire("crowded", 255, 1, 7), 1000), 256<<10)
		untilClosed(c.nc, done)
	}},
	{"a byte a second", 20, true, "", func(c *client, done <-chan struct{}) {
		writeSlowly(c.nc, acquire("slow", 0, 1, 7)[:8])
		untilClosed(c.nc, done)
	}},
	{"silence", 1000, false, "", func(c *client, done <-chan struct{}) { untilClosed(c.nc, done) }},
	{"garbage instead of a digest", 20, false, "", func(c *client, done <-chan struct{}) {
		flood(c.nc, strings.Repeat("\x00\xff garbage ", 1000), 10<<20)
	}},
	{"a line of 10 MB instead of a digest", 5, false, "", func(c *client, done <-chan struct{}) {
		flood(c.nc, strings.Repeat("x", 64<<10), 10<<20)
	}},
	{"wrong tokens", 20, false, "", func(c *client, done <-chan struct{}) {
		flood(c.nc, "wrong\n", len("wrong\n"))
		untilClosed(c.nc, done)
	}},
}

// flood sends data repeatedly, until the server closes the connection or limit bytes were
// sent.
func flood(nc net.Conn, data string, limit int) {
	nc.SetWriteDeadline(time.Now().Add(20 * time.Second))
	piece := []byte(data)
	for sent := 0; sent < limit; sent += len(piece) {
		if _, err := nc.Write(piece); err != nil {
			return
		}
	}
}

// untilClosed waits until the server closes the connection.
func untilClosed(nc net.Conn, done <-chan struct{}) {
	for closed := false; !closed; {
		select {
		case <-done:
			return
		default:
		}
		nc.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		_, err := nc.Read(make([]byte, 512))
		timeout, _ := err.(net.Error)
		closed = err != nil && (timeout == nil || !timeout.Timeout())
	}
}

// While abusive clients are connected, an existing client is served, new clients can
// connect, and memory stays limited.
func TestAbusiveClientsDontAffectOthers(t *testing.T) {
	// Small socket buffers, so that the server soon detects clients that don't read.
	s := newTCPServer(t, Config{}, func(c *net.TCPConn) { c.SetWriteBuffer(64 << 10) })
	good := s.connect()
	before := heap()
	done := make(chan struct{})
	var abuse sync.WaitGroup
	for _, test := range abusiveClients {
		for range test.count {
			c := s.dial()
			if test.in {
				c.authenticate("")
			}
			abuse.Go(func() {
				defer c.nc.Close()
				test.make(c, done)
			})
		}
	}
	peak, rounds, newClients := uint64(0), 0, 0
	looked := time.Now()
	for end := looked.Add(time.Minute); time.Now().Before(end) && stillConnected(s) != ""; rounds++ {
		token := acquireLock(good, "good", rounds)
		good.send(release("good", token))
		good.expect(released("good", token))
		if time.Since(looked) > 100*time.Millisecond {
			looked = time.Now()
			peak = max(peak, heap())
			if canConnect(s) {
				newClients++
			}
		}
		time.Sleep(time.Millisecond)
	}
	close(done)
	abuse.Wait()
	if peak > before+heapGrowth {
		t.Errorf("the heap grew by %d KiB, want at most %d", (peak-before)>>10, heapGrowth>>10)
	}
	if newClients == 0 {
		t.Error("no new client could connect")
	}
	if what := stillConnected(s); what != "" {
		t.Errorf("still connected: %s", what)
	}
	testenv.Await(t, "only the good client is left", func() bool { return s.server.Connections() == 1 })
	testenv.Await(t, "the goroutines have ended", func() bool { return runtime.NumGoroutine() < 50 })
	t.Logf("%d round trips, %d new clients, %d KiB of heap, closed: %v", rounds, newClients, (int(peak)-int(before))>>10, s.observer.reasons())
}

// stillConnected returns the name of an abusive client that should have been disconnected,
// or "".
func stillConnected(s *tcpServer) string {
	closed := s.observer.reasons()
	for _, test := range abusiveClients {
		if test.reason != "" && closed[test.reason] < test.count {
			return test.name
		}
	}
	return ""
}

// acquireLock acquires a lock and returns its token.
func acquireLock(c *client, key string, owner int) uint64 {
	c.t.Helper()
	c.send(acquire(key, 0, 250, uint64(owner)))
	got := replies(c.t, c.read(len(granted(key, 0, 0))))
	if len(got) != 1 || got[0].Owner != uint64(owner) || got[0].Token == 0 {
		c.t.Fatalf("good client: got %v, want a grant", got)
	}
	return got[0].Token
}

// canConnect reports whether a new client can complete the handshake. It can fail, because
// other new connections may displace this one.
func canConnect(s *tcpServer) bool {
	nc, err := net.Dial("tcp", s.addr)
	if err != nil {
		return false
	}
	defer nc.Close()
	nc.SetDeadline(time.Now().Add(5 * time.Second))
	line := make([]byte, len("SHA-256 \n")+wire.NonceLen)
	if _, err := io.ReadFull(nc, line); err != nil {
		return false
	}
	c := &client{}
	copy(c.nonce[:], line[len("SHA-256 "):])
	nc.Write([]byte(c.digest("")))
	_, err = io.ReadFull(nc, line[:1])
	return err == nil
}

// heap returns the allocated bytes.
func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
