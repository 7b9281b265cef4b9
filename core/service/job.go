package service

import (
	"errors"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Errors of ResetJob. In all cases, nothing has changed.
var (
	// ErrNoJob means that the key has no job record.
	ErrNoJob = errors.New("no such job")
	// ErrJobRunning means that the job holds its key, or has a watched run in progress.
	ErrJobRunning = errors.New("the job is running")
	// ErrJobPaused means that the job to forget is paused. Without its record, it would run at once.
	ErrJobPaused = errors.New("the job is paused: resume it first")
)

// Jobs returns the job records of this node's table, also on a follower. They have no order, and must not
// be changed. A record that is the same pointer as before has not changed.
func (s *Service) Jobs() (list []*lock.Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table.read(func(m *lock.Machine) { list = m.Jobs() })
	return list
}

// JobsSince returns how the Jobs have changed since an earlier call.
func (s *Service) JobsSince(mark lock.JobMark) (changes lock.JobChanges) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table.read(func(m *lock.Machine) { changes = m.JobsSince(mark) })
	return changes
}

// Job returns one of the Jobs, or nil.
func (s *Service) Job(key string) *lock.Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.table.job(key)
}

// JobWaiters is what the queues say about jobs. Records don't show who waits.
type JobWaiters struct {
	Keys  map[string]bool // of the jobs with a run that waits, and whose period has not ended
	Since time.Time       // when this node began to serve; waiters need a moment to return after that
}

// JobWaiters returns the jobs that have a waiting run. Call it before Jobs: a waiter that gets its grant in between
// then appears in both.
func (s *Service) JobWaiters() JobWaiters {
	s.lock(nil)
	defer s.unlock()
	wall := s.clock.wall()
	result := JobWaiters{Keys: map[string]bool{}, Since: time.Unix(0, int64(s.role.servesSince+s.clock.unixOffset()))}
	s.table.read(func(m *lock.Machine) {
		for key, q := range s.queues.byKey {
			if m.Job(key) != nil && q.hasRun(wall) {
				result.Keys[key] = true
			}
		}
	})
	return result
}

// hasRun reports whether the queue has the run of a job whose period, if it has one, lasts beyond a Unix time.
func (q *queue) hasRun(wall time.Duration) bool {
	for w := range q.all() {
		isRun := w.options != nil && w.options.Job
		if isRun && (!w.hasPeriod() || w.options.End > wall) {
			return true
		}
	}
	return false
}

func (t *table) job(key string) (j *lock.Job) {
	t.read(func(m *lock.Machine) { j = m.Job(key) })
	return j
}

// jobToChange returns what an admin's command for a job depends on: its record or nil, and the Unix time.
func (s *Service) jobToChange(key string) (j *lock.Job, now time.Duration) {
	s.lock(nil)
	defer s.unlock()
	return s.table.job(key), s.clock.wall()
}

// ResetJob lets a job run again in its period, and in another zone. It ends a conflict, and erases the times that are
// in the future. With forget, it removes the whole record.
// It calls done like ProposeCommand, which can also get ErrNoJob, ErrJobRunning or ErrJobPaused.
func (s *Service) ResetJob(key string, forget bool, done func(error)) {
	j, now := s.jobToChange(key)
	if j == nil {
		done(ErrNoJob)
		return
	}
	cmd := lock.Command{Kind: lock.KindRemove, Key: key, Wall: now}
	if !forget {
		cmd.Kind = lock.KindClear
		cmd.Options = &lock.Options{Schedule: lock.Schedule{Plan: restarted(j.Plan, now)}}
	}
	s.ProposeCommand(cmd, func(r lock.Result, err error) {
		switch r.Status {
		case lock.NotCurrent:
			err = ErrNoJob
		case lock.Held:
			err = ErrJobRunning
		case lock.Refused:
			err = ErrJobPaused
		}
		done(err)
	})
}

