package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Renewals can use at most this share of the release slots (Limits.Releases), so that they can't
// delay releases.
const (
	renewalShare   = 3
	renewalShareOf = 4
)

// renewals returns the limit of renewals in flight.
func (l *Limits) renewals() int { return max(1, l.Releases*renewalShare/renewalShareOf) }

// tokenRequest is a release or renewal in the next entry. Both are in one queue, so that those of
// the same token on the same connection are answered in order.
type tokenRequest struct {
	session *Session // nil for a forced release and for the release of an undelivered grant
	key     string
	token   uint64
	space   *space            // nil if it has no session
	renew   time.Duration     // the new lease; 0 for a release
	since   time.Duration     // when it was parsed or created
	forced  func(bool, error) // receives the result of a forced release; otherwise nil
	ext     *tokenTerms       // of an extended request; otherwise nil
	attempt uint32            // of an undelivered grant with a claim
	revoke  bool              // the release voids a minimum, and ends a cooldown
	wasHeld bool              // a forced release found no cooldown when it arrived
}

func (r *tokenRequest) kind() lock.Kind {
	switch {
	case r.renew != 0:
		return lock.KindRenew
	case r.revoke:
		return lock.KindRevoke
	case r.ext != nil && r.ext.cooldown > 0:
		return lock.KindCool
	}
	return lock.KindRelease
}

func (s *Service) commandOf(r *tokenRequest) lock.Command {
	cmd := lock.Command{Kind: r.kind(), Key: r.key, Token: r.token, Lease: r.renew, Attempt: r.attempt}
	if r.ext != nil {
		cmd.Claim = r.ext.claim
		s.setCooldown(&cmd, r.ext.cooldown)
		if r.ext.report.Ending != 0 && s.summary.Level >= lock.JobLevel {
			cmd.Kind, cmd.Report = s.finishWith(r.ext.report)
		}
	}
	return cmd
}

// answerToken answers a release or renewal of a session.
func (s *Service) answerToken(r *tokenRequest, outcome Outcome) {
	s.freeReleaseSlot(r.renew != 0)
	a := Answer{Outcome: outcome, Key: r.key, Token: r.token}
	if r.ext != nil {
		a.Owner, a.Ext = r.ext.id, noFields
	}
	if outcome == Failed {
		a.Ext = sharedCooldown
	}
	s.deliver(r.session, a)
}

// Release handles a release of session c. It blocks while the limit of releases in flight is
// reached, and in the same cases as Acquire. Token 0 is a probe (docs/PROTOCOL.md, section 2).
func (s *Service) Release(c *Session, key string, token uint64) {
	s.submit(tokenRequest{session: c, key: key, token: token}, kindRelease)
}

// Renew handles a renewal of session c. The grant then lasts for the given lease from now, or until
// its previous end if that is later. Renew blocks like Release, and while the limit of renewals in
// flight is reached. Token 0 is answered like a probe.
func (s *Service) Renew(c *Session, key string, token uint64, lease time.Duration) {
	s.submit(tokenRequest{session: c, key: key, token: token, renew: lease}, kindRenewal)
}

// submit handles a release or renewal of a session.
func (s *Service) submit(r tokenRequest, kind requestKind) {
	s.lock(r.session)
	defer s.unlock()
	r.since = s.now
	if r.token == 0 && r.ext == nil {
		kind = kindProbe
	}
	if !s.await(r.session, kind) {
		return
	}
	switch r.space = s.spaces.of(r.key); {
	case kind == kindProbe:
		s.probe(r.session, r.key)
	case !r.space.mayLock(r.session):
		s.denyTokenRequest(&r)
	case r.ext != nil && !s.hasLevel(r.session, r.ext.id, r.kind()):
	case s.releaseAtOnce(&r):
	default:
		if r.revoke {
			s.withdraw(r.ext.claim)
		}
		s.takeReleaseSlot(kind)
		s.addTokenRequest(r)
		s.proposeNext()
		s.arm()
	}
}

// Abandon releases a grant whose connection closed before the grant was written to it
// (docs/PROTOCOL.md, section 3, undelivered grants). It does nothing if the node no longer serves.
// It never blocks, because it does not count towards the limit of releases in flight.
func (s *Service) Abandon(key string, token uint64) { s.AbandonAttempt(key, token, 0) }

// AbandonAttempt is Abandon for an answer with an attempt. The grant stays if a later attempt has it.
func (s *Service) AbandonAttempt(key string, token uint64, attempt uint32) {
	s.lock(nil)
	defer s.unlock()
	if s.servingState != serving {
		return
	}
	s.addTokenRequest(s.undelivered(key, token, attempt))
	s.proposeNext()
	s.arm()
}

