package service

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// RunEvent is the end of a run. The result of a watched run can arrive days late and out of order. If the table had
// given that run up, a second event with the same token corrects the first. So does one for a lock.Run that is Late.
type RunEvent struct {
	Key       string
	Run       lock.Run    // as in the job's record
	Holder    lock.Holder // a watched run has an address only with its result
	Namespace *Namespace  // nil if the key is in none

	// A locked run has one of these: the end of its grant. The Observer receives that afterwards, with EndsRun.
	// For a Late run, it is the release that came after the expiry.
	Release *ReleaseEvent
	Expiry  *LeaseEvent

	// These come from the request that has ended the run. They are zero without one, as for a lost run.
	Trace      wire.Trace // the caller's
	TraceState string     // as in an AcquireEvent
	Span       wire.Trace // as in an AcquireEvent
	Output     string     // of any bytes; it can contain secrets
}

// Failed reports whether the run has ended badly. One without an outcome has neither failed nor succeeded.
func (e *RunEvent) Failed() bool { return !e.Run.Ending.Success() && e.Run.Ending != lock.Finished }

// remarks are the fields of a request that only observers get.
type remarks struct {
	trace, span        wire.Trace
	traceState, output string
}

func remarksOf(x *wire.Fields) remarks {
	return remarks{trace: x.Trace, span: x.Span, traceState: x.TraceState, output: x.Output}
}

func (e *RunEvent) addRemarks(r *remarks) {
	e.Trace, e.TraceState, e.Span, e.Output = r.trace, r.traceState, r.span, r.output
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
	if s.events.observer == nil {
		return
	}
	space := s.usage.spaces.of(end.Key)
	e := &RunEvent{Key: end.Key, Run: end.Run, Holder: lock.Holder{Name: end.Run.Holder}, Namespace: space.rules}
	switch {
	case end.Run.Watch != 0:
		e.addReport(during.ofJob)
	case end.Run.Ending == lock.Lost:
		at := slices.IndexFunc(out.Ended, func(g lock.Grant) bool { return g.Token == end.Run.Token })
		e.Expiry = s.events.describeExpiry(&out.Ended[at], out.Now, space)
		e.Holder = e.Expiry.Holder
	default:
		release := during.request
		release.space = space
		e.Release = s.events.describeRelease(&release, &out.Results[end.Applied])
		if end.Run.Late {
			e.Release.Late = s.events.lateRequest(&release, &out.Results[end.Applied])
			e.Release.Holder = e.Holder
		}
		e.Holder = e.Release.Holder
		if release.ext != nil {
			e.addRemarks(&release.ext.remarks)
		}
	}
	s.events.observer.RunEnded(e)
}

// addReport adds what a request knows about a watched run, if it has brought the run's result. r may be nil.
func (e *RunEvent) addReport(r *jobRequest) {
	isReport := r != nil && r.isReport() && r.key == e.Key
	hasResult := isReport && r.command.Notice.Watch == e.Run.Watch && r.command.Report == e.Run.Report
	if !hasResult {
		return
	}
	e.addRemarks(&r.remarks)
	e.Holder.Addr = r.session.holder.Addr
	if e.Holder.Name == e.Holder.Addr { // the record names a client without a name by its address
		e.Holder.Name = ""
	}
}

// resultOutput reports the output in a watched run's result, unless a RunEvent had it.
func (r *reporter) resultOutput(report *jobRequest, run lock.Run, result *lock.Result) {
	wasInRunEvent := result.Job
	if !wasInRunEvent {
		r.output(report.key, run, report.remarks.output)
	}
}

// withTraced returns the fields of a grant, which tell its client if the span of its run will be exported.
func (r *reporter) withTraced(x *wire.Fields, w *waiter, v verdict) *wire.Fields {
	hasSpan := r.observer != nil && w.span != (wire.Trace{})
	if !hasSpan || !w.isRun(v) || !r.observer.ExportsSpan(w.span) {
		return x
	}
	x = new(*x)
	x.Traced = true
	return x
}
