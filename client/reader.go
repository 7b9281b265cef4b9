package client

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// read reads and handles replies until the session ends. It never blocks on a caller, because
// each call has a buffered channel for its outcome.
func (s *session) read() {
	b := s.b
	data := s.rest
	ready := false
	for {
		if !s.handleData(data, b.clock.now()) {
			return
		}
		if !ready && s.isReady() {
			ready = true
			s.conn.SetDeadline(time.Time{})
		}
		n, err := s.conn.Read(s.buf)
		data = s.buf[:n]
		if n == 0 && err != nil {
			what := "read"
			if !ready && errors.Is(err, os.ErrDeadlineExceeded) {
				what = awaitingReady
			}
			b.mu.Lock()
			b.end(s, fmt.Errorf("%s: %w", what, err), b.clock.mono())
			b.unlock()
			return
		}
	}
}

// handleData handles all replies that data completes. data was read at now. It returns false if
// the session has ended.
func (s *session) handleData(data []byte, now instant) bool {
	b := s.b
	s.dec.Feed(data)
	for {
		// Decode without holding mu.
		batch := s.batch[:0]
		for len(batch) < cap(batch) {
			r, ok := s.dec.Next()
			if !ok {
				break
			}
			if r.Ext != nil {
				s.fields[len(batch)] = *r.Ext
				r.Ext = &s.fields[len(batch)]
			}
			batch = append(batch, r)
		}
		more := len(batch) == cap(batch)
		b.mu.Lock()
		s.lastRead, s.silentSince = now.mono, never
		for _, r := range batch {
			s.handleReply(r, now)
		}
		if err := s.dec.Err(); err != nil && !more {
			s.malformedReply(err, now.mono)
		}
		if s.acquires.n > 0 { // they may have yielded to releases
			s.wakeWriter()
		}
		ended := s.state == sessionEnded
		b.unlock()
		if !more {
			return !ended
		}
	}
}

// handleReply handles one reply that was read at now. If the session has ended, only grants
// matter: their locks are released. Callers hold b.mu, as for all functions below.
func (s *session) handleReply(r wire.Reply, now instant) {
	b := s.b
	switch {
	case s.state == sessionEnded:
		if r.Op == wire.OpAcquire {
			s.compensateStray(r, now.mono)
		}
		return
	case s.state == sessionOpening:
		s.handleReadyFrame(r, now.mono)
		return
	}
	if s.maybeDurable {
		s.maybeDurable = false
		s.durable = r.Op == wire.OpEmpty // a second empty frame means that the server has a data directory
	}
	switch r.Op {
	case wire.OpAcquire, wire.OpTimeout, wire.OpBusy, wire.OpQueued, wire.OpDone, wire.OpObserve, wire.OpWatch, wire.OpDeclare:
		s.handleAcquireReply(r, now)
	case wire.OpState:
		s.handleState(r.Ext, now.mono)
	case wire.OpFailed:
		s.handleFailure(r, now.mono)
	case wire.OpRelease, wire.OpRenew, wire.OpNotCurrent:
		s.handleTokenReply(r, now)
	case wire.OpLeader:
		b.handleLeader(s, r.Text, now.mono)
	case wire.OpMoved:
		b.hint(s, r.Text)
		b.end(s, fmt.Errorf("%w; the leader is %q", errMoved, r.Text), now.mono)
	case wire.OpError:
		s.handleError(r.Text, now.mono)
	}
}

