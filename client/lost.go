package client

import (
	"errors"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// dataLost is the outcome of a release or renewal whose grant the server has lost.
var dataLost = &fault{kind: ErrNotCurrent, cause: ErrDataLost}

// unknownToken replaces dataLost if the caller has passed the fencing token as a number, which can be wrong.
var unknownToken = &fault{kind: ErrNotCurrent, cause: fmt.Errorf("the fencing token has a typo, or %w", ErrDataLost)}

// forced is the outcome if the server says that an admin has ended the grant.
var forced = &fault{kind: ErrNotCurrent, cause: clienthook.ErrForced}

// endedByGracePeriod is the outcome of a renewal that the server refuses because its data may be outdated.
var endedByGracePeriod = &fault{kind: ErrNotCurrent, cause: ErrGracePeriod}

// endedEarly is the outcome if a grant has ended within its lease, and the server doesn't say why.
var endedEarly = &fault{
	kind:  ErrNotCurrent,
	cause: errors.New("the server ended the lock within its lease, and gave no reason"),
}

// releasedEarly replaces endedEarly for a basic release, whose reply has no room for the code of an admin's release.
var releasedEarly = &fault{
	kind:  ErrNotCurrent,
	cause: errors.New("the lock was released before its lease ended, probably by an admin"),
}

// faultsByCode has the outcomes for the codes with which a server explains the end of a grant.
var faultsByCode = map[string]*fault{
	wire.CodeLost: dataLost, wire.CodeForced: forced, wire.CodeGracePeriod: endedByGracePeriod,
}

// explainedEnds has the outcomes that say how a grant has ended.
var explainedEnds = []*fault{dataLost, forced, endedByGracePeriod, endedEarly, releasedEarly}

// isExplained reports whether f says how a grant has ended. f may be nil.
func (f *fault) isExplained() bool { return slices.Contains(explainedEnds, f) }

// notCurrent returns the outcome of c, a release or renewal of a grant that has ended. x are the fields of the reply,
// or nil.
func (s *session) notCurrent(c *call, x *wire.Fields, now instant) *fault {
	isWithinLease := c.released != nil && c.released.inHold && c.released.left(now) > 0
	switch {
	case s.saysLost(x): // also after an unanswered release, which most likely went to a connection that the loss broke
		return dataLost
	case c.mayBeReleased:
		return maybeReleasedEarlier
	case x != nil && faultsByCode[x.Code] != nil:
		return faultsByCode[x.Code]
	case isWithinLease && x == nil:
		return releasedEarly
	case isWithinLease:
		return endedEarly
	}
	return replyFaults[wire.OpNotCurrent]
}

// notCurrent returns the outcome of a release of t, whose grant is known to have ended.
func (t *Ticket) notCurrent() *fault {
	stated := t.statedEnd.Load()
	switch {
	case stated != dataLost && t.mayBeReleased.Load():
		return maybeReleasedEarlier
	case stated.isExplained():
		return stated
	}
	return replyFaults[wire.OpNotCurrent]
}

// noteStatedEnd remembers what the error of a release says about the end of the grant.
func (t *Ticket) noteStatedEnd(err error) {
	for _, stated := range explainedEnds {
		if errors.Is(err, stated.cause) {
			t.statedEnd.Store(stated)
		}
	}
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

// whyLost is lossCause for callers that don't hold b.mu.
func (t *Ticket) whyLost() error {
	t.b.mu.Lock()
	defer t.b.unlock()
	return t.lossCause()
}

// lossCause returns why the lock of t has ended without a release. Callers hold b.mu, as for obstacle.
func (t *Ticket) lossCause() error {
	if stated := t.statedEnd.Load(); stated.isExplained() {
		return fmt.Errorf("%w: %q: %w", ErrNotCurrent, t.key, stated.cause)
	}
	if t.renewal == nil && t.loss == (loss{}) {
		return fmt.Errorf("%w: the lease of %q expired", ErrNotCurrent, t.key)
	}
	err := fmt.Errorf("%w: the lease of %q was not renewed in time", ErrNotCurrent, t.key)
	for _, detail := range []string{t.loss.String(), t.obstacle()} {
		if detail != "" {
			err = fmt.Errorf("%w: %s", err, detail)
		}
	}
	return err
}

// obstacle returns what keeps the client from renewing t, or "".
func (t *Ticket) obstacle() string {
	switch {
	case t.renewal == nil, t.loss.reason == wire.LossStalled: // a standstill also breaks the connections
		return ""
	case t.renewal.rejected != nil:
		return t.renewal.rejected.kind.Error() + ": " + t.renewal.rejected.detail
	case t.b.serving == nil:
		why, _ := t.b.whyNotServingLocked()
		return why
	}
	return ""
}
