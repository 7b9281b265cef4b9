package history

import (
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// retryPause is the longest pause between a timeout and the next acquire of the same connection
	// that still counts as one wait, in µs.
	retryPause = 2 * units.SecondMicros
	// retryOverlap is how far such attempts may seem to overlap, because stored times are inexact. With more, they are two waiters
	// that share a connection.
	retryOverlap = 10 * units.MilliMicros
)

// The kinds of acquires that left their queues on the client's side.
const (
	disconnected events.Kind = "disconnected"
	cancelled    events.Kind = "cancelled"
)

type waiter struct{ key, client, address string }

// began returns the Unix time at which a wait began. For other events, it is their time.
func (e *Event) began() units.Micros {
	switch {
	case e.Tally != nil:
		return e.Tally.Began
	case e.PileUp != nil && e.Kind == KindPileUp:
		return e.PileUp.Began
	case e.Tries != nil:
		return e.Tries.From.Micros()
	}
	return e.At - e.Waited.Micros()
}

// ended returns the time of the last thing that a stored event knows about.
func (e *Event) ended() units.Micros {
	if e.Tally != nil {
		return e.Tally.Ended
	}
	return e.At
}

// leftClaimOpen reports whether another attempt of the same claim can continue this wait.
func (e *Event) leftClaimOpen() bool {
	return e.Attempt > 0 && (e.Kind == disconnected || e.Kind == cancelled)
}

// resumes reports whether this can be a later attempt of a claim that began at a Unix time. Events don't have the claim,
// but all its attempts count their waits from the same time.
func (e *Event) resumes(began units.Micros) bool {
	apart := e.began() - began
	return e.Attempt > 1 && max(apart, -apart) <= retryPause
}

// repeats reports whether this acquire was sent right after a timeout at a Unix time.
func (e *Event) repeats(timeout units.Micros) bool {
	pause := e.began() - timeout
	return pause >= -retryOverlap && pause <= retryPause
}

// isLongTimeout reports whether the client's next acquire can continue this wait. After a short timeout, that is more likely
// another request of a busy client, and must not hide that the first one failed. A standby's timeout is never a failure.
func (e *Event) isLongTimeout() bool {
	return e.Kind == events.Timeout && (e.Standby || e.Waited >= units.MillisOf(longAttempt))
}

// lastAttempts removes the attempts of a claim whose wait continued, such as on another connection. The cause of the last
// attempt covers them all. The list must be sorted, the newest first.
func lastAttempts(all []Event) []Event {
	type claim struct {
		last    int    // its index in result
		attempt uint32 // the earliest one so far
	}
	claims := map[waiter][]claim{}
	result := all[:0]
	for _, e := range all {
		who := waiter{key: e.Key, client: e.Client}
		if e.leftClaimOpen() {
			list := claims[who]
			i := slices.IndexFunc(list, func(c claim) bool { return e.Attempt < c.attempt && result[c.last].resumes(e.began()) })
			if i >= 0 {
				list[i].attempt = e.Attempt
				result[list[i].last].absorb(&e)
				continue
			}
		}
		if e.Attempt > 1 {
			claims[who] = append(claims[who], claim{len(result), e.Attempt})
		}
		result = append(result, e)
	}
	return result
}

