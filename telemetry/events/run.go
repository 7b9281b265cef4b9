package events

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// RunEnded implements service.Observer.
func (r *Recorder) RunEnded(e *service.RunEvent) { r.RunTraced(e, "") }

// RunTraced records the end of a run as one event: that of its grant, or one of the kind Watched. trace is the ID of its
// trace, or "".
func (r *Recorder) RunTraced(e *service.RunEvent, trace string) {
	if !e.Failed() {
		trace = ""
	}
	switch {
	case e.Release != nil:
		r.addRelease(e.Release, trace)
	case e.Expiry != nil:
		r.addExpiry(e.Expiry, trace)
	default:
		r.add(&Event{
			At: time.Unix(0, int64(e.Run.End)), Kind: Watched, Key: e.Key, Token: e.Run.Token, Holder: e.Holder,
			Held: e.Run.End - e.Run.Start, Details: ReportDetails(e.Run.Report).traced(trace), Unusual: e.Failed(),
		})
	}
}

// ReportDetails returns new details that have an outcome, with its exit code or signal.
func ReportDetails(r lock.Report) *Details {
	plain := r.Plain()
	d := &Details{Outcome: plain.Ending.String(), StillRunning: r.Leftover() == lock.RemoteWork}
	switch plain.Ending {
	case lock.Failed:
		d.ExitCode = plain.Code
	case lock.Signalled, lock.Interrupted:
		d.Signal = plain.Code
	}
	return d
}
