package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// Timeouts and sizes of a connection.
const (
	// peerTimeout is how long it takes to detect a dead peer.
	peerTimeout = 10 * time.Second
	// readyTimeout limits the wait for the ready frame. A cluster node sends it only when it
	// knows its leader.
	readyTimeout = time.Minute
	// refusalTime is how soon a full server closes a connection. A later close is the peer's timeout.
	refusalTime = 4 * time.Second
	// readBuffer is the size of a read in bytes. It holds more than a thousand small replies.
	readBuffer = 32 << 10
)

// dialTCP is the default of Config.Dial.
func dialTCP(ctx context.Context, network, addr string) (net.Conn, error) {
	d := net.Dialer{
		Control: setUserTimeout,
		KeepAliveConfig: net.KeepAliveConfig{
			Enable: true,
			// 10 s in total, as peerTimeout: 5 s idle, then 5 probes without an answer.
			Idle: 5 * time.Second, Interval: time.Second, Count: 5,
		},
	}
	return hostDialer{d.DialContext, net.DefaultResolver.LookupHost}.connect(ctx, network, addr)
}

// otherPort explains a silent peer: an HTTP server waits for the client to speak first.
const otherPort = "this may be an HTTP port instead of the lock port (5225 by default)"

// Texts for errors during the handshake, by the last completed step.
const (
	awaitingTLS       = "connected, but no answer to the TLS handshake; the server may not use TLS"
	awaitingChallenge = "connected, but no challenge received; the server may require TLS, or " + otherPort
	awaitingInTLS     = "connected with TLS, but no challenge received; " + otherPort
	awaitingReady     = `connected, but the server is not ready: it is out of service, or a cluster node waits until it knows the leader; "ticketing status" shows the reason`
)

// open opens a session, up to and including the digest (docs/internals/PROTOCOL.md, section 1).
func (b *Broker) open(sl *slot) (*session, error) {
	cfg := b.cfg.current()
	if err := cfg.checkReach(sl.node.addr); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(b.ctx, wire.HandshakeTimeout)
	defer cancel()
	raw, err := b.dial(ctx, sl.node)
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	raw.SetDeadline(deadline)
	s := newSession(b, sl, raw)
	if err := s.register(); err != nil {
		raw.Close()
		return nil, err
	}
	// From now on, the end of the session or of the broker closes raw.
	if err := s.handshake(cfg); err != nil {
		b.mu.Lock()
		b.end(s, err, b.clock.mono())
		b.unlock()
		return s, s.endErr
	}
	raw.SetDeadline(time.Now().Add(readyTimeout))
	return s, nil
}

// handshake negotiates TLS if it is configured, and answers the server's challenge. It stores
// data that arrived with the challenge in s.rest.
func (s *session) handshake(cfg *Config) error {
	var own *x509.Certificate
	if cfg.TLS.Mode != TLSOff {
		tlsConfig, err := cfg.TLS.config(s.node.addr, s.b.warnOfSkippedCA)
		if err != nil {
			return err
		}
		if len(tlsConfig.Certificates) > 0 {
			own = tlsConfig.Certificates[0].Leaf
		}
		if err := s.startTLS(tlsConfig); err != nil {
			return certs.ExplainAsClient(err, own)
		}
	}
	nonce, err := s.readChallenge(cfg.TLS.Mode)
	if err != nil {
		return certs.ExplainAsClient(err, own) // in TLS 1.3, a server rejects the client's certificate only now
	}
	token, err := cfg.token()
	if err != nil {
		return err
	}
	if cfg.reloadsCredentials() {
		s.credentials = cfg.credentialsHash(token) // set before s is ready, because others read it then
	}
	s.noToken, s.tokenHint = len(token) == 0, cfg.tokenHint(token)
	digest := wire.Digest(token, nonce)
	if _, err := s.conn.Write(append(digest[:], '\n')); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	s.setAwaited(awaitingReady)
	return nil
}

// setAwaited records what the server must send next, for errors.
func (s *session) setAwaited(what string) {
	s.b.mu.Lock()
	s.awaited = what
	s.b.searchLeader(s.b.clock.mono()) // it may never arrive
	s.b.unlock()
}