// joined combines repeated long timeouts of a client into one wait. A client that waits without a limit
// acquires again every four minutes. The list must be sorted, the newest first.
func joined(all []Event) []Event {
	open := map[waiter][]int{} // the indexes in result of the waits that can have an earlier attempt
	attempts := map[int][]attemptCause{}
	result := all[:0]
	for _, e := range all {
		if !isWait(e.Kind) {
			result = append(result, e)
			continue
		}

		who := waiter{e.Key, e.Client, e.Address}
		later := slices.DeleteFunc(open[who], func(i int) bool { return result[i].began()-e.At > retryPause })
		at := -1
		if e.isLongTimeout() {
			at = slices.IndexFunc(later, func(i int) bool { return result[i].repeats(e.At) })
		}
		if at < 0 {
			open[who] = append(later, len(result))
			result = append(result, e)
			continue
		}

		open[who] = later
		i := later[at]
		wait := &result[i]
		if attempts[i] == nil {
			attempts[i] = []attemptCause{{wait.Waited, wait.Cause}}
		}
		attempts[i] = append(attempts[i], attemptCause{e.Waited, e.Cause})
		wait.Waited = (wait.At - e.began()).Millis()
		wait.Standby = wait.Standby || e.Standby
		if wait.Behind == nil {
			wait.Behind, wait.Cooling = e.Behind, e.Cooling
		}
		wait.absorb(&e)
	}
	for i, list := range attempts {
		result[i].Text = strconv.Itoa(len(list)) + " attempts"
		result[i].Cause = causeOfAll(list)
		result[i].forgetWaitLimit()
	}
	return result
}

// forgetWaitLimit removes the limit of a wait's last attempt, which says nothing about the whole wait.
func (e *Event) forgetWaitLimit() {
	if e.Details != nil {
		e.Details = new(*e.Details)
		e.Details.WaitLimit = 0
	}
}

// absorb notes that an earlier attempt is listed as a part of this wait.
func (e *Event) absorb(earlier *Event) {
	if earlier.logged != 0 {
		e.logged = earlier.logged
	}
}

// attemptCause is the cause that the ledger decided for one attempt.
type attemptCause struct {
	waited units.Millis
	cause  *events.Cause
}

// causeOfAll adds up the causes of the attempts of one wait, the newest first. It returns nil if the parts that they leave
// unexplained could change the result.
func causeOfAll(attempts []attemptCause) *events.Cause {
	var (
		sums    []events.Cause
		total   units.Millis
		slots   uint32
		holders units.Millis // what all grants explain together
		hidden  units.Millis // what any one cause can explain beyond its sum
	)
	for _, a := range attempts {
		total += a.waited
		c := a.cause
		switch {
		case c == nil:
			hidden += a.waited
			continue
		case c.Kind == events.CauseQueue:
			hidden += a.waited / 2
			slots = c.Slots
		default:
			hidden += min(a.waited/2, max(0, a.waited-c.Explains))
		}
		if c.Kind == events.CauseHolder || c.Kind == events.CauseQueue {
			holders += c.Explains
		}
		if c.Kind != events.CauseQueue {
			sums = addCause(sums, c)
		}
	}

	var largest events.Cause
	for _, c := range sums {
		if c.Explains > largest.Explains {
			largest = c
		}
	}
	isMost := func(part units.Millis) bool { return 2*part > total }
	switch {
	case isMost(largest.Explains):
		return &largest
	case isMost(largest.Explains + hidden), total == 0:
		return nil
	case isMost(holders):
		return &events.Cause{Kind: events.CauseQueue, Explains: holders, Slots: slots}
	case isMost(holders + hidden):
		return nil
	}
	return &events.Cause{Kind: events.CauseMixed}
}

// addCause adds a cause to its sum. Grants count separately, and cooldowns together.
func addCause(sums []events.Cause, c *events.Cause) []events.Cause {
	for i := range sums {
		sum := &sums[i]
		if sum.Kind != c.Kind || c.Kind == events.CauseHolder && sum.Token != c.Token {
			continue
		}
		if sum.Token != c.Token {
			*sum = events.Cause{Kind: c.Kind, Explains: sum.Explains}
		}
		sum.Explains += c.Explains
		return sums
	}
	return append(sums, *c)
}

// isWait reports whether this kind of event ends an acquire.
func isWait(k events.Kind) bool {
	switch k {
	case events.Released, events.Expired, events.Forced, events.NotCurrent, events.Action, events.Gate, events.CooldownEnded, events.Outage,
		events.FailedTries, KindPileUp:
		return false
	}
	return !k.OfNode() && !k.OfDeadlock()
}
