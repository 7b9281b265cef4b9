package service

import "github.com/ticketing-io/ticketing/core/wire"

// Release is a request of ReleaseAll, with the arguments of ReleaseWith.
type Release struct {
	ID    uint64
	Key   string
	Token uint64
	Ext   *wire.Fields // must not be nil; the service doesn't keep it
}

// Renewal is a request of RenewAll. Its lease is in Ext.
type Renewal = Release

// AcquireAll is Acquire for several requests, which share an entry. It returns how many it has handled. If ordered is
// set, it stops after the first one that is rejected or must wait. A key that looks free can still turn out to be
// taken when the entry is applied, so a later key may be granted although an earlier one is not.
func (s *Service) AcquireAll(c *Session, requests []Acquire, ordered bool) (handled int) {
	all := make([]terms, len(requests))
	for i := range requests {
		job := s.viewJob(c, requests[i].Key, requests[i].Ext)
		all[i] = termsOf(&requests[i], job)
	}
	return s.handleAll(c, len(requests), func(i int) (goOn bool) {
		placed := s.acquire(c, &requests[i], &all[i])
		return !ordered || placed != notGranted
	})
}

// ReleaseAll is ReleaseWith for several requests, which share an entry.
func (s *Service) ReleaseAll(c *Session, requests []Release) {
	s.handleAll(c, len(requests), func(i int) (goOn bool) {
		r := &requests[i]
		release := releaseOf(c, r.ID, r.Key, r.Token, r.Ext)
		s.accept(&release, kindRelease)
		return true
	})
}

// RenewAll is RenewWith for several requests, which share an entry.
func (s *Service) RenewAll(c *Session, requests []Renewal) {
	s.handleAll(c, len(requests), func(i int) (goOn bool) {
		r := &requests[i]
		renewal := renewalOf(c, r.ID, r.Key, r.Token, r.Ext)
		s.accept(&renewal, kindRenewal)
		return true
	})
}

// handleAll calls handle under the lock for the n requests of session c, until it returns false. It returns the number
// of calls. Other calls run after each round of requests, but only the end of the last round proposes an entry.
func (s *Service) handleAll(c *Session, n int, handle func(i int) (goOn bool)) (handled int) {
	s.lock(c)
	defer s.unlock()
	for goOn := true; goOn && handled < n; handled++ {
		if handled > 0 {
			s.betweenRequests(c, handled)
		}
		goOn = handle(handled)
	}
	s.proposeNext()
	return handled
}

// betweenRequests prepares the service for the next request of handleAll.
func (s *Service) betweenRequests(c *Session, handled int) {
	if s.immediate { // an entry costs no commit, and the fast path needs the state that a finished call leaves
		s.proposeNext()
		s.unlock()
		s.lock(c)
		return
	}
	s.usage.updateGates(&s.events) // so that the limits apply to the next request
	if handled%maxRound == 0 {
		s.out.unlockAndSend(&s.mu) // unlock would wake the timer, which would propose the requests so far
		s.lock(c)
	}
}
