package service

import (
	"errors"
	"slices"
)

// Errors of DropWaiter. In both cases, nothing has changed.
var (
	// ErrNoWaiter means that the acquire does not wait for the key, or no longer does.
	ErrNoWaiter = errors.New("no such acquire is waiting for the key")
	// ErrGrantInProgress means that a grant for the acquire is in progress, so it can't be dropped.
	ErrGrantInProgress = errors.New("a grant for this acquire is already in progress")
)

// DropWaiter removes the waiter with the given Waiter.ID for an operator, and answers it with Busy.
// It fails with ErrNoWaiter, ErrGrantInProgress or ErrNotServing.
func (s *Service) DropWaiter(key string, id uint64) error {
	s.lock(nil)
	defer s.unlock()
	if s.servingState != serving {
		return ErrNotServing
	}
	q := s.queues[key]
	if q == nil {
		return ErrNoWaiter
	}
	for w := range q.all() {
		if w.id == id && w.state == proposed {
			return ErrGrantInProgress
		}
		if w.id == id {
			s.refuse(w, Busy, RefusedDropped)
			s.arm()
			return nil
		}
	}
	return ErrNoWaiter
}

// MaxForcedReleases bounds the undecided forced releases. Half of an entry remains for clients.
const MaxForcedReleases = maxCommands / 2

// ForceRelease ends a grant or a cooldown by its exact token for an operator. It does not count towards the
// limit of releases in flight. It calls done exactly once, like ProposeCommand. released is false if the
// token was not current. err can be ErrUnknown, ErrNotServing or ErrTooManyCommands.
func (s *Service) ForceRelease(key string, token uint64, done func(released bool, err error)) {
	s.lock(nil)
	defer s.unlock()
	s.forcedReleases++
	switch {
	case s.servingState != serving:
		s.answerForced(done, false, ErrNotServing)
	case s.forcedReleases > MaxForcedReleases:
		s.answerForced(done, false, ErrTooManyCommands)
	default:
		g, _ := s.proposer.Current(key, s.now)
		s.addTokenRequest(tokenRequest{key: key, token: token, since: s.now, forced: done, revoke: g.WallEnd != 0 || s.job(key) != nil, wasHeld: !g.Cooling})
		s.proposeNext()
		s.arm()
	}
}

// releasedMeanwhile reports whether the holder's own release precedes a forced one that is being sealed.
// The operator meant the grant then, not its cooldown.
func (s *Service) releasedMeanwhile(r *tokenRequest) bool {
	g, _ := s.proposer.Current(r.key, s.now)
	return g.Cooling || slices.ContainsFunc(s.proposals, func(p proposal) bool { return p.token == r.token && p.key == r.key && p.renew == 0 && !p.revoke })
}

// answerForced calls done after the lock is released.
func (s *Service) answerForced(done func(bool, error), released bool, err error) {
	s.forcedReleases--
	s.callbacks = append(s.callbacks, func() { done(released, err) })
}
