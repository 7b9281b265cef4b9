package client

import (
	"bytes"
	"sync"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// peer is the server's side of a connection.
type peer struct {
	l       *lab
	c       *memConn
	dec     wire.RequestDecoder
	pending []wire.Request
	probes  bool         // the test handles probes; by default they are answered automatically
	names   []string     // names that the client sent
	state   *wire.Fields // the answer to the hello; by default, it comes as late as possible

	addr      string
	tooOld    bool // it never answers the hello
	leads     bool
	lateState *wire.Fields // the last default answer to the hello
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
		p.lateState = &wire.Fields{Level: wire.BaseLevel, Serving: p.leads}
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
	reply := answer(wire.OpAcquire, r)
	reply.Token = token
	return reply
}

// answer returns a reply that is extended if r is.
func answer(op wire.Op, r wire.Request) wire.Reply {
	reply := wire.Reply{Op: op, Token: r.Token, Owner: r.Owner, Text: r.Key}
	if r.Ext != nil {
		reply.Ext = &wire.Fields{}
	}
	return reply
}

// termsOf returns the lease, the wait and the claim of a plain or an extended request.
func termsOf(r wire.Request) wire.Fields {
	if r.Ext != nil {
		return *r.Ext
	}
	return wire.Fields{Lease: time.Duration(r.Lease) * time.Second, Wait: time.Duration(r.Wait) * time.Second}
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
