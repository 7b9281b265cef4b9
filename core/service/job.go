package service

import (
	"errors"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Errors of ResetJob. In both cases, nothing has changed.
var (
	// ErrNoJob means that the key has no job record.
	ErrNoJob = errors.New("no such job")
	// ErrJobRunning means that the job holds its key.
	ErrJobRunning = errors.New("the job is running")
)

// Jobs returns the job records of this node's table, also on a follower. They have no order, and must not
// be changed. A record that is the same pointer as before has not changed.
func (s *Service) Jobs() (list []*lock.Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read(func(m *lock.Machine) { list = m.Jobs() })
	return list
}

// Job returns one of the Jobs, or nil.
func (s *Service) Job(key string) *lock.Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.job(key)
}

func (s *Service) job(key string) (j *lock.Job) {
	s.read(func(m *lock.Machine) { j = m.Job(key) })
	return j
}

// ResetJob lets a job run again in its period, and in another zone. It ends a conflict, and from lock.ScheduleLevel
// on, it erases the times that are in the future. With forget, it removes the whole record.
// It calls done like ProposeCommand, which can also get ErrNoJob or ErrJobRunning.
func (s *Service) ResetJob(key string, forget bool, done func(error)) {
	var j *lock.Job
	var level uint32
	s.lock(nil)
	s.read(func(m *lock.Machine) { j, level = m.Job(key), m.Level() })
	now := s.wall()
	s.unlock()
	if j == nil { // otherwise the feature level allows the command
		done(ErrNoJob)
		return
	}
	cmd := lock.Command{Kind: lock.KindReset, Key: key}
	if forget {
		cmd.Kind = lock.KindForget
	} else if level >= lock.ScheduleLevel {
		cmd.Kind, cmd.Wall = lock.KindClear, now
		cmd.Options = &lock.Options{Schedule: lock.Schedule{Plan: restarted(j.Plan, now)}}
	}
	s.ProposeCommand(cmd, func(r lock.Result, err error) {
		switch r.Status {
		case lock.NotCurrent:
			err = ErrNoJob
		case lock.Held:
			err = ErrJobRunning
		}
		done(err)
	})
}

// admitPeriod is the part of admit for an acquire with a period or a schedule. The record can refuse it at once.
// Whether it may run is decided only with its grant.
func (s *Service) admitPeriod(a *arrival, taken bool) (Outcome, Refusal) {
	o, j := a.options, s.job(a.Key)
	switch {
	case s.immediate && !s.durable:
		return Busy, RefusedInMemory
	case s.clockIsOff(o), s.impossibleTime(j) != 0:
		return Busy, RefusedClock
	}
	status := j.Prevents(&o.Schedule)
	if status == lock.OtherZone {
		return jobAnswer(status)
	}
	if taken {
		s.noteWaiter(a, j)
	}
	// In flight, an acquire that can't be granted would make the tries of all other machines time out.
	// So it gets an entry only if it changes how the job is watched.
	if status == lock.Skipped && (taken || !j.WouldAdopt(&o.Schedule)) {
		return jobAnswer(status)
	}
	return admitted, 0
}

func (s *Service) clockIsOff(o *options) bool {
	return (o.clock-s.wall()).Abs() > lock.MaxSkew || o.Start-s.wall() > lock.MaxSkew
}

// impossibleTime returns a time in the future that would decide about a job's runs, or 0. j may be nil.
// A record without an end and a schedule skips nothing, and the next success corrects it.
func (s *Service) impossibleTime(j *lock.Job) time.Duration {
	if j == nil || j.PeriodEnd == 0 && j.Plan.ID == 0 {
		return 0
	}
	return j.Impossible(s.wall())
}

// noteWaiter tells the record about a run that has found its key taken, unless it knows all that. j may be nil.
func (s *Service) noteWaiter(a *arrival, j *lock.Job) {
	o := a.options
	adopts := s.summary.Level >= lock.ScheduleLevel && j.WouldAdopt(&o.Schedule)
	isNews := adopts || j.WouldMiss(&o.Schedule)
	if !isNews || len(s.awaited) >= lock.MaxJobs {
		return
	}
	cmd := lock.Command{Kind: lock.KindAwait, Key: a.Key, Wall: s.wall(), Options: &o.Options}
	if o.NeedsScheduleLevel() {
		cmd.Kind = lock.KindAsk
	}
	s.awaited = append(s.awaited, cmd)
}

func reportOf(x *wire.Fields) lock.Report {
	report := lock.Report{Ending: lock.Ending(x.Outcome), Code: uint32(x.Exit)}
	if x.Outcome == wire.OutcomeInterrupted {
		report.Ending = lock.Interrupted
	}
	return report
}

// finishWith returns the command for a report, and the report that the feature level can store.
func (s *Service) finishWith(report lock.Report) (lock.Kind, lock.Report) {
	switch {
	case report.Ending != lock.Interrupted:
	case s.summary.Level >= lock.ScheduleLevel:
		return lock.KindInterrupt, report
	default:
		report.Ending = lock.Signalled
	}
	return lock.KindFinish, report
}

func jobAnswer(status lock.Status) (Outcome, Refusal) {
	switch status {
	case lock.OtherZone:
		return Busy, RefusedZone
	case lock.JobsFull:
		return Busy, RefusedJobs
	}
	return Skipped, 0
}

// periodDone reports whether a waiter's job has succeeded in its period.
func (s *Service) periodDone(w *waiter) bool {
	return w.hasPeriod() && s.job(w.queue.key).Prevents(&w.options.Schedule) == lock.Skipped
}

// skipDone answers the waiters whose period a success has completed. They may be behind others, or behind
// a cooldown.
func (s *Service) skipDone(key string) {
	q := s.queues[key]
	if q == nil || !q.periods {
		return
	}
	for w := q.waiters.first(); w != nil; {
		next := w.inQueue.next()
		if s.periodDone(w) {
			s.refuse(w, Skipped, 0)
		}
		w = next
	}
}

// sealAwaited notes the periods whose runs have started to wait.
func (s *Service) sealAwaited() {
	n := min(len(s.awaited), maxRound)
	for i := range n {
		s.sealUnanswered(&s.awaited[i])
	}
	s.awaited = drop(s.awaited, n)
}
