package server

import (
	"container/list"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// maxPolledRequests is how many requests of one read of the socket the goroutine that polls handles. The reader detaches
// for the rest, so that a burst delays neither other connections nor the next commit.
const maxPolledRequests = 32

// conn is a connection. Its reader runs run, as a goroutine or as a coroutine of a rawsocket.Poller. The fields after mu
// are guarded by it.
type conn struct {
	server       *Server
	id           uint64 // set by Server.admit
	socket       *socket
	stream       net.Conn // carries the protocol: the socket, or TLS on top of it
	opened       time.Time
	host         string        // of the remote address
	handshaking  *list.Element // element of Server.unauthenticated; guarded by Server.mu
	token        *clientToken  // set after authentication; guarded by Server.mu
	firstToken   clientToken   // token at the handshake; never changes
	handshakeErr error         // for the log; used only by the reader
	decoder      wire.RequestDecoder
	yielded      bool   // whether yield let others go first the last time
	lastAnswered uint64 // Server.answered after this connection's last read
	hasReported  bool   // it has sent the report of a watched run; used only by the reader
	traffic      traffic
	patience     patience

	mu           sync.Mutex
	subject      string           // subject of the client certificate, if there is one
	name         string           // name that the client sent to identify itself
	session      *service.Session // set by the reader after authentication
	cond         sync.Cond        // signals changes of the fields below
	queue        []service.Answer // replies that are in no write yet
	onSent       []func()         // called when the current write has ended
	writing      bool             // a write is in progress
	blockedSince time.Time        // when that write first had to wait for the client; zero if it didn't
	flushPending bool             // a goroutine was started to flush the queue
	ready        bool             // the ready frame was queued
	watching     bool             // the reader waits for the ready frame, and reads only to detect a close
	ending       bool             // the reader must close the connection
	reason       CloseReason      // why; the first reason is kept
	lastFrame    wire.Reply       // sent before the close, unless it is noReply
	closed       bool             // no write may start; queued replies are undelivered
	cancelTLS    func()           // ends the TLS handshake's wait for its turn; may be nil
	closeTimer   *time.Timer      // closes the connection if ending it takes too long; may be nil

	activity   activity
	spare      bool // see census
	dismissed  bool // it ends because it was idle
	sendAway   bool // see reportRun
	sendAwayID uint64
}

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{server: s, opened: time.Now()}
	c.host, _, _ = net.SplitHostPort(nc.RemoteAddr().String())
	c.cond.L = &c.mu
	c.socket = newSocket(c, nc)
	c.stream = c.socket
	return c
}

var (
	_ service.TokenSink    = (*conn)(nil)
	_ service.BlockingSink = (*conn)(nil)
	_ service.LastingSink  = (*conn)(nil)
)

// WillBlock implements service.BlockingSink.
func (c *conn) WillBlock() { c.socket.detach() }

// Polled reports whether a rawsocket.Poller reads the connection. It implements replica.Polled.
func (c *conn) Polled() bool { return c.socket.polled != nil }

// TokenSum implements service.TokenSink.
func (c *conn) TokenSum() service.TokenSum { return c.firstToken.sum }

// start serves a registered connection in the background.
func (c *conn) start() {
	c.socket.startReader(func() {
		defer c.server.wg.Done()
		c.run()
	})
}

// run serves the connection from accept to close.
func (c *conn) run() {
	c.socket.inHandshake = true
	rest, ok := c.handshake()
	c.socket.inHandshake = false
	if ok {
		c.serve(rest)
	}
	c.finish()
}

// serve handles requests until the connection must end. rest is the input that followed the
// digest. It is decoded after the ready frame was sent.
func (c *conn) serve(rest []byte) {
	session := c.server.service.Open(c, holder(c.firstToken.name, c.socket.RemoteAddr()))
	c.mu.Lock()
	c.session = session
	ready := c.ready
	c.mu.Unlock()
	if !ready {
		rest = c.awaitReady(rest)
	}
	c.flushAll()
	if c.isEnding() {
		return
	}
	c.consume(rest)
	buf := make([]byte, wire.ReadBuffer)
	for c.waitForQueueSpace() {
		n, err := c.read(buf)
		c.consume(buf[:n])
		if err != nil {
			c.socket.detach() // a session can have many waiters to remove
			c.handleReadError(err)
		}
	}
	c.socket.detach()
}

func (c *conn) isEnding() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ending
}

