package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Dial opens a stream to the node wantID at addr, "host:port". For an admin stream, wantID may be
// empty, which means any node of the cluster. Dial takes at most HandshakeTimeout.
//
// The error is one of this package, or that of the network or the context. A timeout is
// os.ErrDeadlineExceeded or context.DeadlineExceeded. Callers add the node and the address to the error.
func (l *Link) Dial(ctx context.Context, kind Kind, addr, wantID string) (*Conn, error) {
	if kind.betweenNodes() && (l.self().Operator || wantID == "") {
		return nil, fmt.Errorf("%s connections need a node ID on both sides", kind)
	}
	if wantID != "" && !ValidID(wantID) {
		return nil, fmt.Errorf("invalid node ID: %q", wantID)
	}
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return nil, err
	}
	if err := l.beginDial(kind); err != nil {
		return nil, err
	}
	defer l.wg.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	bounded, release := context.WithTimeout(ctx, HandshakeTimeout)
	defer release()
	raw, err := l.cfg.DialContext(bounded, "tcp", addr)
	if err != nil {
		return nil, l.cause(ctx, kind, err)
	}
	c, err := l.addDialed(raw, kind, wantID)
	if err != nil {
		raw.Close()
		return nil, err
	}
	// The deadline of the connection, unlike that of the context, lets the error say what timed out.
	unwatch := context.AfterFunc(ctx, c.abort)
	deadline, _ := bounded.Deadline()
	c.raw.SetDeadline(deadline)
	if err = l.clientHandshake(bounded, c, wantID); err == nil {
		c.clearDeadline()
		if unwatch() {
			return c, nil
		}
	}
	unwatch()
	c.abort()
	return nil, l.cause(ctx, kind, l.explain(err))
}

// explain adds the cause and the cure to the error of a handshake, if a certificate of either side has expired.
func (l *Link) explain(err error) error {
	secret := l.creds.Load()
	if secret == nil {
		return err
	}
	return certs.Explain(err, secret.current().Leaf)
}

// beginDial registers a dial, so that Close waits for it.
func (l *Link) beginDial(kind Kind) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.dialError(kind); err != nil {
		return err
	}
	l.wg.Add(1)
	return nil
}

// cause returns why a dial failed. If the link was closed or cut, or ctx has ended, that is the
// cause, and otherwise err.
func (l *Link) cause(ctx context.Context, kind Kind, err error) error {
	l.mu.Lock()
	linkErr := l.dialError(kind)
	l.mu.Unlock()
	switch {
	case linkErr != nil:
		return linkErr
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return err
}

// clientHandshake does the dialing side's part of the handshake.
func (l *Link) clientHandshake(ctx context.Context, c *Conn, wantID string) error {
	certified, err := l.clientTLS(ctx, c, wantID)
	if err != nil {
		return err
	}
	greeting, err := readAnswer(c)
	if err != nil {
		return err
	}
	switch {
	case greeting.version < oldestVersion:
		return ErrTooOld
	case greeting.id == "":
		return fmt.Errorf("%w: it did not send its node ID", ErrUntrusted)
	case certified != nil && greeting.id != certified.ID:
		return fmt.Errorf("%w: it identifies as %q, but its certificate is for %s", ErrUntrusted, greeting.id, *certified)
	}
	peer := Identity{ID: greeting.id}
	if err := checkPeer(peer, wantID); err != nil {
		return err
	}
	h := hello{version: min(version, greeting.version), code: byte(c.kind), want: wantID}
	if self := l.self(); !self.Operator {
		h.id = self.ID
	}
	switch err := l.request(c, h); {
	case c.kind == Admin && errors.Is(err, ErrRefused):
		return fmt.Errorf("%w: it may not be ready, or may have too many console connections", err)
	case err != nil:
		return err
	}
	l.mu.Lock()
	c.peer = peer
	l.mu.Unlock()
	return nil
}

// request sends the dialing side's hello, and returns an error unless both sides accept the stream.
func (l *Link) request(c *Conn, h hello) error {
	if _, err := c.Write(l.introduce(appendHello(nil, h), c.kind)); err != nil {
		return err
	}
	_, answerErr := readAnswer(c)
	if answerErr != nil && !errors.Is(answerErr, ErrForeign) {
		return answerErr
	}
	if err := c.readIntroduction(); err != nil {
		return err
	}
	return cmp.Or(l.checkScreen(c.kind, h.want, c.Introduction()), answerErr)
}

// clientTLS does the TLS handshake and returns the identity in the other side's certificate.
// Without TLS, it returns nil. It sends this side's certificate only to the wanted node.
func (l *Link) clientTLS(ctx context.Context, c *Conn, wantID string) (certified *Identity, err error) {
	secret := l.creds.Load()
	if secret == nil {
		if to := c.raw.RemoteAddr(); !l.cfg.Insecure && !loopback(to) {
			return nil, fmt.Errorf("%w: set a cluster certificate, key and CA to connect to %s", ErrInsecure, to)
		}
		return nil, nil
	}
	conn := tls.Client(c.Conn, secret.client(func(peer Identity) error {
		certified = &peer
		return checkPeer(peer, wantID)
	}))
	var plain tls.RecordHeaderError
	switch err := conn.HandshakeContext(ctx); {
	case errors.As(err, &plain):
		return nil, fmt.Errorf("%w: it does not use TLS: %w", ErrUntrusted, err)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Errorf("connected, but the TLS handshake timed out: %w", err)
	case err != nil:
		return nil, wrapAlert(err)
	}
	c.Conn = conn
	return certified, nil
}

// checkPeer checks that the peer is a node, and the wanted one.
func checkPeer(peer Identity, wantID string) error {
	switch {
	case peer.Operator:
		return fmt.Errorf("%w: its certificate is for %s", ErrUntrusted, peer)
	case wantID != "" && peer.ID != wantID:
		return fmt.Errorf("%w: %s", ErrWrongNode, peer)
	}
	return nil
}

// readAnswer reads a hello of the listening side, and returns its answer as an error.
func readAnswer(c *Conn) (hello, error) {
	h, err := readHello(c)
	switch {
	case errors.Is(err, errNoHello):
		return h, fmt.Errorf("%w: %w", ErrUntrusted, err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return h, fmt.Errorf("connected, but received no handshake (the node may require TLS, or may be hanging): %w", err)
	case errors.Is(err, io.EOF):
		return h, fmt.Errorf("connection closed before the handshake (the node may have too many connections, or it is not a cluster node): %w", err)
	case err != nil:
		return h, wrapAlert(err)
	}
	return h, answer(h.code).err()
}

// wrapAlert marks err as ErrRefused if the other side ended the TLS handshake because it does not
// trust this side's certificate.
func wrapAlert(err error) error {
	if isAlert(err) {
		return fmt.Errorf("%w: it does not trust this certificate: %w", ErrRefused, err)
	}
	return err
}

// isAlert reports whether the other side ended the TLS handshake with an alert.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}
