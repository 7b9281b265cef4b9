package history

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// followedMax is how many unfinished waits are remembered at least.
	followedMax = 16384
	// longAttempt is how long an acquire must have waited before its timeout to count as a part of a longer wait.
	longAttempt = time.Minute
	// comparedMax limits the search among the attempts of one client.
	comparedMax = 8
)

// follower remembers the waits that their clients may continue, so that a tally doesn't count their next attempts as other waiters.
// For kept waits, queries do that.
type follower struct{ recent[meeting, *[]attempt] }

// meeting is where the next attempt looks for an earlier one. A claim continues on another connection, and has the same start.
// A client that has timed out asks again on the same connection, at once.
type meeting struct {
	waiter
	slot int64 // the claim's start or the timeout, in units of retryPause
}

type attempt struct {
	began, ended units.Micros
	timedOut     bool
	cause        *events.Cause
	kept         bool
	counter      *counter // nil if the log has its waiter, by this attempt or an earlier one
}

// add remembers a wait if its client may continue it.
func (f *follower) add(e *Event, kept bool, counted *counter) {
	a := attempt{began: e.began(), ended: e.At, timedOut: e.Kind == events.Timeout, cause: e.Cause, kept: kept, counter: counted}
	var at meeting
	switch {
	case e.isLongTimeout():
		at = meeting{waiter{e.Key, e.Client, e.Address}, int64(a.ended / retryPause)}
	case e.leftClaimOpen():
		at = meeting{waiter{key: e.Key, client: e.Client}, int64(a.began / retryPause)}
	default:
		return
	}
	list, found := f.get(at)
	if !found {
		list = new([]attempt)
	}
	*list = append(*list, a)
	f.set(at, list, followedMax)
}

// take returns the attempt that a wait continues, and forgets it.
func (f *follower) take(e *Event) (_ attempt, found bool) {
	continues := func(a attempt) bool { return a.timedOut && e.repeats(a.ended) || !a.timedOut && e.resumes(a.began) }
	slot := int64(e.began() / retryPause)
	for _, who := range []waiter{{e.Key, e.Client, e.Address}, {key: e.Key, client: e.Client}} {
		for _, near := range []int64{slot - 1, slot, slot + 1} {
			list, known := f.get(meeting{who, near})
			if !known {
				continue
			}
			all := *list
			if i := slices.IndexFunc(all[:min(len(all), comparedMax)], continues); i >= 0 {
				a := all[i]
				all[i] = all[0]
				*list = all[1:]
				return a, true
			}
		}
	}
	return attempt{}, false
}
