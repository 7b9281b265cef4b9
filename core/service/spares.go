package service

// maxSpares bounds the unused records of one type. That is enough for a full entry, and takes about 400 KiB.
const maxSpares = maxCommands

// spares keeps records for reuse, so that a busy service allocates none.
//
// Invariant: a spare record is zero, and is in no list, no map and no entry in flight.
type spares[T any] struct{ list []*T }

// take returns a zero record.
func (s *spares[T]) take() *T {
	last := len(s.list) - 1
	if last < 0 {
		return new(T)
	}
	record := s.list[last]
	s.list[last] = nil
	s.list = s.list[:last]
	return record
}

// recycle clears a record, and keeps it for take.
func (s *spares[T]) recycle(record *T) {
	var zero T
	*record = zero
	if len(s.list) < maxSpares {
		s.list = append(s.list, record)
	}
}
