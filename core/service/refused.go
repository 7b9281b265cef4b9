package service

import (
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// OverloadObserver learns what the limits of the server cost.
type OverloadObserver interface {
	// Refused is called with the name of a limit each time that refuses a request. It must not block.
	Refused(limit string)
	// Dropped is called with the key of each watched job whose record has made room for another.
	Dropped(key string)
}

// limitOf has the limit of the server behind each refusal of an acquire that has one. A namespace's quota is not among
// them: it does its job when it refuses, and other teams are not affected. RefusedCrowded belongs to the port
// of its client, which reports it.
var limitOf = map[Refusal]string{
	RefusedAcquires:   limits.Acquires,
	RefusedKeys:       limits.Keys,
	RefusedWaiters:    limits.Waiters,
	RefusedKeyWaiters: limits.KeyWaiters,
	RefusedJobs:       limits.Jobs,
}

// noteFullRoom reports the refusal that table.jobsFull has explained.
func (s *Service) noteFullRoom(explanation *wire.Fields) {
	limit := limits.Jobs
	if explanation == watchedJobsFullFields {
		limit = limits.WatchedJobs
	}
	s.noteRefusal(limit)
}

// noteRefusal reports that a limit has refused a request. It does nothing for "".
func (s *Service) noteRefusal(limit string) {
	if limit != "" && s.overload != nil {
		s.overload.Refused(limit)
	}
}

// reportDropped reports the records that an entry has dropped from a full room.
func (s *Service) reportDropped(keys []string) {
	if s.overload == nil {
		return
	}
	for _, key := range keys {
		s.out.afterUnlock(func() { s.overload.Dropped(key) })
	}
}
