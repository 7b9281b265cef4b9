package service

import (
	"errors"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Errors of DropWaiter. In both cases, nothing has changed.
var (
	// ErrNoWaiter means that the acquire does not wait for the key, or no longer does.
	ErrNoWaiter = errors.New("no such acquire is waiting for the key")
	// ErrGrantInProgress means that a grant for the acquire is in progress, so it can't be dropped.
	ErrGrantInProgress = errors.New("a grant for this acquire is already in progress")
)

// DropWaiter removes the waiter with the given Waiter.ID for an operator. It answers an acquire with the extension
// with Failed, which ends the client's call, and a basic one with Busy.
// It fails with ErrNoWaiter, ErrGrantInProgress or ErrNotServing.
func (s *Service) DropWaiter(key string, id uint64) error {
	s.lock(nil)
	defer s.unlock()
	if !s.role.serves() {
		return ErrNotServing
	}
	q := s.queues.find(key)
	if q == nil {
		return ErrNoWaiter
	}
	for w := range q.all() {
		if w.id != id {
			continue
		}
		if w.state == proposed {
			return ErrGrantInProgress
		}
		if w.claimed() {
			s.claims.dropped.set(w.claim, true)
		}
		s.finish(w, busy(RefusedDropped))
		return nil
	}
	return ErrNoWaiter
}

// MaxForcedReleases bounds the undecided forced releases. Half of an entry remains for clients.
const MaxForcedReleases = maxCommands / 2

// ForceRelease ends a grant or a cooldown at once, by its exact token. Unlike Evict, it doesn't wait for the holder.
// It does not count towards the limit of releases in flight. It calls done exactly once, like ProposeCommand.
// released is false if the token was not current.
// err can be ErrUnknown, ErrNotServing or ErrTooManyCommands.
func (s *Service) ForceRelease(key string, token uint64, done func(released bool, err error)) {
	s.lock(nil)
	defer s.unlock()
	switch {
	case !s.role.serves():
		s.out.answerForced(done, false, ErrNotServing)
	case s.usage.forced >= MaxForcedReleases:
		s.out.answerForced(done, false, ErrTooManyCommands)
	default:
		g, _ := s.table.proposer.Current(key, s.clock.now)
		r := tokenRequest{key: key, token: token, since: s.clock.now, forced: done, wasHeld: !g.Cooling}
		r.revoke = s.table.needsRevoke(key)
		s.spendClaim(&r)
		s.proposeTokenRequest(&r)
	}
}

// needsRevoke reports whether an admin's release must also void a minimum, end a cooldown or reach a job's record.
// Otherwise, a plain release does the same.
func (t *table) needsRevoke(key string) (needs bool) {
	t.read(func(m *lock.Machine) {
		g, _ := m.Current(key)
		needs = g.WallEnd != 0 || m.Job(key) != nil
	})
	return needs
}

// releasedMeanwhile reports whether the holder's own release precedes a forced one that is being sealed.
// The operator meant the grant then, not its cooldown.
func (s *Service) releasedMeanwhile(r *tokenRequest) bool {
	g, _ := s.table.proposer.Current(r.key, s.clock.now)
	return g.Cooling || s.flight.releases(r.key, r.token)
}
