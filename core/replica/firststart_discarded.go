package replica

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A data directory that has grantedFile but no state has lost its locks, for example by a factory reset.
// Clients may still hold them. So the new server or cluster starts with a recovery. A node that joins a
// running cluster waits instead, because it would refer its former clients to a leader that grants their keys.

const signDiscarded = "this node's earlier locks were discarded (it has the file " + grantedFile + ")"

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
		if err := r.hints.granted.raiseBoth(*a.status.Skipped, a.status.Reached); err != nil {
			return err
		}
	}
	return nil
}

// outwaitDiscarded returns when all leases have ended that this directory had before the given time.
func (ri *raftInstance) outwaitDiscarded(since time.Time) error {
	r := ri.r
	hasExpired := time.Since(since) >= r.opts.Timers.gracePeriod(r.leasesEnded.Load())
	if r.hints.granted.value.Load() == nil || hasExpired {
		return nil
	}
	return ri.outwait(r.beginDelay(signDiscarded, since))
}
