package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
)

// A job's description is only for people, so it never fails a request.
//
// Invariant: a declaration sets the whole description. A run sets only the label, and only if it has one, because
// an older client has none. A description that the record already has costs no command.

// describing returns the command that gives a job a description, or nil if none is needed.
func (t *table) describing(key string, d lock.Description) *lock.Command {
	if d == t.description(key) {
		return nil
	}
	return &lock.Command{Kind: lock.KindDescribe, Key: key, Description: &d}
}

// labeling is describing for the label of a run, which may be "".
func (t *table) labeling(key, label string) *lock.Command {
	if label == "" {
		return nil
	}
	d := t.description(key)
	d.Label = label
	return t.describing(key, d)
}

func (t *table) description(key string) lock.Description {
	j := t.job(key)
	if j == nil {
		return lock.Description{}
	}
	return j.Description
}

// labelingByReport is labeling for a watched run. A late result replaces no label that has arrived since its start.
func (t *table) labelingByReport(report *lock.Command, label string) *lock.Command {
	started := report.Wall - report.Notice.Ran - report.Notice.Ago
	isOvertaken := t.job(report.Key).UsedBetween(started, report.Wall)
	if isOvertaken && t.description(report.Key).Label != "" {
		return nil
	}
	return t.labeling(report.Key, label)
}

// noteLabel tells the record the label of a run that has got its lock.
func (s *Service) noteLabel(w *waiter) {
	cmd := s.table.labeling(w.key, w.options.label)
	if cmd != nil {
		s.backlog.addNote(*cmd)
	}
}
