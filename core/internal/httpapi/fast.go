package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
	"time"
)

const (
	// fastBuffer is the most bytes of a request on the fast path. It is below maxHeader and maxBody.
	fastBuffer = 4096
	// maxStrayBytes is how many CR and LF are ignored before a request, as in package http.
	maxStrayBytes = 4
)

// fastConn is a connection on the fast path, which passes usual requests to the same handler as package http, with the
// same deadlines. It reuses their memory and its two goroutines. At the first other request, package http takes over.
//
// The reader reads also during a request, to notice that the client has left. So another goroutine answers.
//
// Invariant: turn is full from the first byte of a request until its answer is written. The goroutine that fills it or
// receives the request may use request, body and response, and set deadlines.
type fastConn struct {
	server *Server
	stream net.Conn // a *conn, or TLS on top of it
	in     *bufio.Reader
	turn   chan struct{}

	request  usualRequest
	body     strings.Reader
	response response
}

// serveFast serves a new connection. It returns what package http must continue with, or nil if it has closed the connection.
func (s *Server) serveFast(c *conn) (rest net.Conn) {
	f := &fastConn{server: s, stream: c, turn: make(chan struct{}, 1)}
	if s.TLS != nil {
		secure := tls.Server(c, s.TLS)
		c.SetDeadline(time.Now().Add(readTime))
		err := secure.Handshake()
		if err != nil {
			return secure // package http gets the same error, logs it, and tells a client without TLS
		}
		c.SetDeadline(time.Time{})
		f.stream, c.tls = secure, new(secure.ConnectionState())
	}

	ctx, hangUp := context.WithCancel(withConn(context.Background(), c))
	defer hangUp()
	req := &http.Request{URL: new(url.URL), Header: http.Header{}, Body: io.NopCloser(&f.body), RemoteAddr: c.RemoteAddr().String()}
	f.request.Request = req.WithContext(ctx)
	f.in = bufio.NewReaderSize(f.stream, fastBuffer)
	f.response = response{stream: f.stream, closing: s.closing, header: http.Header{}}

	keepOpen := context.AfterFunc(s.closing, f.closeAfterAnswer)
	defer keepOpen()
	rest = f.read()
	if rest == nil {
		hangUp()
		f.closeAfterAnswer()
	}
	return rest
}

// read reads requests until the connection ends, or until one is not usual. Then it returns the connection for package http.
func (f *fastConn) read() (rest net.Conn) {
	requests := make(chan struct{})
	defer close(requests)
	go func() { // closeAfterAnswer waits for its answer
		for range requests {
			f.answer()
		}
	}()

	deadline := time.Now().Add(readTime)
	f.stream.SetReadDeadline(deadline)
	for first := true; f.awaitRequest(); first = false {
		if !first {
			deadline = time.Now().Add(readTime)
		}
		isUsual := f.readRequest(deadline)
		if !isUsual {
			<-f.turn
			return &handedOver{Conn: f.stream, in: f.in, deadline: deadline}
		}
		f.stream.SetReadDeadline(time.Time{})
		requests <- struct{}{}
	}
	return nil
}

// awaitRequest waits for the first byte of a request, and takes the turn. It returns false if the connection has ended.
func (f *fastConn) awaitRequest() bool {
	err := f.skipLineEnds()
	if err != nil {
		return false
	}
	f.turn <- struct{}{}
	if f.response.last {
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

// readRequest consumes a usual request whose head has arrived in one piece, and that nothing follows yet. Otherwise,
// it consumes nothing and returns false. The body may arrive until the deadline.
func (f *fastConn) readRequest(deadline time.Time) bool {
	const headEnd = lineEnd + lineEnd
	arrived, _ := f.in.Peek(f.in.Buffered())
	head, _, isComplete := bytes.Cut(arrived, []byte(headEnd))
	if !isComplete {
		return false
	}
	isUsual := f.request.parse(string(head))
	bodyStart := len(head) + len(headEnd)
	length := bodyStart + int(f.request.ContentLength)
	if !isUsual || length > fastBuffer {
		return false
	}

	if len(arrived) < length {
		f.stream.SetReadDeadline(deadline)
	}
	whole, _ := f.in.Peek(length) // after an error, package http meets it again
	if f.in.Buffered() != length {
		return false
	}
	f.body.Reset(string(whole[bodyStart:]))
	f.in.Discard(length)
	return true
}

// answer answers the request, and ends the turn.
func (f *fastConn) answer() {
	defer func() { <-f.turn }()
	defer f.closeOnPanic()
	f.server.serveHTTP(&f.response, f.request.Request)
	if f.response.last {
		f.close()
		return
	}
	f.stream.SetReadDeadline(time.Now().Add(idleTime))
	f.server.conns.changed(f.stream, http.StateIdle)
}

// closeOnPanic must be deferred. As with package http, a panic ends only its connection.
func (f *fastConn) closeOnPanic() {
	value := recover()
	if value != nil {
		f.server.Logger.Error("HTTP request failed: internal error; please report it", "panic", value, "stack", string(debug.Stack()))
		f.close()
	}
}

func (f *fastConn) closeAfterAnswer() {
	f.turn <- struct{}{}
	f.close()
	<-f.turn
}

// close needs the turn.
func (f *fastConn) close() {
	f.response.last = true
	f.stream.Close()
	f.server.conns.changed(f.stream, http.StateClosed)
}
