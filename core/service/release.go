package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// tokenRequest is a release or renewal. It comes from a session, from an operator (forced), or from the service
// itself, for an undelivered grant. It ends in answerTokenRequest or abandonTokenRequest.
type tokenRequest struct {
	session *Session // nil unless it comes from one
	key     string
	token   uint64
	space   *space            // without a session, nil until it is settled
	renew   time.Duration     // the new lease; 0 for a release
	since   time.Duration     // when it was parsed or created
	forced  func(bool, error) // receives the result of a forced release; otherwise nil
	ext     *tokenTerms       // of an extended request; otherwise nil
	attempt uint32            // of an undelivered grant with a claim
	revoke  bool              // the release voids a minimum, and ends a cooldown
	wasHeld bool              // a forced release found no cooldown when it arrived
	evicted bool              // it is a holder's release that ends an eviction
	void    bool              // an eviction refuses it; it still passes the table, so that answers keep their order
}

// tokenTerms are what the extension adds to a release or renewal.
type tokenTerms struct {
	id       uint64
	claim    lock.Claim // of a cancel
	cooldown time.Duration
	report   lock.Report
	source   string // of a renewal
	reserves bool   // the renewal makes the grant a reservation
	remarks

	// These are as in the wire.Fields of a release.
	errored, gaveUp, inTime bool
	idle, lossTime          time.Duration
	loss                    wire.Loss // 0 or a known reason
}

// undelivered returns the release of a grant that never reached its client.
func undelivered(key string, token uint64, attempt uint32, now time.Duration) *tokenRequest {
	return &tokenRequest{key: key, token: token, attempt: attempt, revoke: attempt != 0, since: now}
}

func (r *tokenRequest) isUndelivered() bool {
	return r.token != 0 && r.session == nil && r.forced == nil
}

// byAdmin reports whether an admin has caused a release.
func (r *tokenRequest) byAdmin() bool { return r.forced != nil || r.evicted }

func (r *tokenRequest) renews() bool { return r.renew != 0 }

func (r *tokenRequest) kind() lock.Kind {
	switch {
	case r.reserves():
		return lock.KindReserve
	case r.renew != 0:
		return lock.KindRenew
	case r.revoke:
		return lock.KindRevoke
	case r.ext != nil && r.ext.cooldown > 0:
		return lock.KindCool
	}
	return lock.KindRelease
}

// Release handles a release of session c. It blocks while the limit of releases in flight is
// reached, and in the same cases as Acquire. Token 0 is a probe (docs/internals/PROTOCOL.md, section 2).
func (s *Service) Release(c *Session, key string, token uint64) {
	s.submit(&tokenRequest{session: c, key: key, token: token}, kindRelease)
}

// ReleaseWith is Release for an extended request.
func (s *Service) ReleaseWith(c *Session, id uint64, key string, token uint64, x *wire.Fields) {
	r := releaseOf(c, id, key, token, x)
	s.submit(&r, kindRelease)
}

func releaseOf(c *Session, id uint64, key string, token uint64, x *wire.Fields) tokenRequest {
	ext := &tokenTerms{id: id, cooldown: x.Cooldown, report: reportOf(x), remarks: remarksOf(x)}
	ext.errored, ext.gaveUp, ext.idle, ext.inTime = x.Errored, x.GaveUp, x.Idle, x.InTime
	if ext.report.Leftover() == lock.RemoteWork { // only the command that started the work has ended
		ext.idle, ext.inTime = 0, false
	}
	explainsLoss := x.GaveUp && x.Loss.String() != ""
	if explainsLoss {
		ext.loss, ext.lossTime = x.Loss, x.LossTime
	}
	if ext.loss == wire.LossRefused {
		ext.lossTime = 0
	}
	if ext.report.Ending == lock.Interrupted { // another machine must be able to take over
		ext.cooldown = 0
	}
	return tokenRequest{session: c, key: key, token: token, ext: ext}
}

// Renew handles a renewal of session c. The grant then lasts for the given lease from now, or until
// its previous end if that is later. Renew blocks while the limit of renewals in flight is reached,
// and in the same cases as Acquire. Token 0 is answered like a probe.
func (s *Service) Renew(c *Session, key string, token uint64, lease time.Duration) {
	s.submit(&tokenRequest{session: c, key: key, token: token, renew: lease}, kindRenewal)
}

// RenewWith is Renew for an extended request, which can also make the grant a reservation.
func (s *Service) RenewWith(c *Session, id uint64, key string, token uint64, x *wire.Fields) {
	r := renewalOf(c, id, key, token, x)
	s.submit(&r, kindRenewal)
}

func renewalOf(c *Session, id uint64, key string, token uint64, x *wire.Fields) tokenRequest {
	ext := &tokenTerms{id: id, source: cleanSource(x.Source), reserves: x.Reserve != 0, remarks: remarksOf(x)}
	return tokenRequest{session: c, key: key, token: token, renew: max(x.Lease, x.Reserve), ext: ext}
}

