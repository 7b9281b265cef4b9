package replica

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// originAge measures for how long the cluster's nodes have served no other origin than their present one. Clients
// conclude from it that the leases of an earlier cluster have ended, so it may be too low, but never too high.
//
// Invariant: all of the age has passed on the monotonic clock of a member. Nothing of it is stored, because a backup
// or a copy of the data would take it to machines that served another origin a moment ago.
//
// Invariant: origin is that of the node's note. Without one, the age stands still, and is the wait of the first start.
// Only the first origin inherits that wait.
type originAge struct {
	mu     sync.Mutex
	origin uint64
	age    time.Duration // as of at
	at     time.Time
}

// setOrigin starts the count if the origin is new.
func (a *originAge) setOrigin(origin uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if origin == a.origin {
		return
	}
	if a.origin != 0 {
		a.age = 0
	}
	a.origin, a.at = origin, time.Now()
}

// raise records that an origin has at least this age now. It ignores any origin but the node's.
func (a *originAge) raise(origin uint64, age time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if origin == a.origin && age > a.current() {
		a.age, a.at = age, time.Now()
	}
}

// current needs a.mu.
func (a *originAge) current() time.Duration {
	if a.origin == 0 {
		return a.age
	}
	return a.age + time.Since(a.at)
}

// OriginAge returns a lower bound of the time for which the cluster has had this origin, including the wait of its
// first start. It is 0 if the node has another origin by now.
func (r *Replica) OriginAge(origin uint64) time.Duration {
	r.age.mu.Lock()
	defer r.age.mu.Unlock()
	if origin != r.age.origin {
		return 0
	}
	return r.age.current()
}

// countWait records that a first start has ended its wait, during which no member could serve.
func (r *Replica) countWait(began time.Time) { r.age.raise(0, time.Since(began)) }

// learnWait takes over the wait of the other founders. The answers must be those of this node's first start.
func (r *Replica) learnWait(founders []answer) {
	for _, a := range founders {
		r.age.raise(a.status.Introduction.Origin, a.status.OriginAge)
	}
}

// forgetWait is for a node that joins a cluster after all. Its own wait says nothing about those members.
func (r *Replica) forgetWait() {
	r.age.mu.Lock()
	defer r.age.mu.Unlock()
	r.age.age = 0
}

// learnAge takes over the age that a member of the same life reports, so that it outlasts a rolling restart.
func (r *Replica) learnAge(member Status) {
	own := r.Identity()
	isSameLife := own != lock.Identity{} && own == member.Introduction.Identity
	if isSameLife {
		r.age.raise(own.Origin, member.OriginAge)
	}
}
