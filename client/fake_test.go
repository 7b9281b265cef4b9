package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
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

// peer is the server's side of a connection.
type peer struct {
	l       *lab
	c       *memConn
	dec     wire.RequestDecoder
	pending []wire.Request
	probes  bool         // the test handles probes; by default they are answered automatically
	names   []string     // names that the client sent
	state   *wire.Fields // the answer to the hello; by default, it comes as late as possible, and has level 1

	addr      string
	tooOld    bool // it never answers the hello
	leads     bool
	lateState *wire.Fields // the last default answer to the hello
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

const fakeNonce = "abcdefgh"

// challenge does the handshake up to the digest, and checks that the digest belongs to token.
func (p *peer) challenge(token string) {
	p.l.Helper()
	nonce := wire.Nonce([]byte(fakeNonce))
	p.raw(string(wire.AppendChallenge(nil, nonce)))
	want := wire.Digest([]byte(token), nonce)
	if got := p.line(); got != string(want[:]) {
		p.l.Fatalf("digest %q, want that of %q", got, token)
	}
}

// line reads a line byte by byte.
func (p *peer) line() string {
	p.l.Helper()
	var line []byte
	var b [1]byte
	for {
		if _, err := p.c.Read(b[:]); err != nil {
			p.l.Fatalf("read line: %v after %q", err, line)
		}
		if b[0] == '\n' {
			return string(line)
		}
		line = append(line, b[0])
	}
}

func (p *peer) raw(bytes string) { p.c.Write([]byte(bytes)) }

// send writes replies in one piece.
func (p *peer) send(replies ...wire.Reply) {
	var buf []byte
	for _, r := range replies {
		if p.owesStateBefore(r) {
			buf = wire.Reply{Op: wire.OpState, Ext: p.lateState}.Append(buf)
		}
		buf = r.Append(buf)
	}
	p.c.Write(buf)
}

// owesStateBefore follows the role that p's replies give it, and reports whether an S must precede r.
func (p *peer) owesStateBefore(r wire.Reply) bool {
	var owes bool
	switch r.Op {
	case wire.OpEmpty:
		p.leads = true
	case wire.OpLeader:
		p.leads = r.Text == p.addr
		owes = p.state == nil && p.lateState != nil && p.leads != p.lateState.Serving
	case wire.OpNotCurrent:
		owes = r.Token == 0 && p.state == nil && p.lateState == nil && !p.tooOld
	}
	if owes {
		p.lateState = &wire.Fields{Level: 1, Serving: p.leads}
	}
	return owes
}

// read waits for the next request. It returns false at the end of the connection.
func (p *peer) read() (wire.Request, bool) {
	p.l.Helper()
	p.c.SetReadDeadline(time.Now().Add(time.Hour)) // so that a failing test ends
	defer p.c.SetReadDeadline(time.Time{})
	for p.drain(); len(p.pending) == 0; {
		var buf [4096]byte
		n, err := p.c.Read(buf[:])
		if err != nil {
			return wire.Request{}, false
		}
		p.take(buf[:n])
	}
	r := p.pending[0]
	p.pending = p.pending[1:]
	return r, true
}

func (p *peer) take(data []byte) {
	p.l.Helper()
	p.dec.Feed(data)
	for r, ok := p.dec.Next(); ok; r, ok = p.dec.Next() {
		if r.Op == wire.OpRelease && r.Token == 0 && !p.probes {
			p.send(answer(wire.OpNotCurrent, r))
			continue
		}
		if r.Op == wire.OpIdentify && r.Key == wire.Hello {
			p.dec.Extend()
			if p.state != nil {
				p.send(wire.Reply{Op: wire.OpState, Ext: p.state})
			}
			continue
		}
		if r.Ext != nil {
			if r.Ext = new(*r.Ext); r.Ext.Code != "" {
				p.l.Errorf("invalid request from the client: %s", r.Ext.Message)
			}
		}
		if r.Op == wire.OpIdentify {
			p.names = append(p.names, r.Key)
			continue
		}
		p.pending = append(p.pending, r)
	}
	if p.dec.Err() != nil {
		p.l.Errorf("invalid frame from the client: %v", p.dec.Err())
	}
}

// drain decodes the data that has arrived.
func (p *peer) drain() {
	h := p.c.in
	h.mu.Lock()
	data := h.buf
	h.buf = nil
	h.cond.Broadcast()
	h.mu.Unlock()
	p.take(data)
}

func (p *peer) next() wire.Request {
	p.l.Helper()
	r, ok := p.read()
	if !ok {
		p.l.Fatal("no request: the client closed the session or sent nothing")
	}
	return r
}

// acquire returns the next request, which must be an acquire of key.
func (p *peer) acquire(key string) wire.Request {
	p.l.Helper()
	r := p.next()
	if r.Op != wire.OpAcquire || r.Key != key {
		p.l.Fatalf("got %q of %q, want an acquire of %q", r.Op, r.Key, key)
	}
	return r
}

// release returns the next request, which must be a release of key and token.
func (p *peer) release(key string, token uint64) wire.Request {
	p.l.Helper()
	r := p.next()
	if r.Op != wire.OpRelease || r.Key != key || r.Token != token {
		p.l.Fatalf("got %+v, want a release of %q with token %d", r, key, token)
	}
	return r
}

// cancelled returns the next request, which must be the cancel of an acquire.
func (p *peer) cancelled(a wire.Request) {
	p.l.Helper()
	if r := p.next(); r != (wire.Request{Op: wire.OpCancel, Owner: a.Owner, Key: a.Key}) {
		p.l.Fatalf("got %+v, want a cancel of %+v", r, a)
	}
}

// renewal returns the next request, which must be a renewal of key and token.
func (p *peer) renewal(key string, token uint64) wire.Request {
	p.l.Helper()
	r := p.next()
	if r.Op != wire.OpRenew || r.Key != key || r.Token != token {
		p.l.Fatalf("got %+v, want a renewal of %q with token %d", r, key, token)
	}
	return r
}

// pendingRequests returns the number of received requests that the test has not read.
func (p *peer) pendingRequests() int {
	synctest.Wait()
	p.drain()
	return len(p.pending)
}

// settle answers the hello and the probe by which the client learns what kind of server p is.
func (p *peer) settle() {
	p.pendingRequests()
	synctest.Wait()
}

// wantNoRequests checks that the client has sent no more requests.
func (p *peer) wantNoRequests() {
	p.l.Helper()
	synctest.Wait()
	p.drain()
	if len(p.pending) > 0 {
		p.l.Fatalf("unexpected requests: %+v", p.pending)
	}
}

// isClosed reports whether the client has closed the connection.
func (p *peer) isClosed() bool {
	synctest.Wait()
	h := p.c.in
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.writerClosed != nil
}

func (p *peer) wantClosed(want bool) {
	p.l.Helper()
	if got := p.isClosed(); got != want {
		p.l.Fatalf("session closed: got %v, want %v", got, want)
	}
}

func grant(r wire.Request, token uint64) wire.Reply {
	return wire.Reply{Op: wire.OpAcquire, Token: token, Owner: r.Owner, Text: r.Key}
}

func answer(op wire.Op, r wire.Request) wire.Reply {
	return wire.Reply{Op: op, Token: r.Token, Owner: r.Owner, Text: r.Key}
}

// attempt is a call that runs in its own goroutine.
type attempt struct {
	l      *lab
	cancel context.CancelFunc
	done   chan struct{}
	ticket *Ticket
	err    error
	took   time.Duration
}

func (l *lab) begin(f func(ctx context.Context, a *attempt)) *attempt {
	ctx, cancel := context.WithCancel(context.Background())
	a := &attempt{l: l, cancel: cancel, done: make(chan struct{})}
	l.cleanup(cancel)
	began := time.Now()
	go func() {
		f(ctx, a)
		a.took = time.Since(began)
		close(a.done)
	}()
	synctest.Wait()
	return a
}

// acquire starts an acquire with the default lease and without minWork.
func (l *lab) acquire(b *Broker, key string, wait time.Duration) *attempt {
	return l.acquireFor(b, key, wait, DefaultLease, 0)
}

func (l *lab) acquireFor(b *Broker, key string, wait, lease, minWork time.Duration) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) {
		a.ticket, a.err = b.Acquire(ctx, key, wait, lease, minWork)
	})
}

