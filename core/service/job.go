package service

import (
	"errors"

	"github.com/ticketing-io/ticketing/core/lock"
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

// ResetJob lets a job run again in its period, and in another zone. With forget, it removes the whole record.
// It calls done like ProposeCommand, which can also get ErrNoJob or ErrJobRunning.
func (s *Service) ResetJob(key string, forget bool, done func(error)) {
	if s.Job(key) == nil { // otherwise the feature level allows the command
		done(ErrNoJob)
		return
	}
	cmd := lock.Command{Kind: lock.KindReset, Key: key}
	if forget {
		cmd.Kind = lock.KindForget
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

// admitPeriod is the part of admit for an acquire with a period. The record can refuse it at once.
// Whether it may run is decided only with its grant.
func (s *Service) admitPeriod(a *arrival, taken bool) (Outcome, Refusal) {
	o := a.options
	switch {
	case s.immediate && !s.durable:
		return Busy, RefusedInMemory
	case (o.clock-s.wall()).Abs() > lock.MaxSkew || o.Start-s.wall() > lock.MaxSkew:
		return Busy, RefusedClock
	}
	j := s.job(a.Key)
	// In flight, an acquire that can't be granted would make the tries of all other machines time out.
	// Only a new Overdue needs an entry.
	status := j.Prevents(&o.Schedule)
	if status == lock.OtherZone || status != 0 && (taken || o.Overdue == 0 || o.Overdue == j.Overdue) {
		return jobAnswer(status)
	}
	if taken && !j.Knows(o.End) && len(s.awaited) < lock.MaxJobs {
		s.awaited = append(s.awaited, lock.Command{Kind: lock.KindAwait, Key: a.Key, Wall: s.wall(), Options: &o.Options})
	}
	return admitted, 0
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
