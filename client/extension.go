package client

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// handleState handles an S. Callers hold b.mu, as for all functions below.
func (s *session) handleState(x *wire.Fields, now time.Duration) {
	first := !s.extended
	s.extended, s.node.extended = true, true
	s.levelErr = nil // a node that doesn't serve may be at any level
	if x.Serving {
		s.levelErr = clienthook.CheckLevelFor(&s.b.cfg.configHook, x.Level)
		s.endNegotiation()
	}
	if s.leader != "" { // a single server has no successor
		s.leads = x.Serving
	}
	changed := s.noteIdentity(x)
	s.age, s.ageAt = x.Age, now
	s.b.review(now)
	if first || changed || !s.leads { // otherwise, the name of the new leader follows
		s.b.chooseServing(s, now)
	}
}

// endNegotiation records that the abilities of the server are known.
func (s *session) endNegotiation() {
	if !s.negotiated {
		s.negotiated = true
		s.wakeWriter()
	}
}

// needsExtension reports whether c has fields, or needs those of its reply.
func (s *session) needsExtension(c *call) bool {
	expectsStop := c.op == wire.OpRenew && c.ticket != nil && c.ticket.stoppable // only an extended K can have it
	hasFields := c.hasClaim() || c.trace != nil || c.with != ReleaseOptions{} || c.isQuery()
	return hasFields || expectsStop || c.reserve != 0
}

// mustNegotiate reports whether the form of c depends on an answer that has not arrived. If so, it
// requests a probe, because a server that is too old would never answer the hello.
func (s *session) mustNegotiate(c *call) bool {
	if s.negotiated || !s.needsExtension(c) && !s.b.mayBeLost(c) {
		return false
	}
	if s.probe.key == "" {
		s.probe.key, s.probe.pause = c.key, longestProbePause
	}
	return true
}

// unsupported returns why the server gets no requests, or nil.
func (s *session) unsupported() *fault {
	if s.levelErr == nil {
		return nil
	}
	kind := markedError{ErrUnsupported, clienthook.ErrUnfinishedUpgrade}
	return &fault{kind: kind, detail: s.levelErr.Error()}
}

// mayExtend reports whether c is sent as an extended request. Even if a plain one would do, that carries a diagnosis,
// or brings news of a stop or of lost data.
func (s *session) mayExtend(c *call) bool {
	// That includes each renewal by token, which also brings the stop for a ticket of this broker with that token.
	asksForNews := s.b.mayBeLost(c)
	hasDiagnosis := c.errored || c.renewsTicket() || c.tellsOfEnd()
	return s.extended && (s.needsExtension(c) || asksForNews || hasDiagnosis)
}

// appendExtended appends c as an extended request. wait is the wait of an acquire.
func (s *session) appendExtended(buf []byte, c *call, wait, now time.Duration) []byte {
	x := wire.Fields{Lease: time.Duration(c.lease) * time.Second, Wait: wait, Cooldown: c.cooldownAt(now)}
	x.Reserve = c.reserve
	x.Outcome, x.Exit = uint64(c.with.Outcome), uint64(c.with.Code)
	x.Output = c.with.Output[max(len(c.with.Output)-wire.MaxOutput, 0):]
	if c.trace != nil {
		c.trace.addTo(&x)
	}
	c.addDiagnosis(&x)
	switch k := c.claim; {
	case c.op == wire.OpCancel:
		x.Claim = k.secret
	case c.hasClaim():
		k.attempt++
		k.sentOn, s.sentClaims = s, true
		x.Claim, x.Attempt, x.Stamp, x.Minimum = k.secret, k.attempt, k.stamp, k.minimum
		if k.terms != nil {
			x.Options = *k.terms
		}
		x.Holding, x.Stoppable = k.holding, !k.forHandle
		if x.Start != 0 {
			x.Clock = uint64(max(time.Now().UnixMilli(), 1))
		}
		if waited := now - k.began; k.attempt > 1 || waited >= lateAttempt {
			x.Waited = min(waited, wire.MaxLongWait)
		}
	}
	if c.op != wire.OpAcquire {
		c.owner, _ = s.b.nextOwner()
	}
	return wire.Request{Op: c.op, Owner: c.owner, Token: c.token, Key: c.key, Ext: &x}.Append(buf)
}

// sentRelease returns the extended release, renewal or cancel with this ID, or nil. It is usually the oldest.
func (s *session) sentRelease(id uint64) *call {
	c := s.sentReleases.head
	for c != nil && (c.owner != id || id == 0) {
		c = c.next
	}
	return c
}

// handleFailure handles an F.
func (s *session) handleFailure(r wire.Reply, now time.Duration) {
	c := s.sentOwners.get(r.Owner)
	if r.Owner == 0 {
		c = s.sentPlain(r)
	} else if c == nil {
		c = s.sentRelease(r.Owner)
	}
	if c == nil {
		s.unexpectedReply(r, now)
		return
	}
	f := &fault{kind: ErrProtocol, detail: fmt.Sprintf("%q", r.Ext.Code+": "+r.Ext.Message)}
	if kind := codeKinds[r.Ext.Code]; kind != nil {
		f = &fault{kind: kind, detail: printable(r.Ext.Message)}
	}
	c.timeline.answer(now)
	s.b.finish(c, f, now)
}

// printable escapes the control characters in a server's message.
func printable(message string) string {
	quoted := strconv.Quote(message)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}

// refusal returns the outcome of an acquire with the answer T or B.
func refusal(r wire.Reply) *fault {
	switch x := r.Ext; {
	case x == nil:
	case r.Op == wire.OpTimeout && x.PausedUntil != 0:
		return pausedFault(x.Intervention)
	case r.Op == wire.OpTimeout && x.Cooldown > 0:
		return &fault{kind: cooldownKind(x.Cooldown)}
	case r.Op == wire.OpBusy && x.Code == wire.CodeCrowded:
		return &fault{kind: ErrBusy, cause: errCrowded}
	case r.Op == wire.OpBusy:
		detail := fmt.Sprintf("reason %q; %s", x.Code, cmp.Or(printable(x.Message), "try again later"))
		if x.Code == wire.CodeGracePeriod {
			return &fault{kind: ErrBusy, cause: clienthook.GracePeriodError(detail)}
		}
		return &fault{kind: ErrBusy, detail: detail}
	}
	return replyFaults[r.Op]
}

// checkCooldown checks a cooldown or a minimum.
func checkCooldown(name string, d time.Duration) *fault {
	if d < 0 || d > wire.MaxCooldown {
		return &fault{kind: ErrUnsupportedDuration, detail: name + " must be 0s to 7 days, not " + d.String()}
	}
	return nil
}
