package service

import "github.com/ticketing-io/ticketing/core/lock"

// recent has a value for each of the last claims that were set: for at least kept of them, and at most twice as many.
// It forgets the older half when the newer one is full.
type recent[V any] struct {
	kept         int
	newer, older map[lock.Claim]V
}

// get returns the zero value for an unknown claim.
func (r *recent[V]) get(c lock.Claim) V {
	if v, ok := r.newer[c]; ok {
		return v
	}
	return r.older[c]
}

func (r *recent[V]) set(c lock.Claim, v V) {
	if len(r.newer) == r.kept {
		r.newer, r.older = r.older, r.newer
		clear(r.newer)
	}
	if r.newer == nil {
		r.newer = make(map[lock.Claim]V)
	}
	r.newer[c] = v
}
