package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
)

// On a single server, most requests acquire a free key, or release a key without waiters. They need
// no queue, so they are decided here, each with an entry of its own. All other requests, and those
// that find something else due, go through the queue and seal, as in a cluster.

// applyAtOnce applies a command. It does nothing and returns nil while other work is due.
func (s *Service) applyAtOnce(cmd *lock.Command) *lock.Result {
	if s.busy || s.hasWork() {
		return nil
	}
	s.entry.Elapsed = s.now
	s.entry.Commands = append(s.entry.Commands[:0], *cmd)
	s.entries++
	out, _ := s.proposer.Propose(&s.entry)
	s.countChanges(out)
	s.answerWatches(out)
	return &out.Results[0]
}

// grantAtOnce grants a free key. If it returns false, it has done nothing.
func (s *Service) grantAtOnce(a *arrival) bool {
	if !s.immediate {
		return false
	}
	cmd := lock.Command{Kind: lock.KindGrant, Key: a.Key, Owner: a.Owner, Lease: a.Lease, Holder: a.session.holder}
	s.addTerms(&cmd, &a.terms)
	r := s.applyAtOnce(&cmd)
	if r == nil || r.Status != lock.Granted {
		return false // a grant that fails changes nothing
	}
	s.mark(a.Key)
	s.answerArrival(a, Granted, 0, r.Token)
	return true
}

// releaseAtOnce handles a release if the key has no waiters. If it returns false, it has done
// nothing.
func (s *Service) releaseAtOnce(r *tokenRequest) bool {
	if !s.immediate || r.renew != 0 || r.revoke || s.queues[r.key] != nil {
		return false
	}
	cmd := s.commandOf(r)
	result := s.applyAtOnce(&cmd)
	if result == nil {
		return false
	}
	s.takeReleaseSlot(kindRelease)
	s.settleRelease(r, result)
	if result.Left > 0 { // the key cools down
		s.summarize()
		s.arm()
	}
	return true
}
