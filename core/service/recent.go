package service

// recent has a value for each of the last keys that were set: for at least kept of them, and at most twice as many.
// It forgets the older half when the newer one is full.
type recent[K comparable, V any] struct {
	kept         int
	newer, older map[K]V
}

// get returns the zero value for an unknown key.
func (r *recent[K, V]) get(k K) (v V) {
	if r.newer == nil { // nothing was ever set
		return v
	}
	if v, ok := r.newer[k]; ok {
		return v
	}
	return r.older[k]
}

func (r *recent[K, V]) set(k K, v V) {
	if len(r.newer) == r.kept {
		r.newer, r.older = r.older, r.newer
		clear(r.newer)
	}
	if r.newer == nil {
		r.newer = make(map[K]V)
	}
	r.newer[k] = v
}
