package client

import (
	"errors"
	"strings"
	"time"
)

// whyNotServingLocked returns each node's reason why no session serves. kind is ErrAuthFailed
// if a node rejected the client token, otherwise ErrNotConnected. Callers hold b.mu.
func (b *Broker) whyNotServingLocked() (text string, kind error) {
	if text, mark := b.objection(b.clock.mono()); mark != nil {
		return text, markedError{ErrNotConnected, mark}
	}
	kind = ErrNotConnected
	var texts []string
	for _, n := range b.nodes {
		why, awaited := "", ""
		for _, sl := range n.slots {
			if sl.rejected {
				kind = ErrAuthFailed
			}
			switch {
			case sl.sess != nil && sl.sess.state == sessionStandby:
				why = b.whyStandby(sl.sess)
			case sl.err != nil:
				why = withoutAuthFailed(sl.err)
			case sl.sess != nil && sl.sess.awaited != "":
				awaited = sl.sess.awaited
			case sl.dialing && awaited == "":
				awaited = "connecting"
			}
		}
		if why == "" {
			why = awaited
		}
		if why != "" {
			texts = append(texts, n.addr+": "+why)
		}
	}
	return strings.Join(texts, "; "), b.markCause(kind)
}

// whyStandby returns why s takes no acquires. Callers hold b.mu.
func (b *Broker) whyStandby(s *session) string {
	switch {
	case s.leads && (!s.extended || b.round.open):
		return "connected, but it is not yet known which cluster serves"
	case s.announces() && b.isForeign(s):
		return "skipped, because a later life of the cluster serves, or it has no identity"
	case s.leader == "":
		return "out of service"
	}
	return "not the leader"
}

// whyNotServing is whyNotServingLocked for callers that don't hold b.mu.
func (b *Broker) whyNotServing() (text string, kind error) {
	b.mu.Lock()
	defer b.unlock()
	return b.whyNotServingLocked()
}

// failParked ends the acquires and observers that wait for a session if no retry can lead to one. Callers
// hold b.mu, as for all functions below.
func (b *Broker) failParked(now time.Duration) {
	if b.acquires.parked.n+b.observers.parked.n == 0 {
		return
	}
	if kind := b.refusal(); kind != nil {
		why, _ := b.whyNotServingLocked()
		b.finishAll(&fault{kind: kind, detail: why}, now, &b.acquires.parked, &b.observers.parked)
	}
}

// finishAll ends all calls in the lists with the outcome f.
func (b *Broker) finishAll(f *fault, now time.Duration, lists ...*callList) {
	for _, l := range lists {
		for l.head != nil {
			b.finish(l.head, f, now)
		}
	}
}

// unsentFault returns the outcome of a call whose deadline passed before it was sent.
func (b *Broker) unsentFault(c *call) *fault {
	switch {
	case c.state == callWaiting:
		return &fault{kind: ErrTimeout, cause: ErrClientCapacity, detail: "the limit was reached for the entire wait"}
	case c.state == callQueued && c.sess.yieldsToReleases():
		return heldBack
	case c.state == callQueued:
		return &fault{kind: ErrTimeout, cause: ErrNotConnected, detail: "the request could not be sent in time"}
	}
	if b.sessionFor(c) != nil {
		return &fault{kind: ErrTimeout, cause: ErrNotConnected, detail: "the connection closed too late for a retry"}
	}
	why, kind := b.whyNotServingLocked()
	if b.awaitsEndOfConflict() && c.needsFollowed() {
		return &fault{kind: errRecentConflict, detail: why}
	}
	return &fault{kind: ErrTimeout, cause: kind, detail: why}
}

// withoutAuthFailed returns the text of a connection's error without ErrAuthFailed, which the caller adds.
func withoutAuthFailed(err error) string {
	ended, ok := errors.AsType[*endedError](err)
	if ok && errors.Is(ended.kind, ErrAuthFailed) {
		return ended.detail
	}
	return err.Error()
}