func (l *lab) release(b *Broker, key string, token uint64) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) { a.err = b.Release(ctx, key, token) })
}

// join waits until the call returns.
func (a *attempt) join() *attempt {
	a.l.Helper()
	<-a.done
	return a
}

// wantPending checks that the call has not returned.
func (a *attempt) wantPending() {
	a.l.Helper()
	synctest.Wait()
	select {
	case <-a.done:
		a.l.Fatalf("the call returned after %s: %v, %v", a.took, a.ticket, a.err)
	default:
	}
}

// wantTicket waits for the call and checks that it returned a ticket.
func (a *attempt) wantTicket() *Ticket {
	a.l.Helper()
	a.join()
	if a.err != nil {
		a.l.Fatalf("no ticket: %v", a.err)
	}
	return a.ticket
}

// kinds contains all errors that callers can test for.
var kinds = map[string]error{
	"timeout": ErrTimeout, "busy": ErrBusy, "client capacity": ErrClientCapacity, "cancelled": ErrCancelled,
	"indeterminate": ErrIndeterminate, "unsupported duration": ErrUnsupportedDuration,
	"insufficient lease": ErrInsufficientLease, "invalid key": ErrInvalidKey, "authentication refused": ErrAuthFailed,
	"not connected": ErrNotConnected, "closed": ErrClosed, "not current": ErrNotCurrent, "lost": ErrLost, "protocol violation": ErrProtocol,
	"context canceled": context.Canceled, "context deadline": context.DeadlineExceeded, "bad configuration": ErrConfig,
	"data lost": ErrDataLost, "held": ErrHeld, "nested": ErrNested, "unsupported": ErrUnsupported, "no cooldown": ErrNoCooldown,
	"done": ErrDone, "period over": ErrPeriodOver, "not recorded": ErrNotRecorded, "zone": ErrZone, "clock": ErrClock, "jobs full": ErrJobsFull, "no takeover": ErrNoTakeover,
	"dropped":  ErrDropped,
	"schedule": ErrSchedule, "interrupted": ErrInterrupted, "stopped": ErrStopped, "paused": ErrPaused,
	"denied": ErrDenied, "over quota": ErrOverQuota, "cut off": ErrCutOff, "invalid options": ErrInvalidOptions,
}

