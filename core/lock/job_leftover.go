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
	// StoppedChildren means that the command had succeeded, but that its child processes didn't end in time.
	StoppedChildren Leftover = 2 << 16
)

// signalBits are those of a Code that a Leftover leaves to the signal.
const signalBits = 1<<16 - 1

// Leftover returns 0 if the report has none.
func (r Report) Leftover() Leftover {
	wasStopped := r.Ending == TimedOut || r.Ending == Interrupted || r.Ending == Signalled
	leftover := Leftover(r.Code &^ signalBits)
	if wasStopped && (leftover == RemoteWork || leftover == StoppedChildren) {
		return leftover
	}
	return 0
}

// ExitOrSignal returns the Code without its Leftover.
func (r Report) ExitOrSignal() uint32 { return r.Code - uint32(r.Leftover()) }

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
