package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A start of a job that gets no grant changes nothing in the table. The notes here tell its record about it all the same.
// Nobody waits for them, so an answer can precede its note, and a change of leader can lose one.

// noteTaken tells the record about a run with a period that has found its key taken.
func (s *Service) noteTaken(w *waiter, j *lock.Job) {
	cmd := lock.Command{Kind: lock.KindAwait, Key: w.key, Wall: s.table.clock.wall(), Options: &w.options.Options}
	yields := w.options.run.triesOnce && hasRegularRun(j)
	switch {
	case yields:
		cmd = s.table.noticeOf(w, lock.Notice{Yields: true})
	case w.options.NeedsScheduleLevel():
		cmd.Kind = lock.KindAsk
	}
	s.backlog.addNote(cmd)
}

// hasRegularRun reports whether the run of a tick holds a job's key. A repeat does the work of another period. j may be nil.
func hasRegularRun(j *lock.Job) bool { return j != nil && j.Running.PlanID != 0 && !j.Running.Again }

// noteAsker tells the record that a machine has asked for its job.
func (s *Service) noteAsker(w *waiter) {
	if !s.role.serves() {
		return
	}
	if s.table.job(w.key).WouldNoteAsker(w.session.holder.Host(), s.table.arrival(w), &w.options.Schedule) {
		s.backlog.addNote(s.table.noticeOf(w, lock.Notice{}))
	}
}

// noteSkip tells the record about a start whose period is done.
func (s *Service) noteSkip(w *waiter) {
	o, j := w.options, s.table.job(w.key)
	drift := o.driftOfSkip(j, w.session.holder, s.table.arrival(w))
	o.run.info.Needless = drift == lock.Needless
	if j.Outlasts(&o.Schedule) && j.Drifted.Next != o.End { // one note for each period is enough
		drift = lock.Needless
	}
	if drift != 0 && s.role.serves() {
		s.backlog.addNote(s.table.noticeOf(w, lock.Notice{Drift: drift}))
		return
	}
	s.noteAsker(w)
}

// arrival returns the Unix time of an acquire's first attempt.
func (t *table) arrival(w *waiter) time.Duration { return t.clock.wall() - (t.clock.now - w.waitStart) }

func (t *table) noticeOf(w *waiter, n lock.Notice) lock.Command {
	return lock.Command{Kind: lock.KindNotice, Key: w.key, Holder: w.session.holder, Wall: t.arrival(w), Options: &w.options.Options, Notice: &n}
}

// driftOfSkip returns what a start whose period is done says about the job's schedule, or 0. j may be nil.
func (o *options) driftOfSkip(j *lock.Job, client lock.Holder, started time.Duration) lock.Drift {
	switch {
	case o.run.onOtherDay:
		return lock.OtherDay
	case o.run.unattended && j.IsNeedless(&o.Schedule, client.Host(), started):
		return lock.Needless
	}
	return 0
}

// isBehindRun reports whether a regular run of a job has its key, or is about to get it.
func (s *Service) isBehindRun(key string) bool {
	if hasRegularRun(s.table.job(key)) {
		return true
	}
	_, taken := s.table.current(key, s.clock.now)
	q := s.queues.find(key)
	return !taken && q != nil && q.periods && s.table.pause(key) == nil
}
