package service

import "time"

// ager knows the age of its origin. A Proposer may be one.
type ager interface {
	OriginAge(origin uint64) time.Duration
}

// OriginAge returns the age that this node announces with an origin (docs/internals/PROTOCOL.md, "Identity"), or 0 for none.
// It takes no lock of the service.
func (s *Service) OriginAge(origin uint64) time.Duration {
	source, ok := s.table.proposer.(ager)
	if !ok || origin == 0 {
		return 0
	}
	return source.OriginAge(origin).Truncate(time.Millisecond) // the wire would round it up
}
