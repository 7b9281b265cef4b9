package history

import "slices"

// Terms returns the times in which a node served, by their start.
func (s *Store) Terms() []Term {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.terms)
}
