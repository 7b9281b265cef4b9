package forward

import (
	"bufio"
	"context"
	"maps"
	"net"
	"net/http"
	"sync"
	"time"
)

// silentConn is a stream with a read timeout: it fails if nothing arrives or leaves for the time silence.
type silentConn struct{ net.Conn }

func (c silentConn) Read(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write extends the read that waits for the answer. The leader may send nothing during an upload.
func (c silentConn) Write(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// relayWriter is the response that a ReverseProxy gets for a snapshot. The proxy clears the header after each
// interim answer, so it gets a header of its own, which only the final answer adds to this node's.
type relayWriter struct {
	http.ResponseWriter
	header http.Header
}

// Header returns the leader's header.
func (w relayWriter) Header() http.Header { return w.header }

// WriteHeader sends a status.
func (w relayWriter) WriteHeader(status int) {
	if status >= http.StatusOK {
		maps.Copy(w.ResponseWriter.Header(), w.header)
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController use the original response.
func (w relayWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// feedWriter is a response without a time limit. It fails if the client accepts no data for
// stallTime, or when a context ends.
type feedWriter struct {
	http.ResponseWriter
	control      *http.ResponseController
	until        context.Context
	ownDeadlines bool // the handler sets write deadlines itself after Hijack
}

func newFeedWriter(w http.ResponseWriter, until context.Context, ownDeadlines bool) *feedWriter {
	return &feedWriter{w, http.NewResponseController(w), until, ownDeadlines}
}

// unbounded removes the deadlines of the server.
func (w *feedWriter) unbounded() error { return setDeadlines(w, time.Time{}) }

// setDeadlines replaces the deadlines of the server. The read deadline matters even after the whole
// request was read: when it passes, the server assumes that the client has disconnected.
func setDeadlines(w http.ResponseWriter, t time.Time) error {
	c := http.NewResponseController(w)
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return c.SetWriteDeadline(t)
}

// Write fails if the client accepts no data for stallTime.
func (w *feedWriter) Write(b []byte) (int, error) {
	if err := w.control.SetWriteDeadline(time.Now().Add(stallTime)); err != nil {
		return 0, err
	}
	return w.ResponseWriter.Write(b)
}

// Flush implements http.Flusher.
func (w *feedWriter) Flush() { _ = w.control.Flush() } // the next Write returns the error

// Unwrap lets http.ResponseController use the original response.
func (w *feedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Hijack implements http.Hijacker. The connection is closed when the context ends.
func (w *feedWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	c, rw, err := w.control.Hijack()
	if err != nil {
		return nil, nil, err
	}
	conn := &feedConn{Conn: c, ownDeadlines: w.ownDeadlines}
	conn.forget = context.AfterFunc(w.until, func() { c.Close() })
	return conn, rw, nil
}

// feedConn is a hijacked connection.
type feedConn struct {
	net.Conn
	ownDeadlines bool
	forget       func() bool
	once         sync.Once
}

func (c *feedConn) Write(b []byte) (int, error) {
	if !c.ownDeadlines {
		if err := c.SetWriteDeadline(time.Now().Add(stallTime)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(b)
}

// CloseWrite ends the answer but lets the browser read the rest of it. Closing a connection with
// unread input would reset it, and the browser could lose the last frames.
func (c *feedConn) CloseWrite() error {
	if err := c.SetReadDeadline(time.Now().Add(lingerTime)); err != nil {
		return err
	}
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

func (c *feedConn) Close() (err error) {
	c.once.Do(func() {
		c.forget()
		err = c.Conn.Close()
	})
	return err
}
