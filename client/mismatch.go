package client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// maxMismatches is the number of consecutive mismatches after which a retry is taken to be useless. One is not
// enough, because a load balancer may lead to a good node next.
const maxMismatches = 3

var (
	// errFitsNoServer is the error of calls while the configuration fits none of the servers.
	errFitsNoServer = fmt.Errorf("%w: %w", ErrNotConnected, ErrConfig)
	// errConflict is the error of calls while two clusters serve.
	errConflict error = markedError{errFitsNoServer, follow.ErrMixedList}
	// errRecentConflict is errConflict for a call whose time has run out before the conflict was lasting. Hold and
	// Observe try again if they have time left.
	errRecentConflict = fmt.Errorf("%w", errConflict)
)

// isMismatch reports whether a handshake has failed because the server doesn't fit the configuration. The
// next handshake with that server would fail too.
func isMismatch(err error) bool {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, withoutTLS := errors.AsType[tls.RecordHeaderError](err)
	return untrusted || withoutTLS || isTLSRefusal(err) || errors.Is(err, ErrProtocol)
}

// isTLSRefusal reports whether the server has sent a TLS alert that blames the client, for example for its
// certificate. crypto/tls exports no type for alerts.
func isTLSRefusal(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error" && alert.Err.Error() != "tls: internal error"
}

// isLastingMismatch reports whether err is about a kind of server that no load balancer mixes with others.
func isLastingMismatch(err error) bool {
	return errors.Is(err, errNotACluster) || errors.Is(err, errTooOld)
}

// countMismatch records how a connection has ended. ready says whether it had completed its handshake.
func (sl *slot) countMismatch(err error, ready bool) {
	switch {
	case isLastingMismatch(err):
		sl.mismatches = maxMismatches
	case !ready && isMismatch(err):
		sl.mismatches++
	default:
		sl.mismatches = 0
	}
}

// refusal returns ErrAuthFailed or errFitsNoServer if no retry can lead to any node, or errConflict if two clusters
// keep serving. Otherwise it returns nil. Callers hold b.mu.
func (b *Broker) refusal() error {
	if b.decision.Lasting {
		return errConflict
	}
	if b.serving != nil {
		return nil
	}
	kind := errFitsNoServer
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			if sl.rejected {
				kind = ErrAuthFailed
			} else if sl.mismatches < maxMismatches {
				return nil
			}
		}
	}
	return b.markCause(kind)
}

// markMissingToken returns ErrAuthFailed, which also matches clienthook.ErrNoToken if that is the reason. Callers hold b.mu.
func (b *Broker) markMissingToken() error {
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			if errors.Is(sl.err, clienthook.ErrNoToken) {
				return markedError{ErrAuthFailed, clienthook.ErrNoToken}
			}
		}
	}
	return ErrAuthFailed
}

// markCause returns kind, which then also matches certs.ErrHandshake, certs.ErrExpired, follow.ErrMixedList,
// ErrUnsupported or clienthook.ErrClosedAtOnce if that keeps the broker from a node. The commands choose their advice
// by them. Callers hold b.mu.
func (b *Broker) markCause(kind error) error {
	if kind == ErrAuthFailed {
		return b.markMissingToken()
	}
	result := kind
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			if errors.Is(sl.err, certs.ErrExpired) {
				return markedError{kind, certs.ErrExpired}
			}
			if errors.Is(sl.err, clienthook.ErrClosedAtOnce) && result == kind {
				result = markedError{kind, clienthook.ErrClosedAtOnce}
			}
			if certs.IsTLSFailure(sl.err) {
				result = markedError{kind, certs.ErrHandshake}
			}
			if errors.Is(sl.err, errNotACluster) {
				result = markedError{kind, follow.ErrMixedList}
			}
			if errors.Is(sl.err, errTooOld) {
				result = markedError{kind, ErrUnsupported}
			}
		}
	}
	return result
}

// markedError has the text of its error, and also matches its mark.
type markedError struct {
	error
	mark error
}

// Unwrap returns the error and the mark.
func (e markedError) Unwrap() []error { return []error{e.error, e.mark} }
