package handshakes

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// ErrClientLeft means that the server skipped a handshake, because its client had already closed the connection.
var ErrClientLeft = errors.New("the client gave up before the server answered; the server may be short of CPU time")

// Func is the type of Limit.Handshake.
type Func = func(ctx context.Context, nc net.Conn, c *tls.Config, hasLeft func() bool) (*tls.Conn, error)

// Handshake negotiates TLS as the server. It returns the TLS connection even after an error.
//
// The end of ctx interrupts the wait for a turn, but no read or write. hasLeft reports whether the client has closed
// the connection, although some of its data may be unread.
func (l *Limit) Handshake(ctx context.Context, nc net.Conn, c *tls.Config, hasLeft func() bool) (*tls.Conn, error) {
	below := &conn{Conn: nc, handshake: &handshake{ctx: ctx, limit: l, hasLeft: hasLeft}}
	defer below.endHandshake()
	secure := tls.Server(below, c)
	return secure, secure.Handshake()
}

// Below returns the connection that Handshake got for this TLS connection.
func Below(secure *tls.Conn) net.Conn { return secure.NetConn().(*conn).Conn }

// conn is a connection below TLS. Its handshake has a turn from the end of a read until the next read or write. So it
// has none while it waits for its client.
type conn struct {
	net.Conn
	handshake *handshake // nil after its end
}

type handshake struct {
	ctx        context.Context
	limit      *Limit
	hasLeft    func() bool
	turnBegan  time.Time // zero without a turn
	isAnswered bool      // the server has written something
}

func (c *conn) Read(b []byte) (int, error) {
	h := c.handshake
	if h == nil {
		return c.Conn.Read(b)
	}
	h.endTurn()
	n, err := c.Conn.Read(b)
	if err != nil {
		return n, err
	}
	err = h.beginTurn()
	if err != nil {
		return 0, err
	}
	return n, nil
}

func (c *conn) Write(b []byte) (int, error) {
	if h := c.handshake; h != nil {
		h.endTurn()
		h.isAnswered = true
	}
	return c.Conn.Write(b)
}

func (c *conn) endHandshake() {
	c.handshake.endTurn()
	c.handshake = nil
}

func (h *handshake) beginTurn() error {
	err := h.limit.take(h.ctx, h.isAnswered)
	if err != nil {
		return err
	}
	h.turnBegan = time.Now()

	// Once the server has answered, the rest is cheap, and may be an alert that says why the client has left.
	if !h.isAnswered && h.hasLeft() {
		return ErrClientLeft
	}
	return nil
}

func (h *handshake) endTurn() {
	if !h.turnBegan.IsZero() {
		h.limit.end(time.Since(h.turnBegan))
		h.turnBegan = time.Time{}
	}
}