// submit handles a release or renewal of a session.
func (s *Service) submit(r *tokenRequest, kind requestKind) {
	s.lock(r.session)
	defer s.unlock()
	s.accept(r, kind)
	if !s.backlog.empty() {
		s.proposeNext()
	}
}

// accept answers a release or renewal, or puts it into the backlog. The caller proposes the next entry.
func (s *Service) accept(r *tokenRequest, kind requestKind) {
	c := r.session
	r.since = s.clock.now
	if r.token == 0 && r.ext == nil {
		kind = kindProbe
	}
	served := s.await(c, kind)
	if !served {
		s.turnAway(c)
		return
	}
	r.space = s.usage.spaces.of(r.key)
	switch {
	case kind == kindProbe:
		s.flight.answerProbe(probe{session: c, key: r.key}, &s.out)
	case !r.space.mayLock(c):
		s.denyTokenRequest(r)
	case r.reserves() && s.table.summary.Level < lock.ReserveLevel:
		s.out.deliver(c, r.answer(Failed, s.table.levelTooLow(lock.ReserveLevel)))
	case r.renews():
		s.queueTokenRequest(r)
	case r.revoke:
		s.withdraw(c, r.ext.claim)
		s.queueTokenRequest(r)
	default:
		s.release(r)
	}
}

// release ends a grant for its holder.
func (s *Service) release(r *tokenRequest) {
	s.spendClaim(r)
	if !s.canReleaseAtOnce(r) {
		s.profile.releasing(r)
		s.queueTokenRequest(r)
		return
	}
	s.usage.countTokenRequest(r, 1)
	s.releaseAtOnce(r)
}

// Abandon releases a grant whose connection closed before the grant was written to it
// (docs/internals/PROTOCOL.md, section 3, undelivered grants). It does nothing if the node no longer serves.
// It never blocks, because it does not count towards the limit of releases in flight.
func (s *Service) Abandon(key string, token uint64) { s.AbandonAttempt(key, token, 0) }

// AbandonAttempt is Abandon for an answer with an attempt. The grant stays if a later attempt has it.
func (s *Service) AbandonAttempt(key string, token uint64, attempt uint32) {
	s.lock(nil)
	defer s.unlock()
	if s.role.serves() {
		s.proposeTokenRequest(undelivered(key, token, attempt, s.clock.now))
	}
}

// proposeTokenRequest queues a release that comes from no session, and proposes it as soon as possible.
func (s *Service) proposeTokenRequest(r *tokenRequest) {
	s.queueTokenRequest(r)
	s.proposeNext()
}

// queueTokenRequest counts a release or renewal, and puts it into the backlog.
func (s *Service) queueTokenRequest(r *tokenRequest) {
	s.usage.countTokenRequest(r, 1)
	s.backlog.addTokenRequest(r)
	if s.clustered && !r.renews() {
		q := s.queues.find(r.key)
		handsOver := q != nil && q.waiters.len > 0 && !q.inReady.listed()
		s.backlog.handovers += count(handsOver)
	}
}

// answerTokenRequest ends a release or renewal that the table has decided. NotCurrent gets its own fields.
func (s *Service) answerTokenRequest(r *tokenRequest, outcome Outcome, fields *wire.Fields) {
	s.uncountTokenRequest(r)
	switch {
	case r.forced != nil:
		s.out.answerForced(r.forced, outcome == Released, nil)
	case r.session != nil:
		if outcome == NotCurrent {
			fields = s.losses.explain(r.session, r.key, r.token)
		}
		s.out.deliver(r.session, r.answer(outcome, fields))
	}
}

// answer returns the answer to a session's request. Only an extended one gets the fields.
func (r *tokenRequest) answer(outcome Outcome, fields *wire.Fields) *Answer {
	a := &Answer{Outcome: outcome, Key: r.key, Token: r.token}
	if r.ext != nil {
		a.Owner, a.Ext = r.ext.id, fields
	}
	return a
}

// abandonTokenRequest ends a release or renewal without a result. An operator gets the error. The protocol has no
// such answer, so a session is scheduled to end.
func (s *Service) abandonTokenRequest(r *tokenRequest, err error) {
	s.uncountTokenRequest(r)
	switch {
	case r.forced != nil:
		s.out.answerForced(r.forced, false, err)
	case r.session != nil:
		s.sessions.scheduleEnd(r.session)
	}
}

// uncountTokenRequest frees the slot of a release or renewal, and wakes the calls that may wait for it.
func (s *Service) uncountTokenRequest(r *tokenRequest) {
	if !s.usage.hasRoom(kindRelease) || !s.usage.hasRoom(kindRenewal) {
		s.cond.Broadcast()
	}
	s.usage.countTokenRequest(r, -1)
}
