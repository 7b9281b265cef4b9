package client

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A renewal can have attempts on several sessions, and the first answer ends its call. The call itself stands for only
// one attempt. Each other one is a call with the purpose forLateAnswer, which keeps that attempt's sending time and its
// position among the session's requests (DESIGN.md).

// maxLateSessions is how many replaced sessions to one node stay open only for late answers. They don't count toward
// maxSessions, so they never delay the search for another leader.
const maxLateSessions = 4

// resentRenewal is shared by the attempts of one renewal. They can't point to its call directly, because calls are reused.
type resentRenewal struct {
	pending *call // nil once the call has its outcome
}

// resend sends the unanswered renewal c on the serving session too. Callers hold b.mu, as for all functions below.
func (b *Broker) resend(c *call, now time.Duration) {
	if c.resent == nil {
		c.resent = &resentRenewal{pending: c}
	}
	b.leaveAttempt(c)
	b.dispatch(c, now)
}

// leaveAttempt takes the renewal c off its session or list. If it was sent, that attempt keeps waiting for its answer.
func (b *Broker) leaveAttempt(c *call) {
	if c.state != callSent {
		b.unlink(c)
		return
	}
	b.substitute(c, forLateAnswer)
	c.state = callIdle
}

// returnToAttempt returns the call that takes the answer to attempt. If the renewal is still pending, its call moves
// back into the attempt's place.
func (b *Broker) returnToAttempt(attempt *call) *call {
	if attempt.resent == nil || attempt.resent.pending == nil {
		return attempt
	}
	c := attempt.resent.pending
	b.leaveAttempt(c)
	c.state, c.sess, c.sentAt, c.nextSameToken = callSent, attempt.sess, attempt.sentAt, attempt.nextSameToken
	c.sess.replaceSent(attempt, c)
	b.recycle(attempt)
	return c
}

// awaitsOnlyLateAnswers reports whether s was replaced, and no call depends on it.
func (s *session) awaitsOnlyLateAnswers() bool {
	if s.state != sessionRetiring {
		return false
	}
	for c := s.sentAcquires.head; c != nil; c = c.next {
		mustReleaseGrant := c.op == wire.OpAcquire && !c.hasClaim() // Hold resends or cancels a claim
		if c.isAwaited() || mustReleaseGrant {
			return false
		}
	}
	for c := s.sentReleases.head; c != nil; c = c.next {
		if c.purpose != forLateAnswer {
			return false
		}
	}
	return true
}

// lateSessions returns the sessions to n that are open only for late answers, the oldest first.
func (n *node) lateSessions() (late []*session) {
	for _, sl := range n.slots {
		if sl.sess != nil && sl.sess.awaitsOnlyLateAnswers() {
			late = append(late, sl.sess)
		}
	}
	return late
}

// hasRoom reports whether another session to n may be opened.
func (n *node) hasRoom() bool { return len(n.slots)-len(n.lateSessions()) < maxSessions }

// limitLateSessions ends the sessions to n beyond maxLateSessions. The oldest stay, because a slow node answers them first.
func (b *Broker) limitLateSessions(n *node, now time.Duration) {
	for i, s := range n.lateSessions() {
		if i >= maxLateSessions {
			b.end(s, s.retireErr, now)
		}
	}
}
