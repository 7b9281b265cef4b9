package client

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/wire"
)

// dataLost is the outcome of a release or renewal whose grant the server has lost.
var dataLost = &fault{kind: ErrNotCurrent, cause: ErrDataLost}

// unknownToken replaces dataLost if the caller has passed the fencing token as a number, which can be wrong.
var unknownToken = &fault{kind: ErrNotCurrent, cause: fmt.Errorf("the fencing token has a typo, or %w", ErrDataLost)}

// notCurrent returns the outcome of a release or renewal of a grant that has ended.
func notCurrent(lost, mayBeReleased bool) *fault {
	switch {
	case lost: // also after an unanswered release, which most likely went to the connection that the loss has broken
		return dataLost
	case mayBeReleased:
		return maybeReleasedEarlier
	}
	return replyFaults[wire.OpNotCurrent]
}

// mayBeLost reports whether the server may have lost the grant that c renews or releases. Only an extended reply can say
// so. A server can't lose its data while one session keeps serving with one identity, so the usual release stays plain.
// Callers hold b.mu, as for saysLost.
func (b *Broker) mayBeLost(c *call) bool {
	namesGrant := c.op == wire.OpRenew || c.op == wire.OpRelease
	hasAudience := c.purpose == forCaller || c.purpose == forHold
	term := c.term
	if c.ticket != nil {
		term = c.ticket.term
	}
	return namesGrant && hasAudience && term != b.term
}

// saysLost reports whether a grant that s doesn't know was lost with the server's data. x are the fields of the reply,
// or nil. A server without an identity can't say so, but its lack of the followed one does.
func (s *session) saysLost(x *wire.Fields) bool {
	return x != nil && x.Code == wire.CodeLost || s.b.isForeign(s)
}

// lossCause returns why the lock of t has ended without a release.
func (t *Ticket) lossCause() error {
	if t.dataLost.Load() {
		return fmt.Errorf("%w: %q: %w", ErrNotCurrent, t.key, ErrDataLost)
	}
	return leaseExpiredError(t.key)
}
