// Package runs stores the details of job runs that aren't in the replicated job records: how long each run waited, its trace, and
// its output. Start reading at Store.
//
// A job's output can contain secrets. So it goes straight from core/service into the Store, and never reaches the live events,
// the history or the traces.
package runs

import (
	"cmp"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Format is the number of the file format, whose rows are the JSON of Run. Format 2 adds Watched.
const Format = 2

// Minor makes that format 2.1, which adds Scheduled and Again.
const Minor = 1

// Run is a run of a job, or another grant whose release had output. A leader may have seen only its start or its end.
type Run struct {
	Key     string `json:"key"`
	Token   uint64 `json:"token"`
	Job     bool   `json:"job,omitempty"`
	Watched bool   `json:"watched,omitempty"`
	Client  string `json:"client,omitempty"`
	Address string `json:"address,omitempty"`
	Start   int64  `json:"start,omitempty"`  // Unix time in ms
	Waited  *int64 `json:"waited,omitempty"` // ms; nil if that is not known
	Trace   string `json:"trace,omitempty"`

	End    int64       `json:"end,omitempty"` // Unix time in ms
	Ending lock.Ending `json:"ending,omitempty"`
	Code   uint32      `json:"code,omitempty"`
	Output []byte      `json:"output,omitempty"` // never modified

	Scheduled int64 `json:"scheduled,omitempty"` // Unix time in ms; see jobs.ScheduledTime
	Again     bool  `json:"again,omitempty"`
}

// Record returns the run as a job's record has it.
func (r *Run) Record() lock.Run {
	run := lock.Run{
		Report: lock.Report{Ending: r.Ending, Code: r.Code}, Token: r.Token, Holder: cmp.Or(r.Client, r.Address),
		Start: time.Duration(r.Start) * time.Millisecond, End: time.Duration(r.End) * time.Millisecond,
		For: time.Duration(r.Scheduled) * time.Millisecond, Chosen: r.Scheduled != 0, Again: r.Again,
	}
	if r.Watched {
		run.Watch = r.Token // readers only ask whether it has an ID
	}
	return run
}

// complete adds what another report knows about the same run. It returns false if that was nothing.
func (r *Run) complete(other *Run) (changed bool) {
	if r.Waited == nil && other.Waited != nil {
		r.Waited, changed = other.Waited, true
	}
	if other.Watched && !r.Watched {
		r.Watched, changed = true, true
	}
	if other.Address != "" && r.Address == "" {
		r.Address, changed = other.Address, true
	}
	if other.Scheduled != 0 && r.Scheduled == 0 {
		r.Scheduled, changed = other.Scheduled, true
	}
	if other.Again && !r.Again {
		r.Again, changed = true, true
	}
	mayBeCorrected := r.Watched || r.Ending == lock.Lost && !other.isGivenUp()
	corrects := mayBeCorrected && other.corrects(r)
	ends := r.Ending == 0 && other.Ending != 0 || corrects
	if corrects {
		r.Trace = "" // that of the loss
	}
	if ends {
		r.End, r.Ending, r.Code, changed = other.End, other.Ending, other.Code, true
	}
	isOutdated := other.isGivenUp() && !r.isGivenUp()
	if other.Trace != "" && !isOutdated && (ends || r.Trace == "") { // the trace of the end has the failure
		r.Trace, changed = other.Trace, true
	}
	if len(r.Output) == 0 && len(other.Output) > 0 {
		r.Output, changed = other.Output, true
	}
	return changed
}

// corrects reports whether r is a better end of a run than the one with which the table has given it up.
func (r *Run) corrects(known *Run) bool {
	return known.isGivenUp() && r.Ending != 0 && (!r.isGivenUp() || r.End > known.End)
}

func (r *Run) isGivenUp() bool { return r.Ending == lock.Lost || r.Ending == lock.Finished }

// Acquired records the start of a job's run. trace is the ID of the acquire's trace, or "".
func (s *Store) Acquired(e *service.AcquireEvent, trace string) {
	if !e.Job || e.Token == 0 {
		return
	}
	s.add(&Run{
		Key: e.Key, Token: e.Token, Job: true, Client: e.Holder.Name, Address: e.Holder.Addr,
		Start: time.Now().UnixMilli(), Waited: new(e.Waited.Milliseconds()), Trace: trace,
	})
}

// Ended records the end of a job's run. trace is the ID of its trace, or "".
func (s *Store) Ended(e *service.RunEvent, trace string) {
	s.add(&Run{
		Key: e.Key, Token: e.Run.Token, Job: true, Watched: e.Run.Watch != 0, Client: e.Holder.Name, Address: e.Holder.Addr,
		Start: e.Run.Start.Milliseconds(), End: e.Run.End.Milliseconds(), Ending: e.Run.Ending, Code: e.Run.Code,
		Trace: trace, Output: []byte(e.Output), Scheduled: jobs.ScheduledTime(&e.Run).Milliseconds(), Again: e.Run.Again,
	})
}

// Released keeps the output of a release that ends no run of a job.
func (s *Store) Released(e *service.ReleaseEvent, trace string) {
	switch {
	case e.Output == "", e.EndsRun: // most releases
	case !e.Current:
		s.addLateOutput(e.Key, e.Token, []byte(e.Output))
	default:
		now := time.Now()
		s.add(&Run{
			Key: e.Key, Token: e.Token, Client: e.Holder.Name, Address: e.Holder.Addr, Trace: trace, Output: []byte(e.Output),
			Start: now.Add(-e.Held).UnixMilli(), End: now.UnixMilli(), Ending: cmp.Or(e.Report.Ending, lock.Finished), Code: e.Report.Code,
		})
	}
}

// Repeated keeps the output of a release that was sent again. The leader that carried it out may have died before
// another node had copied anything about the run.
func (s *Store) Repeated(e *service.RepeatEvent) {
	r := Run{Key: e.Key, Token: e.Run.Token, Client: e.Run.Holder, Code: e.Run.Code, Output: []byte(e.Output)}
	r.Ending, r.Job = cmp.Or(e.Run.Ending, lock.Finished), e.Run.End != 0
	r.Watched = e.Run.Watch != 0
	if r.Job {
		r.Start, r.End = e.Run.Start.Milliseconds(), e.Run.End.Milliseconds()
		r.Scheduled, r.Again = jobs.ScheduledTime(&e.Run).Milliseconds(), e.Run.Again
	} else {
		r.End = time.Now().UnixMilli()
		r.Start = r.End
	}
	s.add(&r)
}

// addLateOutput keeps the output of a release that found its grant ended. The lock was lost, or the release of a
// lock without a record was sent again.
func (s *Store) addLateOutput(key string, token uint64, output []byte) {
	known, found := s.Find(key, token)
	if found && !known.Ending.Success() {
		known.Output = output
		s.add(&known)
	}
}
