package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Acquire is an acquire request.
type Acquire struct {
	Key   string
	Owner uint64        // opaque; returned in the answer
	Wait  time.Duration // the longest time in the queue; 0 means one immediate attempt
	Lease time.Duration
	// Ext has the other fields of an extended request, which must be valid. The service doesn't keep it.
	Ext *wire.Fields
	// Crowded means that few connections are left. A session then can't start to wait with a claim.
	Crowded bool
	// Stateless is for a claim whose client doesn't count attempts, so it may have accepted any earlier answer.
	// The service counts them, and never releases the grant as undelivered. Neither may the caller. In
	// the grant's answer, Ext.Waited is the time from the call to the start of the lease, and Ext has
	// the identity.
	Stateless bool
}

// Acquire handles an acquire of session c. The answer is delivered during the call or later.
// If the node does not serve, Acquire ends the session instead. It blocks while the node is
// elected and does not serve yet, and while an earlier attempt of its claim is in flight.
func (s *Service) Acquire(c *Session, request Acquire) {
	job := s.viewJob(c, request.Key, request.Ext)
	t := termsOf(&request, job) // without the lock, because parsing a schedule is slow
	s.lock(c)
	defer s.unlock()
	if s.acquire(c, &request, &t) == placedForEntry {
		s.proposeNext()
	}
}

// placement is what has become of an acquire by the end of its own call.
type placement uint8

const (
	notGranted     placement = iota // it has failed, or it waits in its queue
	grantedAtOnce                   // by the fast path
	placedForEntry                  // the next entry decides it
)

// acquire checks and places an acquire. The caller proposes the next entry.
func (s *Service) acquire(c *Session, request *Acquire, t *terms) placement {
	w := s.records.take()
	w.receive(c, request, t, s.clock.now)

	served := s.awaitTable(w)
	if !served {
		s.finish(w, redirected)
		return notGranted
	}
	s.prepare(w)
	v := s.checkRules(w)
	if v.ends() {
		s.finish(w, v)
		return notGranted
	}
	s.profile.arrived(w)
	if w.claimed() {
		s.supersede(w)
	}
	return s.place(w)
}

// receive fills a zero record with a request.
func (w *waiter) receive(c *Session, request *Acquire, t *terms, now time.Duration) {
	w.state = checking
	w.session, w.key, w.owner = c, request.Key, request.Owner
	w.lease, w.wait = request.Lease, request.Wait
	w.parsedAt = now
	if request.Ext == nil {
		return
	}
	w.terms = *t
	if w.wait > 0 {
		w.waited = request.Ext.Waited
		w.parsedAt -= w.waited
	}
	if w.stateless() {
		w.options.arrivedAt = now
	}
}

// awaitTable blocks like await, and then until the table shows what an acquire must know.
func (s *Service) awaitTable(w *waiter) (served bool) {
	for flushed := false; ; flushed = true {
		served = s.await(w.session, kindAcquire)
		if !served || s.role.draining || !s.needsOutcome(w) {
			return served
		}
		// The next entry may be sealed before this call runs again. It can't contain an earlier attempt forever:
		// a waiter is not proposed again while another grant is current.
		s.giveWay(w.session, flushed)
	}
}

// needsOutcome reports whether an acquire depends on an entry whose outcome is not known. A resend must know whether
// an earlier attempt has the grant. An acquire under a quota must know how much of that is used.
func (s *Service) needsOutcome(w *waiter) bool {
	resent := w.attempt > 1 || w.stateless()
	if s.flight.lost {
		return resent || s.usage.spaces.of(w.key).limitsLocks()
	}
	return resent && s.inTheWay(w)
}

// prepare completes an acquire with what only the serving node knows.
func (s *Service) prepare(w *waiter) {
	w.space = s.usage.spaces.of(w.key)
	if w.isJob() {
		s.table.prepareRun(w)
	}
	if w.claimed() && w.stateless() {
		w.attempt = s.claims.nextAttempt(w.claim, s.table.attemptOf(w.key, w.claim))
	}
	w.waitStart = s.clock.now - w.waited
	w.waitEnd = s.clock.now + w.wait
}

// prospect is what an acquire finds at its key.
type prospect struct {
	queue   *queue     // nil if the key has none
	current lock.Grant // the key's grant or cooldown
	held    bool       // current makes the key unavailable
	own     bool       // the acquire's claim has the key
	paused  bool       // its job is paused, so the key is taken even if it is free
	taken   bool       // the acquire would have to wait, unless own is set
}

// free reports whether the key has no grant, no cooldown and no queue.
func (p *prospect) free() bool { return !p.held && p.queue == nil }

// lookAtKey fills a zero prospect.
func (s *Service) lookAtKey(p *prospect, w *waiter) {
	p.queue = s.queues.find(w.key)
	p.current, p.held = s.table.proposer.Current(w.key, s.clock.now)
	if s.table.overdue(&p.current) {
		p.held = false
	}
	if w.claimed() {
		p.own = p.current.Claim == w.claim || w.attempt > 1 && s.table.attemptOf(w.key, w.claim) != 0
	}
	// Acquires with slots can arrive together. An exclusive one waits behind any other.
	behindOthers := p.queue != nil && (p.queue.parked > 0 || w.slots() == 1)
	p.paused = s.table.pause(w.key) != nil
	p.taken = p.paused || behindOthers || !w.fits(&p.current, p.held)
}

// place rejects, grants or queues an acquire.
func (s *Service) place(w *waiter) placement {
	var p prospect
	s.lookAtKey(&p, w)
	v := s.admit(w, &p)
	findsJobTaken := w.isJob() && p.taken && !v.why.Final()
	if findsJobTaken && v != skipped { // finish notes a skip, and the table a grant
		s.noteAsker(w)
	}
	if !v.ends() && p.free() && !p.paused && s.canApplyAtOnce() {
		v = s.grantAtOnce(w)
	}
	if v.result == AcquireGranted {
		s.finish(w, v)
		return grantedAtOnce
	}
	if v.ends() {
		s.finish(w, v)
		return notGranted
	}
	s.join(w, s.queueFor(w, &p))
	if p.taken && !p.own {
		s.startWaiting(w, &p)
		return notGranted
	}
	w.reclaims = p.own
	s.setState(w, arriving)
	s.enqueue(w)
	s.queues.markReady(w.queue)
	return placedForEntry
}

// queueFor returns the queue of an acquire's key, which it adds if there is none.
func (s *Service) queueFor(w *waiter, p *prospect) *queue {
	q := p.queue
	if q == nil {
		q = s.queues.add(w.key, w.space, p.held)
		if p.current.Cooling && !p.own {
			q.lastEnd = s.table.behind(w.key)
		}
	}
	q.shared = q.shared || w.slots() > 1 || p.current.Slots > 1
	q.periods = q.periods || w.hasPeriod()
	return q
}

// startWaiting parks an acquire that has found its key taken.
func (s *Service) startWaiting(w *waiter, p *prospect) {
	q := w.queue
	w.position = q.len()
	s.park(w)
	s.enqueue(w)
	if q.shared {
		w.noteWriter(p)
	}
	switch {
	case p.queue == nil && p.paused:
		s.queues.blockForPause(q)
	case p.queue == nil: // the queue is new
		s.queues.block(q, p.current.Token, p.current.Deadline)
	case q.waiters.first() == w: // its stamp is older than all others
		s.rescheduleShared(q)
	}
}
