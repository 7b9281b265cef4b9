package service

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// jobView is what a request needs to know before its schedule is parsed. That is slow, so the service is not locked
// meanwhile, and the view can be outdated. It only chooses among ticks that are all valid.
type jobView struct {
	record *lock.Job // may be nil
	host   string    // of the client

	earlierTick time.Duration // of an earlier attempt or report; 0 if the leader knows none
	started     time.Duration // the request's start, as the leader's Unix time
	isLate      bool          // it reports a run that began earlier, so the record may have moved on since its start
}

// viewJob returns a zero view for a request without a schedule. x may be nil.
func (s *Service) viewJob(c *Session, key string, x *wire.Fields) jobView {
	if x == nil || x.Schedule == "" {
		return jobView{}
	}
	age := unix(x.Clock) - unix(x.Start)
	isLate := x.Ago != 0 || x.Run != 0 && x.Waited > shortLead

	s.mu.Lock()
	defer s.mu.Unlock()
	record := s.table.job(key)
	return jobView{
		record: record, host: c.holder.Host(),
		earlierTick: s.earlierTick(key, record, x), started: s.table.clock.wall() - age, isLate: isLate,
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

// isDelayedFor reports whether a start that could be early for the next tick belongs to this one. A resend must get
// the tick of its first attempt. The record recognizes it only by its machine and time, so what the leader knows comes first.
func (v jobView) isDelayedFor(tick time.Duration) bool {
	if v.earlierTick != 0 {
		return v.earlierTick == tick
	}
	if v.isLate {
		return !v.hasEarlierRunFor(tick)
	}
	return v.record.AwaitsStart(v.host, tick, v.started)
}

// hasEarlierRunFor reports whether the machine had started the job for a tick before the request's start. If the record
// doesn't show that, a late report must not use up the next tick.
func (v jobView) hasEarlierRunFor(tick time.Duration) bool {
	if v.record == nil {
		return false
	}
	isEarlier := func(r lock.Run) bool {
		isOwn := r.Token != 0 && lock.Holder{Name: r.Holder}.Host() == v.host
		return isOwn && r.For == tick && r.Start < v.started
	}
	return slices.ContainsFunc(v.record.Runs, isEarlier) || slices.ContainsFunc(v.record.Current(), isEarlier)
}
