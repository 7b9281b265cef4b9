package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// fastBuffer is the most bytes of a request that the reader checks itself. It is below maxHeader and maxBody.
	fastBuffer = 4096
	// maxStrayBytes is how many CR and LF are ignored before a request, as in package http.
	maxStrayBytes = 4
)

// fastConn is a connection on the fast path, which answers usual requests with the same steps as package http, and with the
// same deadlines. At the first other request, package http takes over.
//
// The reader checks a request and passes it to the service, and the goroutine that has the answer writes it (direct.go).
// Both may be the goroutine that commits, so they must not block. Whatever has to wait is left to the connection's worker,
// while the reader goes on reading to notice that the client has left.
//
// Invariant: turn is full from the first byte of a request until its answer is written. In that time, one goroutine after
// the other owns the request. Only the owner may use the fields of the request, set deadlines, and send to work.
type fastConn struct {
	server *Server
	conn   *conn
	stream net.Conn // conn, or TLS on top of it
	in     *bufio.Reader
	turn   chan struct{}
	work   chan func(*fastConn) // passes the request to the worker, with the step to take; never blocks

	// These fields belong to the owner of the request.
	request  usualRequest
	incoming incoming // points to request
	bodyErr  error    // why a long body is missing, or nil
	memory   account  // for a long body
	task     task
	isLast   bool   // no further request may be answered
	out      []byte // for the next response

	// submitted is the reader's own copy of the request that it passes to the service. The worker may end the task,
	// and clear it, before that call returns.
	submitted request

	// unattended is the exchange of a request that has no owner, because the service is deciding it. The goroutine
	// that clears unattended becomes the owner.
	unattended atomic.Pointer[exchange]
	overdue    *time.Timer // calls attend after maxUnattended
}

// serveFast serves a new connection. It returns what package http must continue with, or nil if it has closed the connection.
func (s *Server) serveFast(c *conn) (rest net.Conn) {
	f := &fastConn{server: s, conn: c, stream: c, turn: make(chan struct{}, 1), work: make(chan func(*fastConn), 1)}
	if s.TLS != nil {
		secure, err := s.negotiateTLS(c)
		if err != nil {
			s.conns.handshakeFailed(c, err)
			return secure // package http gets the same error, and tells a client without TLS
		}
		f.stream, c.tls = secure, new(secure.ConnectionState())
	}

	ctx, hangUp := context.WithCancel(context.Background())
	defer hangUp()
	f.incoming = incoming{head: &f.request.head, ctx: ctx, conn: c}
	f.incoming.readBody = func(*operation) ([]byte, error) { return f.incoming.arrived, f.bodyErr }
	f.in = bufio.NewReaderSize(f.stream, fastBuffer)
	c.isFast = true
	f.overdue = time.AfterFunc(maxUnattended, f.attend)
	defer f.overdue.Stop()
	go f.runWorker()
	defer close(f.work) // each return follows the end of the last turn
	keepOpen := context.AfterFunc(s.closing, f.closeAfterAnswer)
	defer keepOpen()
	rest = f.read()
	if rest == nil {
		c.detach()
		hangUp()
		f.attend()
		f.closeAfterAnswer()
	}
	return rest
}

// read reads requests until the connection ends, or until one is not usual. Then it returns the connection for package http.
func (f *fastConn) read() (rest net.Conn) {
	deadline := time.Now().Add(readTime)
	f.stream.SetReadDeadline(deadline)
	for first := true; f.awaitRequest(); first = false {
		if !first {
			deadline = time.Now().Add(readTime)
		}
		bodyStart, isUsual := f.parseHead()
		switch {
		case isUsual && f.readShort(bodyStart, deadline):
			f.stream.SetReadDeadline(time.Time{})
			f.take((*fastConn).begin)
		case isUsual && f.acceptsLong(bodyStart):
			f.readLong(bodyStart, deadline)
			f.stream.SetReadDeadline(time.Time{})
			f.work <- (*fastConn).serve
		default:
			return f.handOver(deadline)
		}
	}
	return nil
}

// handOver ends the turn, and returns the connection for package http, or nil if it is broken.
func (f *fastConn) handOver(deadline time.Time) (rest net.Conn) {
	defer func() { <-f.turn }()
	f.conn.detach()
	err := f.conn.drain()
	if err != nil {
		return nil
	}
	f.conn.isFast = false
	if f.conn.tls == nil && beginsTLS(f.in) {
		f.server.conns.handshakeFailed(f.conn, errUnexpectedTLS)
	}
	return &handedOver{Conn: f.stream, in: f.in, deadline: deadline}
}

// awaitRequest waits for the first byte of a request, and takes the turn. It returns false if the connection has ended.
func (f *fastConn) awaitRequest() bool {
	err := f.skipLineEnds()
	if err != nil {
		f.conn.readFailed(err) // TLS can end without an error below it
		return false
	}
	select {
	case f.turn <- struct{}{}:
	default:
		f.conn.detach()
		f.turn <- struct{}{}
	}
	if f.isLast {
		<-f.turn
		return false
	}
	return true
}

// skipLineEnds waits for a byte after the line end that some clients add to a body. Package http ignores that only
// after a POST that it has read itself.
func (f *fastConn) skipLineEnds() error {
	for skipped := 0; ; skipped++ {
		next, err := f.in.Peek(1)
		if err != nil {
			return err
		}
		isLineEnd := next[0] == '\r' || next[0] == '\n'
		if !isLineEnd || skipped == maxStrayBytes {
			return nil
		}
		f.in.Discard(1)
	}
}

