package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// startError is how much later than its first request a start can seem. A resend takes time to arrive, and may find
// a leader with another clock.
const startError = 5 * time.Second

// jobView is what a request needs to know before its schedule is parsed. That is slow, so the service is not locked
// meanwhile, and the view can be outdated. It only chooses among ticks that are all valid.
type jobView struct {
	record *lock.Job // may be nil
	host   string    // of the client

	earlierTick time.Duration // of an earlier attempt or report; 0 if the leader knows none
	isResend    bool          // the request says so itself
	started     time.Duration // the request's start, as the leader's Unix time
}

// viewJob returns a zero view for a request without a schedule. x may be nil.
func (s *Service) viewJob(c *Session, key string, x *wire.Fields) jobView {
	if x == nil || x.Schedule == "" {
		return jobView{}
	}
	age := unix(x.Clock) - unix(x.Start)
	isResend := x.Attempt > 1 || x.Stamp != wire.Stamp{}

	s.mu.Lock()
	defer s.mu.Unlock()
	record := s.table.job(key)
	return jobView{
		record: record, host: c.holder.Host(),
		earlierTick: s.earlierTick(key, record, x), isResend: isResend, started: s.table.clock.wall() - age,
	}
}

// earlierTick returns the tick of the watched run, waiter or grant that a request continues, or 0. record may be nil.
func (s *Service) earlierTick(key string, record *lock.Job, x *wire.Fields) time.Duration {
	if x.Run != 0 {
		run, _ := record.WatchedRun(x.Run)
		return run.For
	}
	if x.Claim == (wire.Claim{}) {
		return 0
	}

	claim := lock.NewClaim(key, x.Claim)
	w := s.claims.waiting[claim]
	if w != nil && w.hasPeriod() {
		return w.options.Tick
	}
	if record != nil && s.table.attemptOf(key, claim) != 0 {
		return record.Running.For
	}
	return 0
}

// isDelayedFor reports whether a start that could be early for the next tick belongs to this one.
//
// A resend finds its own first attempt in the record, and must get the same tick all the same. In doubt, a request
// is a new start. A resend that gets the next tick only gives up a tick that has a run. A new start that gets
// the earlier tick would leave the next one without any.
func (v jobView) isDelayedFor(tick time.Duration) bool {
	if v.earlierTick != 0 {
		return v.earlierTick == tick
	}
	firstAttemptHadIt := v.isResend && v.record.AskedInVain(v.host, tick, v.started-startError)
	return firstAttemptHadIt || v.record.AwaitsStart(v.host, tick)
}
