package client

import (
	"context"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// lab is a synctest bubble with an in-memory network. The test itself plays the servers.
type lab struct {
	*testing.T
	mu       sync.Mutex
	nodes    map[string]*fakeNode
	cleanups []func()

	pauseIn  int // readings of a clock until a goroutine is paused
	pauseFor time.Duration
	jumped   time.Duration // how far the brokers' clocks are ahead
}

// fakeNode is a server address. New connections wait in conns until the test accepts them.
type fakeNode struct {
	l     *lab
	addr  string
	conns chan *peer

	// Guarded by lab.mu.
	refuse bool // dials fail at once
	hang   bool // dials hang until their context ends
	dials  []time.Time
	auto   func(*peer) // if set, serves each connection instead of the test
}

const testAddr = "node-1:5225"

func inLab(t *testing.T, f func(l *lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &lab{T: t, nodes: map[string]*fakeNode{}}
		defer l.close()
		f(l)
	})
}

// cleanup registers f for the end of the test. It runs inside the bubble, even if the test fails.
func (l *lab) cleanup(f func()) { l.cleanups = append(l.cleanups, f) }

func (l *lab) close() {
	for _, end := range slices.Backward(l.cleanups) {
		end()
	}
	synctest.Wait()
}

// sleep advances the fake time.
func (l *lab) sleep(d time.Duration) { time.Sleep(d) }

// node adds a server that accepts connections.
func (l *lab) node(addr string) *fakeNode {
	n := &fakeNode{l: l, addr: addr, conns: make(chan *peer, 1<<16)}
	l.mu.Lock()
	l.nodes[addr] = n
	l.mu.Unlock()
	return n
}

func (l *lab) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	l.mu.Lock()
	n := l.nodes[addr]
	refuse, hang := n == nil, false
	var auto func(*peer)
	if n != nil {
		n.dials = append(n.dials, time.Now())
		refuse, hang, auto = n.refuse, n.hang, n.auto
	}
	l.mu.Unlock()
	switch {
	case refuse:
		return nil, &net.OpError{Op: "dial", Net: "mem", Err: syscall.ECONNREFUSED}
	case hang:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	client, server := memPipe()
	p := &peer{l: l, c: server, addr: addr}
	if auto != nil {
		go auto(p)
	} else {
		n.conns <- p
	}
	return client, nil
}

func (n *fakeNode) set(f func(n *fakeNode)) {
	n.l.mu.Lock()
	f(n)
	n.l.mu.Unlock()
}

// dialCount returns how often n was dialed.
func (n *fakeNode) dialCount() int {
	n.l.mu.Lock()
	defer n.l.mu.Unlock()
	return len(n.dials)
}

// accept returns the next connection, before its handshake.
func (n *fakeNode) accept() *peer {
	n.l.Helper()
	select {
	case p := <-n.conns:
		return p
	case <-time.After(time.Minute):
		n.l.Fatalf("no connection to %s", n.addr)
		return nil
	}
}

// session accepts the next connection and does the handshake with the given ready frame.
func (n *fakeNode) session(ready wire.Reply) *peer {
	n.l.Helper()
	p := n.accept()
	p.challenge("")
	p.send(ready)
	synctest.Wait()
	return p
}

var (
	singleReady = wire.Reply{Op: wire.OpEmpty}
	leaderReady = wire.Reply{Op: wire.OpLeader, Text: testAddr}
)

// broker creates a broker on the lab's network. It is closed at the end of the test.
func (l *lab) broker(change ...func(*Config)) *Broker {
	l.Helper()
	cfg := Config{Addrs: []string{testAddr}, Dial: l.dial}
	for _, f := range change {
		f(&cfg)
	}
	b, err := newBroker(cfg)
	if err != nil {
		l.Fatal(err)
	}
	began := time.Now()
	b.clock.readMono = l.pausable(b, b.clock.readMono)
	b.clock.readBoot = l.pausable(b, func() time.Duration { return time.Since(began) }) // the system's clock is not fake
	b.start()
	l.cleanup(func() { b.Close() })
	return b
}

// pauseAfter pauses for d the goroutine that makes the n-th reading of a broker's clock from now
// on. This simulates a process that is stopped or not scheduled.
func (l *lab) pauseAfter(n int, d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pauseIn, l.pauseFor = n, d
}

// jumpAhead lets d pass at once for b, as if its process had been paused.
func (l *lab) jumpAhead(b *Broker, d time.Duration) {
	synctest.Wait()
	l.mu.Lock()
	l.jumped += d
	l.mu.Unlock()
	select {
	case b.wakeSweeper <- struct{}{}:
	default:
	}
	synctest.Wait()
}

// pausable wraps a clock for pauseAfter. It doesn't pause a goroutine that holds b.mu, because the
// fake time stops while others wait for a mutex.
func (l *lab) pausable(b *Broker, read func() time.Duration) func() time.Duration {
	return func() time.Duration {
		now := read()
		l.mu.Lock()
		now += l.jumped
		l.pauseIn--
		stop := l.pauseIn == 0
		l.mu.Unlock()
		if stop && b.mu.TryLock() {
			b.mu.Unlock()
			time.Sleep(l.pauseFor)
		}
		return now
	}
}

// open creates a node, and a broker with a session to it.
func (l *lab) open(change ...func(*Config)) (b *Broker, n *fakeNode, p *peer) {
	l.Helper()
	n = l.node(testAddr)
	b = l.broker(change...)
	return b, n, n.session(singleReady)
}