// undelivered returns the release of a grant that never reached its client.
func (s *Service) undelivered(key string, token uint64, attempt uint32) tokenRequest {
	return tokenRequest{key: key, token: token, attempt: attempt, revoke: attempt != 0, since: s.now}
}

// hasRoom reports whether the limits in flight allow another request of this kind.
func (s *Service) hasRoom(kind requestKind) bool {
	switch kind {
	case kindRelease:
		return s.releasing < s.limits.Releases
	case kindRenewal:
		return s.releasing < s.limits.Releases && s.renewing < s.limits.renewals()
	}
	return true
}

func (s *Service) takeReleaseSlot(kind requestKind) {
	s.releasing++
	if kind == kindRenewal {
		s.renewing++
	}
}

// freeReleaseSlot ends a release or renewal in flight, and wakes the calls that wait for a slot.
func (s *Service) freeReleaseSlot(renewal bool) {
	if s.releasing == s.limits.Releases || renewal && s.renewing == s.limits.renewals() {
		s.cond.Broadcast()
	}
	s.releasing--
	if renewal {
		s.renewing--
	}
}

// addTokenRequest queues a release or renewal for the next entry.
func (s *Service) addTokenRequest(r tokenRequest) {
	s.tokenRequests = append(s.tokenRequests, r)
	if !s.clustered || r.renew != 0 {
		return
	}
	if q := s.queues[r.key]; q != nil && q.waiters.len > 0 && !q.inReady.listed() {
		s.handovers++
	}
}

// sealTokenRequests adds the releases and renewals to the entry. A release of the current token
// also makes the next waiter ready, so that a hand-over takes a single entry.
func (s *Service) sealTokenRequests() {
	s.handovers = 0
	n := min(len(s.tokenRequests), maxCommands-len(s.entry.Commands))
	for _, r := range s.tokenRequests[:n] {
		if r.revoke && r.wasHeld {
			r.revoke = !s.releasedMeanwhile(&r)
		}
		s.proposals = append(s.proposals, proposal{tokenRequest: r})
		s.entry.Commands = append(s.entry.Commands, s.commandOf(&r))
		if q := s.queues[r.key]; q != nil && r.kind() == lock.KindRelease {
			if g, held := s.proposer.Current(r.key, s.now); held && (g.Token == r.token || g.Slots > 1) {
				if s.markReady(q); q.shared {
					q.leaving++
				}
			}
		}
	}
	s.tokenRequests = drop(s.tokenRequests, n)
}

func (s *Service) settleRelease(p *tokenRequest, r *lock.Result) {
	p.token = max(p.token, r.Token) // a cancel has none
	outcome := Released
	switch r.Status {
	case lock.Released:
		// If the key cools down, the grant for its first waiter fails, and requeue puts that back.
		s.grantEnded(p.key, s.observeRelease(p, r))
		if p.ext != nil && p.ext.report.Ending.Success() {
			s.skipDone(p.key)
		}
	case lock.Refused:
		outcome = Failed
	case lock.CooldownEnded:
		s.grantEnded(p.key, nil)
	case lock.NotCurrent:
		if outcome = NotCurrent; !p.revoke {
			s.observeRelease(p, r)
		}
	}
	if p.forced != nil {
		s.answerForced(p.forced, outcome == Released, nil)
	}
	if p.session != nil {
		s.answerToken(p, outcome)
	}
}

func (s *Service) settleRenewal(p *proposal, cmd *lock.Command, r *lock.Result) {
	outcome := NotCurrent
	s.observeRenewal(p, cmd, r)
	if r.Status == lock.Renewed {
		outcome = Renewed
		s.extend(cmd.Key, cmd.Token, s.entry.Elapsed+r.Left)
	}
	s.answerToken(&p.tokenRequest, outcome)
}

// extend makes the waiters of a renewed key wait for the new deadline. If the first waiter is
// already ready, its grant fails with lock.Held, and requeue puts it back.
func (s *Service) extend(key string, token uint64, deadline time.Duration) {
	s.mark(key)
	if q := s.queues[key]; q != nil && q.shared {
		s.rescheduleShared(q)
	} else if q != nil && q.Queued() {
		s.blocked.Remove(q)
		s.block(q, token, deadline)
	}
}

// loseTokenRequest gives up a release or renewal that can't be answered, and ends its session.
func (s *Service) loseTokenRequest(c *Session, renewal bool) {
	s.freeReleaseSlot(renewal)
	s.scheduleEnd(c)
}
