package trace

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// class is a group of traces with its own room in memory, so that frequent ones never push out those that people look for later.
type class int

const (
	ordinary class = iota
	longWait
	failedAcquire // a timeout, a rejection or a fault of the server
	failedHold    // an expiry, a forced release, a lost lock, or work that has reported a failure
	briefFailure  // a failed acquire that only its budget has sampled, such as those of a client that polls
	classes
)

func (q *request) class() class {
	if q.acquire != nil && q.reason == ReasonFailed {
		return briefFailure
	}
	if q.acquire != nil {
		return classOfAcquire(q.acquire)
	}
	ending := q.ending().Ending
	if q.run != nil {
		ending = q.run.Ending
	}
	hasFailed := ending != 0 && ending != lock.Finished && !ending.Success()
	if q.late != nil || q.end.GaveUp || hasFailed {
		return failedHold
	}
	return ordinary
}

func classOfAcquire(e *service.AcquireEvent) class {
	switch {
	case e.Refused != 0, faults[e.Result] != "":
		return failedAcquire
	case e.StoodBy, e.Standby():
		return ordinary
	case outcome.Of(e) == outcome.Timeout:
		return failedAcquire
	case e.Waited >= DefaultSlow: // from here on, the history links to the trace
		return longWait
	}
	return ordinary
}
