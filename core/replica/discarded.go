package replica

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A data directory that has grantedFile but no state has lost its locks, for example by a factory reset.
// Clients may still hold them. So the new server or cluster starts with a recovery.

// unknownSkipped stands in for the number in an empty grantedFile. Scripts create one for the data of
// releases that didn't write it.
const unknownSkipped = lock.UnknownSkipped

// inheritDiscarded copies the grantedFile of the other members before the first start of a cluster, because
// any of them may become the first leader.
func (r *Replica) inheritDiscarded(answers []answer) error {
	for _, a := range answers {
		if a.status.Skipped == nil {
			continue
		}
		if err := r.hints.granted.raise(*a.status.Skipped); err != nil {
			return err
		}
	}
	return nil
}

// checkCanRecover returns an error if the first start needs a recovery, and a member would start without it.
func (r *Replica) checkCanRecover(answers []answer) error {
	if r.hints.granted.value.Load() == nil {
		return nil
	}
	for _, a := range answers {
		if err := checkSupport(a.member.ID, a.status.Supports, lock.RecoveryLevel); err != nil {
			return fmt.Errorf("this node's earlier locks were discarded, which requires a grace period: %w", err)
		}
	}
	return nil
}

// recoverDiscarded returns the commands that the very first epoch needs after locks were discarded.
func (r *Replica) recoverDiscarded() []lock.Command {
	skipped := r.hints.granted.value.Load()
	if skipped == nil || r.Status().Epoch > 0 {
		return nil
	}
	r.log.Warn("earlier locks were discarded, and clients may still hold them: starting with a grace period", "file", r.hints.granted.path)
	return []lock.Command{{Kind: lock.KindRecover, Recovery: &lock.Recovery{Grace: r.opts.Timers.gracePeriod(false), Jump: lock.TailJump, Skipped: *skipped}}}
}