// wantKinds checks that err matches exactly the named errors.
func wantKinds(t testing.TB, err error, want ...string) {
	t.Helper()
	if got := kindsOf(err); fmt.Sprint(got) != fmt.Sprint(sortedStrings(want)) {
		t.Fatalf("error %q matches %v, want %v", fmt.Sprint(err), got, want)
	}
}

// wantError waits for the call and checks that its error matches exactly the named errors.
func (a *attempt) wantError(want ...string) {
	a.l.Helper()
	a.join()
	if a.ticket != nil {
		a.l.Fatalf("got a ticket, want %v", want)
	}
	wantKinds(a.l, a.err, want...)
}

// wantTook checks the duration of the call.
func (a *attempt) wantTook(want time.Duration) {
	a.l.Helper()
	if a.took != want {
		a.l.Fatalf("the call took %s, want %s", a.took, want)
	}
}

func wantBetween(t testing.TB, what string, got, low, high time.Duration) {
	t.Helper()
	if got < low || got > high {
		t.Fatalf("%s: got %s, want %s to %s", what, got, low, high)
	}
}

// grantEverything serves a session like a single server that grants every acquire at once.
func grantEverything(ready wire.Reply) func(*peer) {
	var mu sync.Mutex
	token := uint64(0)
	return func(p *peer) {
		p.challengeAny()
		p.send(ready)
		for {
			r, ok := p.read()
			if !ok {
				return
			}
			if r.Op == wire.OpRelease {
				p.send(answer(wire.OpRelease, r))
				continue
			}
			mu.Lock()
			token++
			p.send(grant(r, token))
			mu.Unlock()
		}
	}
}

// challengeAny does the handshake and accepts any digest.
func (p *peer) challengeAny() {
	p.raw("SHA-256 " + fakeNonce + "\n")
	var buf [wire.DigestLen + 1]byte
	for got := 0; got < len(buf) && !bytes.ContainsRune(buf[:got], '\n'); {
		n, err := p.c.Read(buf[got:])
		if err != nil {
			return
		}
		got += n
	}
}

func kindsOf(err error) []string {
	var got []string
	for name, kind := range kinds {
		if errors.Is(err, kind) {
			got = append(got, name)
		}
	}
	return sortedStrings(got)
}

func sortedStrings(s []string) []string {
	s = slices.Clone(s)
	slices.Sort(s)
	return s
}

// wantText checks that the text of err contains all parts.
func wantText(t testing.TB, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(err), part) {
			t.Fatalf("error %q does not contain %q", fmt.Sprint(err), part)
		}
	}
}
