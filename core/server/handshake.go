package server

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/sockopt"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// handshake authenticates the client (docs/internals/PROTOCOL.md, section 1). It returns the input
// that followed the digest. If it returns false, it has recorded the reason.
func (c *conn) handshake() (rest []byte, ok bool) {
	// This is a timer and not a deadline, because each write sets its own deadline.
	timeout := time.AfterFunc(time.Until(c.opened.Add(wire.HandshakeTimeout)), c.abortHandshake)
	defer timeout.Stop()
	nonce := wire.NewNonce()
	if err := c.sendChallenge(nonce); err != nil {
		return nil, false
	}
	line, rest, err := c.readLine()
	if err != nil {
		c.handleHandshakeError(err, ClosedHandshake)
		return nil, false
	}
	if !timeout.Stop() {
		c.abortHandshake() // the timer has fired and does the same
		return nil, false
	}
	return rest, c.authenticate(nonce, line)
}

// authenticate compares the digest with the current client tokens. It returns false and
// records the reason if none matches.
func (c *conn) authenticate(nonce wire.Nonce, line []byte) bool {
	refusal := time.Now().Add(wire.RefusalDelay)
	c.server.passGate(nonce, line)
	for {
		set := c.server.tokens.Load()
		t := set.match(nonce, line)
		if t == nil {
			c.rejectToken(refusal)
			return false
		}
		switch displaced, stale := c.server.markAuthenticated(c, set, t); {
		case displaced:
			c.markEnding(ClosedDisplaced, noReply)
			return false
		case !stale:
			c.firstToken = *t
			return true
		}
	}
}

func (c *conn) abortHandshake() { c.abort(ClosedHandshakeTimeout) }

// sendChallenge negotiates TLS if it is configured, and sends the server's first line. It
// records the reason if it fails.
func (c *conn) sendChallenge(nonce wire.Nonce) error {
	if c.server.tls != nil {
		if err := c.handshakeTLS(); err != nil {
			c.handleHandshakeError(err, ClosedTLS)
			return err
		}
	}
	err := c.write(wire.AppendChallenge(nil, nonce))
	if err != nil {
		c.handleHandshakeError(err, ClosedHandshake)
		return err
	}
	return nil
}

// handshakeTLS negotiates TLS and stores the subject of the client's certificate.
func (c *conn) handshakeTLS() error {
	ctx, cancel := c.untilEnding()
	defer cancel()
	hasLeft := func() bool { return sockopt.HasLeft(sockopt.SocketOf(c.socket.Conn)) }
	t, err := c.server.handshake(ctx, c.socket, c.server.tls, hasLeft)
	c.stream = t
	if err != nil {
		return c.server.explainTLS(err)
	}
	if certs := t.ConnectionState().PeerCertificates; len(certs) > 0 {
		subject := input.Truncate(certs[0].Subject.String(), maxSubject)
		c.mu.Lock()
		c.subject = subject
		c.mu.Unlock()
	}
	return nil
}

// untilEnding returns a context that ends when the connection must end. Only the TLS handshake calls it.
func (c *conn) untilEnding() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelTLS = cancel
	if c.ending {
		cancel()
	}
	return ctx, cancel
}

// maxSubject is how many bytes of a client certificate's subject are kept for display.
const maxSubject = 256

// readLine reads the line with the client's digest. rest is the input after it.
func (c *conn) readLine() (line, rest []byte, err error) {
	buf := make([]byte, 0, 2*wire.MaxHandshakeLine)
	for {
		n, err := c.stream.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		line, rest, ok, lineErr := wire.CutLine(buf)
		if ok || lineErr != nil {
			return line, rest, lineErr
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

// rejectToken delays the answer to an invalid token, to slow down clients that reconnect at
// once. In the meantime it reads nothing, and the connection still counts towards the
// limits. The delay ends early if the connection ends.
func (c *conn) rejectToken(at time.Time) {
	c.patience.end()
	over := false
	timer := time.AfterFunc(time.Until(at), func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		over = true
		c.cond.Broadcast()
	})
	defer timer.Stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	for !over && !c.ending {
		c.cond.Wait()
	}
	c.markEndingLocked(ClosedAuth, errorReply(wire.AuthFailed))
}

// handleHandshakeError records why the handshake failed. It stores err for the log, unless
// the server itself ended the handshake.
func (c *conn) handleHandshakeError(err error, reason CloseReason) {
	if !c.isEnding() {
		c.handshakeErr = err
	}
	c.markEnding(reason, noReply)
}