// parseHead parses the head of a request without consuming it. It returns false unless that is usual, and has arrived in
// one piece.
func (f *fastConn) parseHead() (bodyStart int, isUsual bool) {
	const headEnd = lineEnd + lineEnd
	arrived, _ := f.in.Peek(f.in.Buffered())
	head, _, isComplete := bytes.Cut(arrived, []byte(headEnd))
	return len(head) + len(headEnd), isComplete && f.request.parse(string(head))
}

// readShort consumes a request that fits into the buffer, and that nothing follows yet. Otherwise, it consumes nothing and
// returns false. The body may arrive until the deadline.
func (f *fastConn) readShort(bodyStart int, deadline time.Time) bool {
	length := bodyStart + f.request.length
	if length > fastBuffer {
		return false
	}
	if f.in.Buffered() < length {
		f.stream.SetReadDeadline(deadline)
	}
	whole, _ := f.in.Peek(length) // after an error, package http meets it again
	if f.in.Buffered() != length {
		return false
	}
	f.incoming.arrived = bytes.Clone(whole[bodyStart:])
	f.in.Discard(length)
	return true
}

// acceptsLong reports whether a request exceeds the buffer, and may still stay on the fast path. A stranger's doesn't,
// because package http rejects it without keeping its body.
func (f *fastConn) acceptsLong(bodyStart int) bool {
	o, length := f.request.operation(), f.request.length
	if bodyStart+length <= fastBuffer || o == nil || length > o.bodyLimit() {
		return false
	}
	f.task.Client = f.conn.bearer.digest(f.request.get(authorization))
	return f.server.findClient(&f.task)
}

// readLong consumes a request for which acceptsLong is true. It sets either the body or bodyErr.
func (f *fastConn) readLong(bodyStart int, deadline time.Time) {
	f.stream.SetReadDeadline(deadline)
	f.in.Discard(bodyStart)
	f.memory = f.server.openAccount(f.request.operation().op)
	unread := &io.LimitedReader{R: f.in, N: int64(f.request.length)}
	body, err := f.memory.readAll(unread)
	if errors.Is(err, errNoMemory) { // skip the rest, so that the connection stays usable
		body = nil
		f.memory.close()
		io.Copy(io.Discard, unread)
	}
	if unread.N > 0 {
		err = io.ErrUnexpectedEOF
	}
	f.incoming.arrived, f.bodyErr = body, err
}

// runWorker takes the steps that can block, until the reader has ended.
func (f *fastConn) runWorker() {
	for step := range f.work {
		f.take(step)
	}
}

// take takes a step of the request, as its owner.
func (f *fastConn) take(step func(*fastConn)) {
	panicked := f.guard(func() { step(f) })
	if panicked {
		f.isLast = true
		f.endTurn()
	}
}

// guard calls a function. As with package http, a panic ends only its connection.
func (f *fastConn) guard(call func()) (panicked bool) {
	defer func() {
		value := recover()
		if value != nil {
			f.server.Logger.Error("HTTP request failed: internal error; please report it", "panic", value, "stack", string(debug.Stack()))
			f.server.conns.changed(f.conn, http.StateClosed)
			panicked = true
		}
	}()
	call()
	return false
}

// serve answers a request from its start. It blocks.
func (f *fastConn) serve() { f.send(f.server.serve(&f.incoming)) }

// carryOut answers a request whose task was admitted. It blocks.
func (f *fastConn) carryOut() { f.answer(f.server.carryOut(f.incoming.ctx, &f.task)) }

// answer sends the reply to the task.
func (f *fastConn) answer(a reply) { f.send(f.server.responseTo(&f.incoming, f.task.Operation, a)) }

// send writes a response, and ends the turn. It leaves a client that is slow to read to the worker.
func (f *fastConn) send(r response) {
	isCutOff := f.bodyErr != nil && !errors.Is(f.bodyErr, errNoMemory)
	r.isLast = r.isLast || isCutOff || f.server.closing.Err() != nil
	out := r.appendTo(f.out[:0])
	if cap(out) <= fastBuffer { // an idle connection doesn't keep the memory of a long response
		f.out = out
	}
	_, err := f.stream.Write(out)
	f.isLast = r.isLast || err != nil
	if f.conn.unsent.IsEmpty() {
		f.endTurn()
		return
	}
	f.work <- (*fastConn).endTurn
}

// endTurn waits until the client has accepted the answer, and then allows the next request.
func (f *fastConn) endTurn() {
	f.task, f.incoming.arrived, f.bodyErr = task{}, nil, nil
	err := f.conn.drain()
	f.memory.close()
	if err != nil || f.isLast {
		f.close()
	} else {
		f.stream.SetReadDeadline(time.Now().Add(idleTime))
		f.server.conns.changed(f.stream, http.StateIdle)
	}
	<-f.turn
}

func (f *fastConn) closeAfterAnswer() {
	f.turn <- struct{}{}
	f.close()
	<-f.turn
}

// close needs the turn.
func (f *fastConn) close() {
	f.isLast = true
	f.stream.Close()
	f.server.conns.changed(f.stream, http.StateClosed)
}
