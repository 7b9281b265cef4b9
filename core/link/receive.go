package link

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// The pause after a failed accept doubles from the minimum to the maximum. Without a pause, a node
// without free file descriptors would use a whole core. A longer one would delay its recovery.
const (
	acceptPauseMin = 5 * time.Millisecond
	acceptPauseMax = time.Second
)

// accept accepts connections until the link is closed.
func (l *Link) accept() {
	var failures int
	pause := acceptPauseMin
	for {
		raw, err := l.ln.Accept()
		switch {
		case err == nil:
			if failures > 0 {
				l.cfg.Logger.Info("accepting cluster connections again", "failed_accepts", failures)
			}
			failures, pause = 0, acceptPauseMin
			l.admit(raw)
			continue
		case l.ctx.Err() != nil:
			return
		}
		if failures++; failures == 1 {
			l.cfg.Logger.Error("cannot accept cluster connections; existing connections are not affected",
				"error", err, "max_retry_delay", acceptPauseMax)
		}
		select {
		case <-time.After(pause):
		case <-l.ctx.Done():
			return
		}
		pause = min(2*pause, acceptPauseMax)
	}
}

// admit starts the handshake of a new connection, or closes it if the limit of streams is reached.
func (l *Link) admit(raw net.Conn) {
	c := l.addPending(raw)
	if c == nil {
		l.log.refused(raw.RemoteAddr(), reasonFull, nil)
		raw.Close()
		return
	}
	go func() {
		defer l.wg.Done()
		l.receive(c)
	}()
}

// receive does the handshake, and delivers the stream to its listener.
func (l *Link) receive(c *Conn) {
	c.raw.SetDeadline(time.Now().Add(HandshakeTimeout))
	if err := l.serverHandshake(c); err != nil {
		c.abort()
		if l.ctx.Err() != nil { // Close has interrupted it
			return
		}
		why := reasonOf(err)
		if why != reasonBroken && why != reasonNotServed {
			l.mismatches.Add(1)
		}
		l.log.refused(c.raw.RemoteAddr(), why, err)
		return
	}
	c.clearDeadline()
	l.cfg.Logger.Debug("cluster connection accepted", "type", c.kind.String(), "peer", c.peer.String(), "remote", c.raw.RemoteAddr())
	l.deliver(c)
}

// Mismatches returns how many incoming handshakes have failed, because one side didn't trust the other, or expected
// another node or protocol. A connection that only closes, as after a check of the port, doesn't count.
func (l *Link) Mismatches() uint64 { return l.mismatches.Load() }

// serverHandshake does the listening side's part of the handshake. Its error is for this node's
// log. The other side only gets an answer code.
func (l *Link) serverHandshake(c *Conn) error {
	certified, err := l.serverTLS(c)
	if err != nil {
		return err
	}
	if err := l.answer(c, answerOK); err != nil {
		return err
	}
	h, err := readHello(c)
	if err != nil {
		return err
	}
	introduced := h.version >= oldestVersion && h.version <= version
	if introduced {
		if err := c.readIntroduction(); err != nil {
			return err
		}
	}
	answer, why := l.decide(c, h, certified)
	reply := appendHello(nil, l.helloWith(answer))
	if introduced && (answer == answerOK || answer == answerForeign) {
		reply = l.introduce(reply, Kind(h.code))
	}
	if _, err := c.Write(reply); err != nil {
		return err
	}
	if answer != answerOK {
		return &refusal{answer, why}
	}
	return nil
}

// serverTLS does the TLS handshake and returns the identity in the other side's certificate.
// Without TLS, it returns nil.
func (l *Link) serverTLS(c *Conn) (certified *Identity, err error) {
	secret := l.creds.Load()
	if secret == nil {
		if !l.cfg.Insecure && !loopback(c.raw.RemoteAddr()) {
			l.answer(c, answerRefused) // best effort
			return nil, &refusal{answerRefused, "connections from other machines require TLS; set cluster.cert, cluster.key and cluster.ca"}
		}
		return nil, nil
	}
	certified = &Identity{}
	conn := tls.Server(c.Conn, secret.server(certified))
	if err := conn.HandshakeContext(l.ctx); err != nil {
		err = l.explain(err)
		var plain tls.RecordHeaderError
		switch {
		case errors.As(err, &plain):
			return nil, fmt.Errorf("%w: the other side does not use TLS: %w", errNoCertificate, err)
		case isAlert(err):
			return nil, &refusal{answerRefused, "the other side does not trust this node's certificate, or expects another node here: " + err.Error()}
		case isNetworkError(err):
			return nil, err
		}
		return nil, fmt.Errorf("%w: %w", errNoCertificate, err)
	}
	c.Conn = conn
	return certified, nil
}

// answer sends a hello of the listening side.
func (l *Link) answer(c *Conn, a answer) error { return c.writeHello(l.helloWith(a)) }

func (l *Link) helloWith(a answer) hello {
	h := hello{version: version, code: byte(a)}
	if a == answerOK {
		h.id = l.cfg.NodeID
	}
	return h
}

// decide returns the answer to a hello, and the reason for the log. It registers the stream if it
// accepts it.
func (l *Link) decide(c *Conn, h hello, certified *Identity) (answer, string) {
	kind, peer := Kind(h.code), Identity{ID: h.id, Operator: h.id == ""}
	if certified != nil {
		if certified.Operator && h.id != "" || !certified.Operator && h.id != certified.ID {
			return answerRefused, fmt.Sprintf("the other side identifies as %q, but its certificate is for %s", h.id, *certified)
		}
		peer = *certified
	}
	switch {
	case h.version < oldestVersion:
		return answerVersion, peer.String() + " runs a version of Ticketing that is too old; upgrade it to 0.11.0 or later"
	case h.version > version:
		return answerVersion, fmt.Sprintf("unsupported cluster protocol version %d", h.version)
	case maxByKind[kind] == 0:
		return answerRefused, "unsupported connection type: " + kind.String()
	case kind.betweenNodes() && peer.Operator:
		return answerRefused, "only nodes may open " + kind.String() + " connections"
	}
	if err := l.checkScreen(kind, peer.ID, c.Introduction()); err != nil {
		return answerForeign, err.Error()
	}
	switch {
	case !peer.Operator && l.removed(peer.ID):
		return answerRemoved, peer.String() + " was removed from the cluster"
	case h.want != "" && h.want != l.cfg.NodeID:
		return answerWrongNode, fmt.Sprintf("the other side expects node %q at this address", h.want)
	case h.want == "" && kind.betweenNodes():
		return answerRefused, kind.String() + " connections must name the node they are for"
	}
	return l.register(c, kind, peer)
}

// refusal is the error for a stream that this side rejected.
type refusal struct {
	answer answer
	why    string
}

func (r *refusal) Error() string { return r.why }

// errNoCertificate means that the other side has no valid certificate of a node or operator.
var errNoCertificate = errors.New("no valid certificate of a node or operator")

// isNetworkError reports whether the connection failed, rather than the handshake.
func isNetworkError(err error) bool {
	var op net.Error
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &op)
}
