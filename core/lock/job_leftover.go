package lock

import "slices"

// Leftover says what became of the rest of the work when a run was stopped.
//
// It is a part of Report.Code, which the table only stores. So it needs no feature level, and changes nothing that
// an entry does. The leader acts on it before it proposes a grant.
type Leftover uint32

// The numbers are stored, and are those of the wire.
const (
	// RemoteWork means that the command had started work elsewhere, which may still be running.
	RemoteWork Leftover = 1 << 16
	// StoppedChildren means that the command had succeeded, but that its child processes were stopped, or that one failed.
	StoppedChildren Leftover = 2 << 16
)

// signalBits are those of a Code that a Leftover leaves to the signal.
const signalBits = 1<<16 - 1

// FailedChild marks the rest of a Code with StoppedChildren as the exit code of a child process that has failed. Such a
// report has the Ending Signalled, because leaders of 0.11.0 see no Leftover in the Ending Failed.
const FailedChild = 1 << 15

// Leftover returns 0 if the report has none.
func (r Report) Leftover() Leftover {
	wasStopped := r.Ending == TimedOut || r.Ending == Interrupted || r.Ending == Signalled
	leftover := Leftover(r.Code &^ signalBits)
	if wasStopped && (leftover == RemoteWork || leftover == StoppedChildren) {
		return leftover
	}
	return 0
}

// HasFailedChild reports whether the command had succeeded, but one of its child processes then failed by itself.
func (r Report) HasFailedChild() bool {
	return r.Leftover() == StoppedChildren && r.Code&FailedChild != 0
}

// Plain returns the report as people see it: its Code is only an exit code or a signal.
func (r Report) Plain() Report {
	code := r.Code - uint32(r.Leftover())
	if r.HasFailedChild() {
		return Report{Ending: Failed, Code: code - FailedChild}
	}
	return Report{Ending: r.Ending, Code: code}
}

// BarsTakeover reports whether no other run may start for this run's period, unless it has Again.
func (r *Run) BarsTakeover() bool { return r.Leftover() != 0 && r.PeriodEnd != 0 && r.Watch == 0 }

// BarredBy returns the run that bars a request from its period, if there is one. A period that is done is not barred,
// because its requests are skipped. The table itself doesn't ask. j may be nil.
func (j *Job) BarredBy(s *Schedule) (Run, bool) {
	if j == nil || !s.HasPeriod() || s.Again || j.Prevents(s) != 0 {
		return Run{}, false
	}
	period := s.period()
	bars := func(r Run) bool { return r.BarsTakeover() && r.samePeriod(&period) }
	i := slices.IndexFunc(j.Runs, bars)
	if i < 0 {
		return Run{}, false
	}
	return j.Runs[i], true
}
