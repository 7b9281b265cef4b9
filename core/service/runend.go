package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// RunObserver is an Observer that also receives the end of each run of a job, whether it held the lock or was watched.
// The end of a locked run's grant follows as a ReleaseEvent or a LeaseEvent.
type RunObserver interface{ RunEnded(*RunEvent) }

// RunEvent is the end of a run. The result of a watched run can arrive days late and out of order. If the table had
// given that run up, a second event with the same token corrects the first.
type RunEvent struct {
	Key       string
	Run       lock.Run   // as in the job's record
	Namespace *Namespace // nil if the key is in none

	// These come from the request that has ended the run. They are zero without one, as for a lost run.
	By         lock.Holder
	Trace      wire.Trace // the caller's
	TraceState string     // as in an AcquireEvent
	Output     string     // of any bytes; it can contain secrets
}

// remarks are the fields of a request that only observers get.
type remarks struct {
	trace              wire.Trace
	traceState, output string
}

func remarksOf(x *wire.Fields) remarks {
	return remarks{trace: x.Trace, traceState: x.TraceState, output: x.Output}
}

// reportRuns reports the runs that the entry in flight has ended.
func (s *Service) reportRuns(out *lock.Outcome) {
	for i := range out.Runs {
		end := &out.Runs[i]
		during := &proposal{}
		if end.Applied < len(s.flight.proposals) {
			during = &s.flight.proposals[end.Applied]
		}
		s.reportRun(out, end, during)
	}
}

// reportRun reports the end of a run. during is the proposal that the table applied then or next.
func (s *Service) reportRun(out *lock.Outcome, end *lock.RunEnd, during *proposal) {
	if s.events.runs == nil {
		return
	}
	e := &RunEvent{Key: end.Key, Run: end.Run, Namespace: s.usage.spaces.of(end.Key).rules}
	c, said := during.about(end)
	if c != nil {
		e.By = c.holder
	}
	e.Trace, e.TraceState, e.Output = said.trace, said.traceState, said.output
	s.events.runs.RunEnded(e)
}

// about returns the session and the remarks of a proposal, if it has reported the end of this run.
func (p *proposal) about(end *lock.RunEnd) (*Session, remarks) {
	release, report := &p.request, p.ofJob
	releasesIt := release.token == end.Run.Token && end.Run.Ending != lock.Lost
	reportsIt := report != nil && report.reportsEndOf(end)
	switch {
	case reportsIt:
		return report.session, report.remarks
	case releasesIt && release.ext != nil:
		return release.session, release.ext.remarks
	case releasesIt:
		return release.session, remarks{}
	}
	return nil, remarks{}
}

func (r *jobRequest) reportsEndOf(end *lock.RunEnd) bool {
	hasResult := r.isReport() && r.command.Report.Ending != 0
	return hasResult && r.key == end.Key && r.command.Notice.Watch == end.Run.Watch && r.command.Report == end.Run.Report
}