func (s *session) startTLS(cfg *tls.Config) error {
	s.setAwaited(awaitingTLS)
	conn := tls.Client(s.conn, cfg)
	err := conn.Handshake()
	var plain tls.RecordHeaderError
	switch {
	case errors.As(err, &plain):
		return fmt.Errorf("TLS: the server does not use TLS, but the client does: %w", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%s: %w", awaitingTLS, err)
	case isHangUp(err):
		return fmt.Errorf("%w: %w", clienthook.ErrClosedAtOnce, err)
	case err != nil:
		return fmt.Errorf("TLS: %w", err)
	}
	s.conn = conn
	return nil
}

func (s *session) readChallenge(mode TLSMode) (wire.Nonce, error) {
	awaited := awaitingChallenge
	if mode != TLSOff {
		awaited = awaitingInTLS
	}
	s.setAwaited(awaited)
	n, began := 0, s.b.clock.mono()
	for {
		read, err := s.conn.Read(s.buf[n:])
		n += read
		line, rest, ok, lineErr := wire.CutLine(s.buf[:n])
		switch {
		case lineErr != nil:
			return wire.Nonce{}, fmt.Errorf("%w: %w", ErrProtocol, lineErr)
		case ok:
			s.rest = rest
			nonce, err := wire.ParseChallenge(line)
			if err != nil {
				return nonce, fmt.Errorf("%w: %w", ErrProtocol, err)
			}
			return nonce, nil
		case errors.Is(err, os.ErrDeadlineExceeded), err != nil && s.b.clock.mono()-began >= refusalTime:
			return wire.Nonce{}, fmt.Errorf("%s: %w", awaited, err)
		case isHangUp(err) && mode == TLSOff:
			return wire.Nonce{}, fmt.Errorf("%w, or it may require TLS: %w", clienthook.ErrClosedAtOnce, err)
		case errors.Is(err, io.EOF):
			return wire.Nonce{}, fmt.Errorf("%w: %w", clienthook.ErrClosedAtOnce, err)
		case err != nil:
			return wire.Nonce{}, fmt.Errorf("handshake: %w", err)
		}
	}
}

// isHangUp reports whether the peer has closed the connection. That causes a reset if it has not read all input.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

var errNotACluster = errors.New("this is a single server, but several addresses are configured; use one address, or a cluster")

// handleReadyFrame handles the first frame of a session (docs/internals/PROTOCOL.md, section 1).
func (s *session) handleReadyFrame(r wire.Reply, now time.Duration) {
	b := s.b
	switch r.Op {
	case wire.OpEmpty:
		if len(b.addrs) > 1 || !s.node.configured {
			b.end(s, errNotACluster, now)
			return
		}
		s.opened(now)
		b.namings++
		s.state, s.maybeDurable, s.leads, s.naming = sessionStandby, true, true, b.namings
		b.review(now)
		b.chooseServing(s, now)
		b.closeReplaced(s, now)
	case wire.OpLeader:
		s.opened(now)
		s.state = sessionStandby
		b.handleLeader(s, r.Text, now)
		b.closeReplaced(s, now)
	case wire.OpMoved:
		b.hint(s, r.Text)
		b.end(s, fmt.Errorf("%w; the leader is %q", errMoved, r.Text), now)
	case wire.OpError:
		s.handleError(r.Text, now)
	default:
		b.end(s, fmt.Errorf("%w: expected a ready frame, got %q", ErrProtocol, string(r.Op)), now)
	}
}

// opened records the end of the handshake.
func (s *session) opened(now time.Duration) {
	s.readyAt, s.awaited = now, ""
	sl := s.slot
	sl.dialing, sl.rejected, sl.mismatches, sl.err = false, false, 0, nil
	s.b.note(note{Event: Event{Kind: EventDial, Node: s.node.addr, Took: now - sl.since}, text: "session opened", level: slog.LevelDebug})
	s.lastRead = now
	s.wakeWriter() // to send the hello and the client's name
	s.b.signal()
}