// consume decodes data and handles its complete requests. Then it sends the replies that
// are already decided, in as few writes as possible.
func (c *conn) consume(data []byte) {
	c.decoder.Feed(data)
	for req, ok := c.decoder.Next(); ok && c.beginRequest(&req); req, ok = c.decoder.Next() {
		if c.socket.requests == maxPolledRequests {
			c.socket.detach()
		}
		c.handle(&req)
		c.socket.requests++
	}
	if err := c.decoder.Err(); err != nil {
		var reason wire.Reason
		errors.As(err, &reason)
		c.markEnding(CloseReason(reason), errorReply(reason))
	}
	if c.socket.inPoller() {
		c.Flush()
		return
	}
	sent := c.flush()
	if sent {
		c.yield()
	}
}

func (c *conn) handle(req *wire.Request) {
	if req.Ext != nil {
		c.handleExtended(req)
		return
	}
	s := c.server.service
	lease := time.Duration(req.Lease) * time.Second
	switch req.Op {
	case wire.OpAcquire:
		s.Acquire(c.session, service.Acquire{
			Key: req.Key, Owner: req.Owner, Wait: time.Duration(req.Wait) * time.Second, Lease: lease,
		})
	case wire.OpRelease:
		s.Release(c.session, req.Key, req.Token)
	case wire.OpRenew:
		s.Renew(c.session, req.Key, req.Token, lease)
	case wire.OpCancel:
		s.Cancel(c.session, req.Key, req.Owner)
	case wire.OpIdentify:
		if req.Key == wire.Hello {
			c.extend()
		} else {
			c.identify(req.Key)
		}
	}
}

// identify stores the name that the client sent. It is shown to operators, and gives no rights.
func (c *conn) identify(name string) {
	c.mu.Lock()
	c.name = name
	c.mu.Unlock()
	c.server.recognizeHolder(c, name)
	c.server.service.Identify(c.session, name)
}

// yield lets other connections go first while the server is busy. It is called after a reply, so
// the client will soon send its next request. Without the pause, the next read would find
// nothing, and the goroutine would sleep until the poller wakes it. That takes more system calls.
//
// The server is busy if, since the last reply here, it has answered at least one other read for each
// processor. With fewer, yielding takes longer than it saves.
//
// It yields only every other time. Go polls the network only when no goroutine can run. If the
// readers always yielded, new connections and rarely used ones would wait for up to 20 ms.
func (c *conn) yield() {
	answered := c.server.answered.Add(1)
	c.yielded = !c.yielded && answered-c.lastAnswered > c.server.processors
	c.lastAnswered = answered
	if c.yielded {
		runtime.Gosched()
	}
}

// read reads input. Between frames, a client may be silent for any time. Inside a frame,
// FrameTimeout applies.
func (c *conn) read(buf []byte) (int, error) {
	if !c.decoder.Partial() {
		return c.readRequests(buf)
	}
	c.setReadDeadline(time.Now().Add(wire.FrameTimeout))
	n, err := c.stream.Read(buf)
	c.setReadDeadline(time.Time{})
	return n, err
}

// readRequests waits for the next requests. With a poller, it may return in the goroutine that polls, which can be the
// proposing loop.
//
// Invariant: from there to its next read, the reader calls socket.detach before it waits for the client or the service,
// and before long work. Otherwise, it would hold up all connections, or wait for a commit that it prevents.
func (c *conn) readRequests(buf []byte) (int, error) {
	c.socket.stayInPoller = c.Polled()
	n, err := c.stream.Read(buf)
	c.socket.stayInPoller = false
	return n, err
}

// setReadDeadline sets the reader's deadline. It does nothing if the connection is ending,
// because the deadline then stops the reader.
func (c *conn) setReadDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.ending {
		c.socket.SetReadDeadline(t)
	}
}

// handleReadError records why reading failed. It closes a broken connection at once,
// because no write could succeed.
func (c *conn) handleReadError(err error) {
	eof := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	late := errors.Is(err, os.ErrDeadlineExceeded)
	switch {
	case c.decoder.Partial() && (eof || late):
		c.markEnding(ClosedRequest, errorReply(wire.BadRequest))
	case eof:
		c.markEnding(ClosedByClient, noReply)
	case late: // pastDeadline interrupted the read
	default:
		c.abort(ClosedReset)
	}
}

// noReply as the last frame means that the connection ends without one.
var noReply wire.Reply

func errorReply(reason wire.Reason) wire.Reply {
	return wire.Reply{Op: wire.OpError, Text: string(reason)}
}

