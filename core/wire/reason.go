package wire

// Reason is the text of an OpError reply and the error of a decoder (docs/internals/PROTOCOL.md,
// section 2, Errors). Every reason ends the session. The result of its unanswered requests
// is unknown.
type Reason string

const (
	// BadOp: the first byte of a frame is not a known op.
	BadOp Reason = "bad_op"
	// BadRequest: a frame is incomplete, because the client closed the connection or
	// stopped sending.
	BadRequest Reason = "bad_request"
	// LineTooLong: a frame has more than MaxFrame bytes.
	LineTooLong Reason = "line_too_long"
	// BadLease: the lease of an acquire or renewal is not between MinLease and MaxLease.
	BadLease Reason = "bad_lease"
	// BadKey: a key is empty, longer than MaxKey, contains a space, or is not UTF-8.
	BadKey Reason = "bad_key"
	// AuthFailed: the digest matches no client token, or the session's client token was
	// removed.
	AuthFailed Reason = "auth_failed"
	// NotActive: the node is draining, doesn't serve yet, or has no tokens left.
	NotActive Reason = "not_active"
	// NoLeader: the cluster node knows no leader.
	NoLeader Reason = "no_leader"
	// Idle: the server needs the place of a session with the extension that neither holds nor waits.
	Idle Reason = "idle"
)

// Errors that only a client reports, because the server violated the protocol. They are
// never sent.
const (
	// BadToken: a reply grants, releases or renews token 0, which is never granted.
	BadToken Reason = "bad_token"
	// BadText: an address or a reason is empty, or a field of an extended reply is invalid.
	BadText Reason = "bad_text"
)

// Error returns the reason as it is sent.
func (r Reason) Error() string { return string(r) }
