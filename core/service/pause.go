package service

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Errors of Stop, Pause, Resume and Evict. In all cases, nothing has changed.
var (
	// ErrNotCurrent means that the key has no grant with this token, or no longer has.
	ErrNotCurrent = errors.New("the grant has ended")
	// ErrNotStoppable means that the holder has not said that it acts on a stop.
	ErrNotStoppable = errors.New("the holder's client can't be asked to stop")
	// ErrPauseLength means that a pause is not positive, or longer than lock.MaxPause.
	ErrPauseLength = fmt.Errorf("a pause must be longer than 0 and at most %d days", lock.MaxPause/(24*time.Hour))
	// ErrNotPaused means that the job to resume is not paused.
	ErrNotPaused = errors.New("the job is not paused")
)

// LongerPauseError means that a job keeps its pause, because the requested one would have ended sooner.
type LongerPauseError struct{ Pause lock.Pause }

func (*LongerPauseError) Error() string { return "the job is already paused for longer" }

// Stop asks the holder of a grant to end its work. The grant stays until it is released or expires. Unless pause is 0,
// the same commit pauses the job for at least that time. by and reason are cut to lock.MaxBy and lock.MaxReason.
//
// It calls done like ProposeCommand, which can also get ErrNotCurrent or ErrNotStoppable, and with a pause,
// ErrNoJob or ErrPauseLength. Asking again succeeds, and keeps the first request.
func (s *Service) Stop(key string, token uint64, by, reason string, pause time.Duration, done func(error)) {
	if pause < 0 || pause > lock.MaxPause {
		done(ErrPauseLength)
		return
	}
	cmd := lock.Command{Kind: lock.KindStop, Key: key, Token: token, Cooldown: pause, Cause: causeOf(by, reason)}
	s.intervene(cmd, nil, done)
}

// Pause lets nobody acquire the key of a job for the time d, which replaces that of a current pause. It ends no grant.
// It calls done like ProposeCommand, which can also get ErrNoJob or ErrPauseLength.
func (s *Service) Pause(key string, d time.Duration, by, reason string, done func(error)) {
	s.PauseUnlessLonger(key, d, math.MaxInt64, by, reason, done)
}

// PauseUnlessLonger is Pause, but fails with a LongerPauseError instead of shortening a pause that lasts beyond the Unix
// time mayShorten, in whole milliseconds. The leader decides that, because all versions must apply KindPause alike.
func (s *Service) PauseUnlessLonger(key string, d, mayShorten time.Duration, by, reason string, done func(error)) {
	if d <= 0 || d > lock.MaxPause {
		done(ErrPauseLength)
		return
	}
	check := func(c *lock.Command) error {
		current, end := s.table.pauseWithEnd(key)
		isLonger := current != nil && end > min(s.clock.now+d, s.table.overdueAt(c.Wall+d))
		if isLonger && current.Until.Truncate(time.Millisecond) > mayShorten {
			return &LongerPauseError{*current}
		}
		return nil
	}
	s.intervene(lock.Command{Kind: lock.KindPause, Key: key, Cooldown: d, Cause: causeOf(by, reason)}, check, done)
}

// Resume ends the pause of a job. It calls done like ProposeCommand, which can also get ErrNoJob or ErrNotPaused.
func (s *Service) Resume(key string, done func(error)) {
	s.intervene(lock.Command{Kind: lock.KindResume, Key: key}, nil, done)
}

// causeOf returns texts that the table can store, and that a client accepts in a reply.
func causeOf(by, reason string) *lock.Cause {
	return &lock.Cause{By: input.Truncate(by, lock.MaxBy), Reason: input.Truncate(reason, lock.MaxReason)}
}

// intervene proposes a stop, a pause or a resume. check is that of its order.
func (s *Service) intervene(cmd lock.Command, check func(*lock.Command) error, done func(error)) {
	if len(cmd.Key) > lock.MaxKey { // no entry could hold it
		done(ErrNoJob)
		return
	}
	answer := func(r lock.Result, err error) {
		if err == nil {
			err = interventionError(cmd.Kind, r.Status)
		}
		done(err)
	}

	s.lock(nil)
	defer s.unlock()
	s.table.setCooldown(&cmd, cmd.Cooldown)
	s.proposeOrder(order{command: cmd, done: answer, check: check})
}

func interventionError(kind lock.Kind, status lock.Status) error {
	switch {
	case status == lock.NoRecord:
		return ErrNoJob
	case status == lock.Refused:
		return ErrNotStoppable
	case status == lock.NotCurrent && kind == lock.KindResume:
		return ErrNotPaused
	case status == lock.NotCurrent:
		return ErrNotCurrent
	}
	return nil
}

// pause returns the pause that makes a key unavailable, or nil. It ignores one that is over, which the next entry
// ends first.
func (t *table) pause(key string) *lock.Pause {
	p, _ := t.pauseWithEnd(key)
	return p
}

// pauseWithEnd is pause, and also returns the service time at which the pause ends.
func (t *table) pauseWithEnd(key string) (*lock.Pause, time.Duration) {
	if t.summary.Paused == 0 {
		return nil, 0
	}
	var found struct { // it escapes, so named results would be allocated even while no job is paused
		pause *lock.Pause
		end   time.Duration
	}
	t.read(func(m *lock.Machine) {
		j := m.Job(key)
		if !j.Paused() {
			return
		}
		deadline := j.Pause.Deadline - m.Now() + m.Elapsed()
		if end := min(deadline, t.overdueAt(j.Pause.Until)); end > t.clock.now {
			found.pause, found.end = &j.Pause, end
		}
	})
	return found.pause, found.end
}

// intervened updates the waiters of a key whose pause may have begun or ended.
func (s *Service) intervened(key string) {
	s.marks.add(key)
	s.profile.vacancyChanged(key)
	if q := s.queues.find(key); q != nil {
		s.skipPaused(q)
		s.reschedule(q)
	}
}

// skipPaused answers the waiters of a queue that don't wait for the end of a pause.
func (s *Service) skipPaused(q *queue) {
	if s.table.pause(q.key) == nil {
		return
	}
	for w := q.waiters.first(); w != nil; {
		next := w.inQueue.next()
		if w.state == parked && w.skipsPause() {
			s.finish(w, timedOut)
		}
		w = next
	}
}

// withPause returns the fields of a TimedOut answer with the pause, which may be nil.
func withPause(x *wire.Fields, p *lock.Pause) *wire.Fields {
	if p == nil {
		return x
	}
	x = new(*x) // other answers may share it
	x.Intervention = wire.Intervention{PausedUntil: milliseconds(p.Until), By: p.By, Reason: p.Reason}
	return x
}

// withStop returns the fields of an answer about a grant with its stop, which may be nil.
func withStop(x *wire.Fields, stop *lock.Stop) *wire.Fields {
	if stop == nil {
		return x
	}
	x = new(*x)
	x.Intervention = wire.Intervention{Stop: true, By: stop.By, Reason: stop.Reason}
	return x
}