// handleAcquireReply handles A, T, B, Q, D and the answers to queries.
func (s *session) handleAcquireReply(r wire.Reply, now instant) {
	c := s.sentOwners.get(r.Owner)
	if c == nil && r.Op == wire.OpBusy {
		c = s.sentRelease(r.Owner) // the renewal of a reservation during a grace period
	}
	if c == nil || c.key != r.Text {
		s.unexpectedReply(r, now.mono)
		return
	}
	if c.isQuery() || isQuery(r.Op) {
		s.handleQueryReply(c, r, now.mono)
		return
	}
	c.timeline.answer(now.mono)
	s.backlog.noteAnswer(c, now.mono)
	if c.hasClaim() {
		c.claim.noteAnswer(c, r)
	}
	switch r.Op {
	case wire.OpAcquire:
		if c.hasClaim() && r.Ext != nil {
			s.b.noteStop(c.ticket, r.Ext.Intervention)
		}
		mayHaveQueued := c.inQueue || c.queuesSilently()
		if !mayHaveQueued {
			s.b.patience.noteAnswer(now.mono - c.sentAt.mono)
		}
		s.b.granted(c, r.Token, now)
	case wire.OpQueued:
		c.inQueue = true
	case wire.OpDone:
		s.b.finish(c, &fault{kind: ErrDone}, now.mono)
	case wire.OpTimeout, wire.OpBusy:
		c.noteBlocker(r.Ext)
		f := refusal(r)
		if c.cancelled != nil {
			f = c.cancelled
		}
		if f.kind == ErrHeld && r.Op == wire.OpBusy { // B crossed the cancel at the end of the wait
			f = &fault{kind: ErrTimeout, cause: ErrBusy}
		} else if f.kind == ErrHeld && c.cancelled != nil && c.hasClaim() && !c.inQueue {
			f = &fault{kind: ErrTimeout, detail: "the server did not decide in time"}
		}
		s.b.finish(c, f, now.mono)
	}
}

// grantedLate is the detail of the fault for a grant that arrives after its deadline or its cancel.
const grantedLate = "granted too late; the lock is being released"

// granted handles the grant of c, which was read at now.
func (b *Broker) granted(c *call, token uint64, now instant) {
	t := c.ticket
	if t == nil {
		b.discardGrant(c, token, now.mono) // its caller gave up
		b.finish(c, nil, now.mono)
		return
	}
	start := c.sentAt
	if floor := c.sess.probe.floor; floor.mono > start.mono {
		start = floor
	}
	t.token, t.stoppable = token, c.hasClaim() && !t.forHandle
	t.term = b.term
	t.extendLease(start, c.lease)
	if c.sess.durable {
		t.domain = DomainCluster
	}
	f := t.insufficient(c.minWork, now)
	if c.cancelled != nil || now.mono > c.deadline {
		f = &fault{kind: ErrIndeterminate, detail: grantedLate}
		if c.cancelled != nil {
			f.cause = c.cancelled.cause
		}
	}
	if f == nil {
		b.track(t, now)
	} else {
		b.discardGrant(c, token, now.mono)
	}
	b.finish(c, f, now.mono)
}

// handleTokenReply handles R, K and N. Requests with the same token are answered in order
// (docs/internals/PROTOCOL.md, section 2), so the reply belongs to the oldest.
func (s *session) handleTokenReply(r wire.Reply, now instant) {
	if p := &s.probe; r.Token == 0 && r.Ext == nil && p.sent && p.key == r.Text {
		s.handleProbeReply(now.mono)
		return
	}
	c := s.sentPlain(r)
	if r.Ext != nil {
		c = s.sentRelease(r.Owner)
	}
	if c == nil || r.Op != c.op && r.Op != wire.OpNotCurrent && c.op != wire.OpCancel {
		s.unexpectedReply(r, now.mono)
		return
	}
	if c.purpose == forLateAnswer {
		if s.b.isForeign(s) { // it says nothing about the lock in the cluster that the client follows now
			s.b.finish(c, nil, now.mono)
			return
		}
		c = s.b.returnToAttempt(c)
	}
	c.timeline.answer(now.mono)
	if c.op != wire.OpRenew {
		s.backlog.releaseDelay = now.mono - c.sentAt.mono
	}
	var f *fault
	if r.Op == wire.OpNotCurrent {
		f = s.notCurrent(c, r.Ext, now)
	} else {
		s.b.patience.noteAnswer(now.mono - c.sentAt.mono)
	}
	isLate := r.Op == wire.OpRelease && r.Ext != nil && r.Ext.Code == wire.CodeLate
	switch {
	case c.op == wire.OpCancel:
		f = nil // either way, the claim has no grant now
	case isLate && c.with.Cooldown > 0:
		f = lateForCooldown
	case c.op == wire.OpRenew && c.ticket != nil:
		f = s.b.applyRenewal(c, f, now)
	case c.op == wire.OpRenew && f != nil && c.purpose == forCaller: // Broker.Renew
		if t := s.b.heldTicket(c.key, c.token); t != nil && t.currentState() == ticketHeld {
			s.b.markLost(t, f)
		}
	}
	if f == dataLost && c.ticket == nil && c.purpose == forCaller {
		f = unknownToken
	}
	if r.Op == wire.OpRenew && r.Ext != nil {
		c.reserved = r.Ext.Reserve
	}
	if r.Op == wire.OpRenew && r.Ext != nil && r.Ext.Stop {
		s.b.noteStop(s.b.renewedTicket(c), r.Ext.Intervention)
	}
	s.b.finish(c, f, now.mono)
}

