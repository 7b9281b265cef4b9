package server

import "github.com/ticketing-io/ticketing/core/wire"

// CloseReason is why a connection ended. Metrics use it as a label, so the set of values is
// fixed.
type CloseReason string

const (
	// ClosedByClient: the client closed the connection between two frames.
	ClosedByClient CloseReason = "client_closed"
	// ClosedReset: the connection was reset, or its client vanished.
	ClosedReset CloseReason = "reset"
	// ClosedLimit: the connection limit was reached.
	ClosedLimit CloseReason = "limit"
	// ClosedDisplaced: too many connections were in their handshake, and this one had
	// stalled, or could not begin its own in time.
	ClosedDisplaced CloseReason = "displaced"
	// ClosedHandshake: the client disconnected during the handshake, or sent a line that is
	// too long.
	ClosedHandshake CloseReason = "handshake_broken"
	// ClosedHandshakeTimeout: the handshake took too long.
	ClosedHandshakeTimeout CloseReason = "handshake_timeout"
	// ClosedTLS: the TLS handshake failed, for example because of a missing client
	// certificate.
	ClosedTLS CloseReason = "tls_failed"
	// ClosedSlow: the client did not read its replies.
	ClosedSlow CloseReason = "slow"
	// ClosedSilent: the client had waiters, but sent nothing for a whole lease, and its lock expired.
	ClosedSilent CloseReason = "silent"
	// ClosedWrite: a write failed.
	ClosedWrite CloseReason = "write_failed"
	// ClosedDrain: the server stopped.
	ClosedDrain CloseReason = "drain"

	// ClosedOperator: an operator closed the connection.
	ClosedOperator CloseReason = "operator"
	// ClosedRevoked: the client token was removed from the configuration. The client
	// receives auth_failed.
	ClosedRevoked CloseReason = "token_removed"

	// ClosedMoved: another node is the leader. The client receives its address.
	ClosedMoved CloseReason = "redirected"

	// The client receives these reasons in an error frame.
	ClosedAuth      = CloseReason(wire.AuthFailed)
	ClosedOp        = CloseReason(wire.BadOp)
	ClosedRequest   = CloseReason(wire.BadRequest)
	ClosedLine      = CloseReason(wire.LineTooLong)
	ClosedLease     = CloseReason(wire.BadLease)
	ClosedKey       = CloseReason(wire.BadKey)
	ClosedNotActive = CloseReason(wire.NotActive)
	ClosedNoLeader  = CloseReason(wire.NoLeader)
	ClosedIdle      = CloseReason(wire.Idle)
)

// CloseReasons returns all reasons.
func CloseReasons() []CloseReason {
	return []CloseReason{
		ClosedByClient, ClosedReset, ClosedLimit, ClosedDisplaced, ClosedHandshake,
		ClosedHandshakeTimeout, ClosedTLS, ClosedSlow, ClosedSilent, ClosedWrite, ClosedDrain,
		ClosedOperator, ClosedRevoked, ClosedMoved,
		ClosedAuth, ClosedOp, ClosedRequest, ClosedLine, ClosedLease, ClosedKey,
		ClosedNotActive, ClosedNoLeader, ClosedIdle,
	}
}