// markEnding makes the reader end the connection, and sets the reason and the last frame.
// Later calls have no effect.
func (c *conn) markEnding(reason CloseReason, last wire.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.markEndingLocked(reason, last)
}

func (c *conn) markEndingLocked(reason CloseReason, last wire.Reply) {
	if !c.ending {
		c.ending, c.reason, c.lastFrame = true, reason, last
		c.cond.Broadcast()
		if c.cancelTLS != nil {
			c.cancelTLS()
		}
	}
}

// pastDeadline interrupts a blocked read.
var pastDeadline = time.Unix(1, 0)

// endGracefully makes the reader end the connection after it has sent the queued replies.
// It returns false if the connection is already ending. It doesn't block and can be called
// from any goroutine.
func (c *conn) endGracefully(reason CloseReason, last wire.Reply) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.endGracefullyLocked(reason, last)
}

func (c *conn) endGracefullyLocked(reason CloseReason, last wire.Reply) bool {
	if c.ending {
		return false // the reader may already be discarding input, with its own deadline
	}
	c.markEndingLocked(reason, last)
	c.socket.SetReadDeadline(pastDeadline)
	return true
}

// endWithTimeout calls endGracefully, and closes the connection if it doesn't end in time.
// The reader may be blocked in the service, or by a client that reads very slowly.
func (c *conn) endWithTimeout(timeout time.Duration, reason CloseReason, last wire.Reply) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.endWithTimeoutLocked(timeout, reason, last)
}

func (c *conn) endWithTimeoutLocked(timeout time.Duration, reason CloseReason, last wire.Reply) bool {
	if !c.endGracefullyLocked(reason, last) {
		return false
	}
	c.closeTimer = time.AfterFunc(timeout, func() { c.abort(reason) })
	return true
}

// abort closes the connection at once. Replies that are in no write yet are undelivered. It
// doesn't wait for the reader. It can be called from any goroutine that doesn't hold the
// service's lock.
func (c *conn) abort(reason CloseReason) {
	c.mu.Lock()
	c.closeLocked(reason)
	c.mu.Unlock()
	c.disconnect()
}

// closeLocked prevents further writes. The caller must call disconnect afterwards.
func (c *conn) closeLocked(reason CloseReason) {
	c.markEndingLocked(reason, noReply)
	c.closed = true
	c.cond.Broadcast()
}

// disconnect closes the socket and leaves the service. That unblocks the reader, wherever
// it waits.
func (c *conn) disconnect() {
	c.socket.Close()
	c.mu.Lock()
	session := c.session
	c.mu.Unlock()
	if session != nil {
		c.server.service.Leave(session)
	}
}

// finish closes the connection. It first leaves the service and sends the queued replies
// and the last frame. It releases grants that are in no write.
func (c *conn) finish() {
	if c.session != nil {
		c.server.service.Leave(c.session) // no replies are delivered after this
	}
	c.flushAll()
	c.sendLastFrame()

	c.mu.Lock()
	c.closed = true
	undelivered := c.queue
	c.queue = nil
	reason := c.reason
	if c.closeTimer != nil {
		c.closeTimer.Stop()
	}
	c.mu.Unlock()
	c.socket.Close()
	c.waitForWriter()
	for _, a := range undelivered {
		if a.Outcome == service.Granted {
			c.server.abandon(&a)
		}
		if a.Sent != nil {
			a.Sent()
		}
	}
	c.server.unregister(c, reason)
}

// sendLastFrame sends the last frame, if there is one, and closes the sending side. Then it
// discards input for a while. Closing a socket with unread input causes a TCP reset, which
// could destroy the last replies before the client reads them.
func (c *conn) sendLastFrame() {
	c.mu.Lock()
	last, closed := c.lastFrame, c.closed
	c.mu.Unlock()
	if closed || c.session == nil && last == noReply { // unauthenticated connections are closed at once
		return
	}
	if last != noReply {
		err := c.write(last.Append(nil))
		if err != nil {
			return
		}
	}
	c.halfClose()
}

func (c *conn) halfClose() {
	if t, ok := c.stream.(*tls.Conn); ok {
		t.CloseWrite() // close_notify
		c.socket.drain()
	}
	socket, ok := c.socket.Conn.(interface{ CloseWrite() error })
	if !ok || socket.CloseWrite() != nil {
		return
	}
	c.socket.SetReadDeadline(time.Now().Add(wire.LingerTimeout))
	io.CopyN(io.Discard, c.socket, wire.LingerBytes)
}