// admitRun is the part of admit for an acquire with a period or a schedule. The record can end it at once.
// Whether it may run is decided only with its grant.
func (s *Service) admitRun(w *waiter, taken bool) verdict {
	o, j := w.options, s.table.job(w.key)
	if s.immediate && !s.durable {
		return busy(RefusedInMemory)
	}
	if why := s.table.periodRefusal(j, o); why != 0 {
		return busy(why)
	}
	if _, barred := j.BarredBy(&o.Schedule); barred {
		return busy(RefusedTakeover)
	}
	v := s.checkZone(w)
	if v.ends() {
		return v
	}
	if taken && isNews(j, o) {
		s.noteTaken(w, j)
	}
	// In flight, an acquire that can't be granted would make the tries of all other machines time out.
	// So it gets an entry only if it changes how the job is watched.
	if j.Prevents(&o.Schedule) == lock.Skipped && (taken || !j.WouldAdopt(&o.Schedule)) {
		return skipped
	}
	return undecided
}

// periodRefusal returns why the period of a request can't be trusted, or 0. j may be nil.
func (t *table) periodRefusal(j *lock.Job, o *options) Refusal {
	switch {
	case o.run.invalid != nil:
		return RefusedSchedule
	case t.clockIsOff(o), t.impossibleTime(j) != 0:
		return RefusedClock
	case j.Prevents(&o.Schedule) == lock.OtherZone:
		return RefusedZone
	}
	return 0
}

func (t *table) clockIsOff(o *options) bool {
	return (o.clock-t.clock.wall()).Abs() > lock.MaxSkew || t.startAheadBy(o) > lock.MaxSkew
}

// startAheadBy returns how far the start that a request names is after the true one. A late report must not
// complete a period that was still in the future when its run began.
func (t *table) startAheadBy(o *options) time.Duration { return o.Start - (t.clock.wall() - o.run.age) }

// impossibleTime returns a time in the future that would decide about a job's runs, or 0. j may be nil.
// A record without an end and a schedule skips nothing, and the next success corrects it.
func (t *table) impossibleTime(j *lock.Job) time.Duration {
	if j == nil || j.PeriodEnd == 0 && j.Plan.ID == 0 {
		return 0
	}
	return j.Impossible(t.clock.wall())
}

// isNews reports whether a job's record would learn something from a run that has found its key taken. j may be nil.
func isNews(j *lock.Job, o *options) bool {
	return j.WouldAdopt(&o.Schedule) || j.WouldMiss(&o.Schedule)
}

func reportOf(x *wire.Fields) lock.Report {
	report := lock.Report{Ending: lock.Ending(x.Outcome), Code: uint32(x.Exit)}
	if x.Outcome == wire.OutcomeInterrupted {
		report.Ending = lock.Interrupted
	}
	return report
}

// finishKind returns the command for a release with a report.
func finishKind(report lock.Report) lock.Kind {
	if report.Ending == lock.Interrupted {
		return lock.KindInterrupt
	}
	return lock.KindFinish
}

// periodDone reports whether a waiter's job has succeeded in its period.
func (t *table) periodDone(w *waiter) bool {
	return w.hasPeriod() && t.job(w.key).Prevents(&w.options.Schedule) == lock.Skipped
}

// endFutileWaits answers the waiters whose period is done or barred, or has a run in another time zone. They may be
// behind others, or behind a cooldown.
func (s *Service) endFutileWaits(key string) {
	q := s.queues.find(key)
	if q == nil || !q.periods {
		return
	}
	for w := q.waiters.first(); w != nil; {
		next := w.inQueue.next()
		switch {
		case s.table.periodDone(w):
			s.finish(w, skipped)
		case s.table.isBarred(w):
			s.finish(w, busy(RefusedTakeover))
		default:
			v := s.checkZone(w)
			if v.ends() {
				s.finish(w, v)
			}
		}
		w = next
	}
}
