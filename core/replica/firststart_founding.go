package replica

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// The first leader of a cluster must know what any founder knew: that records are lost, or that a wait was cut short.
//
// Invariant: a founder stores its Founding before it is prepared, and merges those of the others before
// it writes the first configuration. All are prepared by then, or one of them has merged all. So whichever node becomes
// the first leader knows everything, also after a crash.
//
// A restore needs a log, so it makes the founders start the cluster during their wait. That ends no wait: the first epoch
// takes it over as a grace period, which stays if the restore fails.

const (
	// foundingTimeout is how long a restore waits for the empty nodes to start their cluster.
	foundingTimeout = 30 * time.Second
	// foundingPoll is how often it looks.
	foundingPoll = 50 * time.Millisecond
)

// outdatedAdvice is for founders whose list of members is older than their cluster was.
const outdatedAdvice = `If nodes were added, removed or moved since the installation, run "ticketing apply", and then restore again. ` +
	"Without a bundle, make sure that the former members are stopped for good, then correct cluster.members on each node and restart it"

// Founding is what the founders of a cluster know about its first start. Its fields only rise.
type Founding struct {
	LostAt   time.Duration `json:"lost_at,omitempty"`   // the Unix time at which a founder that had served found itself empty
	Waived   bool          `json:"waived,omitempty"`    // an admin has accepted the empty start
	OwesWait bool          `json:"owes_wait,omitempty"` // a founder has stopped waiting for the sake of a restore
	Skipped  uint64        `json:"skipped,omitempty"`   // the most tokens that a founder had skipped with its earlier data
}

func (f Founding) reportsLoss() bool { return f.LostAt != 0 && !f.Waived }

// learnFounding adds to what this node knows.
func (r *Replica) learnFounding(f Founding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.founding.LostAt = max(r.founding.LostAt, f.LostAt)
	r.founding.Waived = r.founding.Waived || f.Waived
	r.founding.OwesWait = r.founding.OwesWait || f.OwesWait
	r.founding.Skipped = max(r.founding.Skipped, f.Skipped)
}

func (r *Replica) currentFounding() Founding {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.founding
}

// storeFounding makes what this node knows survive a crash.
func (r *Replica) storeFounding() error {
	f := r.currentFounding()
	return r.updateNote(func(n *note) { n.Founding = f })
}

// mayDeferWait reports whether this founder may leave its wait to the first epoch. answers are those of all other founders.
func (r *Replica) mayDeferWait(answers []answer) bool {
	otherHasBackup := slices.ContainsFunc(answers, func(a answer) bool { return a.status.Restoring })
	isWanted := r.restoring.Load() || otherHasBackup || r.currentFounding().OwesWait
	hasSilentFounder := slices.ContainsFunc(answers, func(a answer) bool { return a.err != nil })
	hasFirstEpoch := !r.isTakingOver()
	return isWanted && hasFirstEpoch && !hasSilentFounder
}

// foundForRestore returns when the cluster of this empty node has a leader. Meanwhile, the founders may defer their wait.
func (r *Replica) foundForRestore(ctx context.Context) error {
	r.restoring.Store(true)
	defer r.restoring.Store(false)

	timeout := time.After(foundingTimeout)
	for !r.Status().Ready {
		select {
		case <-time.After(foundingPoll):
		case <-timeout:
			return refuse("a restore needs all nodes to run, with empty data directories: %s. %s", r.Status().Reason, outdatedAdvice)
		case <-ctx.Done():
			return refuse("nothing was restored: %v", ctx.Err())
		case <-r.stop:
			return fmt.Errorf("%w: %w", ErrNotLeader, errStopped)
		}
	}
	return nil
}