// renewedTicket returns the ticket with the grant that c renews, or nil.
func (b *Broker) renewedTicket(c *call) *Ticket {
	if c.ticket != nil {
		return c.ticket
	}
	return b.heldTicket(c.key, c.token)
}

// sentPlain returns the oldest plain release or renewal with the key and token of r, or nil.
func (s *session) sentPlain(r wire.Reply) *call {
	c := s.sentTokens.get(r.Token)
	for c != nil && (c.key != r.Text || c.owner != 0) {
		c = c.nextSameToken
	}
	return c
}

// unexpectedReply ends the session because r matches no request.
func (s *session) unexpectedReply(r wire.Reply, now time.Duration) {
	s.b.end(s, fmt.Errorf("%w: unexpected reply %q", ErrProtocol, string(r.Op)), now)
	if r.Op == wire.OpAcquire {
		s.compensateStray(r, now)
	}
}

// malformedReply ends the session because its data can't be decoded.
func (s *session) malformedReply(err error, now time.Duration) {
	if s.state == sessionEnded {
		return
	}
	s.b.end(s, fmt.Errorf("%w: malformed reply: %w", ErrProtocol, err), now)
}

// handleError ends the session for the reason in the server's E.
func (s *session) handleError(reason string, now time.Duration) {
	err := serverError(reason)
	if errors.Is(err, ErrAuthFailed) && s.readyAt > 0 {
		s.b.end(s, errTokenRemoved, now) // not ErrAuthFailed, which means that nothing was sent
		return
	}
	if errors.Is(err, ErrAuthFailed) && s.noToken {
		err.kind = markedError{ErrAuthFailed, clienthook.ErrNoToken}
		err.detail = fmt.Sprintf("%s (%s)", clienthook.ErrNoToken, reason)
	}
	if errors.Is(err, ErrAuthFailed) && s.noToken && s.tokenHint == "" && !clienthook.IsCommand(&s.b.cfg) {
		err.detail += ": " + clientfile.HowToGet // the commands have advice of their own
	}
	if errors.Is(err, ErrAuthFailed) && s.tokenHint != "" {
		err.detail += "; check the client token: " + s.tokenHint
	}
	s.b.end(s, err, now)
	if wire.Reason(reason) == wire.Idle {
		s.b.restIfIdle()
	}
}

// compensateStray releases a grant that matches no acquire. If a ticket holds the same grant,
// the server repeated its reply, and the lock stays held. An extended grant stays too if the session
// has carried claims, because a later attempt may receive the same token.
func (s *session) compensateStray(r wire.Reply, now time.Duration) {
	if b := s.b; (r.Ext == nil || !s.sentClaims) && b.heldTicket(r.Text, r.Token) == nil {
		b.compensate(r.Text, r.Token, now)
	}
}
