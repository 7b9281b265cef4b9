package jobs

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Pause is an operator's order to skip the runs of a job.
type Pause struct {
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until"`
	By     string    `json:"by"`
	Reason string    `json:"reason"`
}

// PauseOf describes a pause. It returns nil for nil.
func PauseOf(p *lock.Pause) *Pause {
	if p == nil {
		return nil
	}
	return &Pause{Since: Time(p.Since), Until: Time(p.Until), By: p.By, Reason: p.Reason}
}

// Stop is an operator's request to end a run.
type Stop struct {
	By     string    `json:"by"`
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`
}

// StopOf describes a request. It returns nil for nil and for the zero request.
func StopOf(s *lock.Stop) *Stop {
	if s == nil || s.At == 0 {
		return nil
	}
	return &Stop{By: s.By, Reason: s.Reason, At: Time(s.At)}
}

// isPaused reports whether a pause lasts. The record shows its end only with the next log entry.
func isPaused(j *lock.Job, now *Clock) bool { return j.Paused() && !now.Reached(j.Pause.Until) }

func pauseReason(j *lock.Job) string {
	text := fmt.Sprintf("by %s until %s (%s)", j.Pause.By, Time(j.Pause.Until).Format(timeLayout), j.Pause.Reason)
	if j.OnlyWatched {
		text += ", but it is only watched, so it still runs"
	}
	return text
}

// describeEntry is RunOf with the cause of a skipped period. The record has only that of its last pause.
func describeEntry(j *lock.Job, r lock.Run, now time.Time, c Causes) *Run {
	f := Explain(RunOf(r, now), j.Key, c)
	if r.Paused && r.PeriodEnd > j.Pause.Since {
		f.Text += fmt.Sprintf(" by %s (%s)", j.Pause.By, j.Pause.Reason)
	}
	return f
}

// addStop adds an operator's request to stop to the text of a run.
func (f *Run) addStop(r *lock.Run) {
	switch {
	case r.Ending == 0:
		f.extend(askedToStop(r))
	case r.Ending == lock.Interrupted && r.Leftover() != lock.StoppedChildren:
		f.Text, f.Detail = "stopped by "+stopCause(r), ""
	default:
		f.extend(", after a request to stop by " + stopCause(r))
	}
}

// askedToStop returns what follows the text of a current run that an operator has asked to stop.
func askedToStop(r *lock.Run) string { return ", asked to stop by " + stopCause(r) }

func stopCause(r *lock.Run) string { return fmt.Sprintf("%s (%s)", r.Stopped.By, r.Stopped.Reason) }
