package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// result returns the name of the count that includes an event, or else its kind.
func (e *Event) result() string {
	isEnd := e.Kind == events.Released || e.Kind == events.Watched || e.Kind == events.NotCurrent
	hasOutcome := isEnd && e.Details != nil && e.Details.Outcome != ""
	switch {
	case hasOutcome && isFailure(e.Details):
		return "failed"
	case hasOutcome && !isGivenUp(e.Details):
		return "succeeded"
	case isEnd && e.Details.For(e.Kind).Errored:
		return "errored"
	case e.Kind == events.Forced:
		return "released"
	case e.Kind == events.Busy:
		return "rejected"
	case e.Kind == events.Timeout && e.Standby:
		return ""
	}
	return string(e.Kind)
}

// notGranted has the ways in which a request ends without its lock, whether or not that counts as a failure.
var notGranted = []events.Kind{
	events.Timeout, events.FailedTries, events.Busy, events.Rejected, "exhausted", "unknown", "cancelled", "disconnected", "skipped", "paused",
	events.WaiterDropped,
}

func (q *Query) hasResult(e *Event) bool {
	if q.Result == "not_granted" {
		return slices.Contains(notGranted, e.Kind)
	}
	return q.Result == "" || e.result() == q.Result
}

// withResult narrows a filter of holds to the query's result.
func (q *Query) withResult(f journal.Filter) journal.Filter {
	if q.Result == "" {
		return f
	}
	where := f.Where
	f.Where = func(r *journal.Record) bool {
		return where(r) && q.hasResult(&Event{Kind: endKinds[r.Kind], Details: &events.Details{Outcome: r.Outcome, Errored: r.Errored}})
	}
	return f
}
