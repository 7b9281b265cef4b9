package history

import (
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/admin/events"
)

// retryPause is the longest pause between a timeout and the next acquire of the same connection
// that still counts as one wait, in µs.
const retryPause = 2e6

// lastAttempts removes the attempts of a claim whose wait continued, such as on another connection.
// Events don't have the claim, but all its attempts count their waits from the same time.
// The list must be sorted, the newest first.
func lastAttempts(all []Event) []Event {
	type waiter struct{ key, client string }
	later := map[waiter]Event{}
	return slices.DeleteFunc(all, func(e Event) bool {
		if e.Attempt == 0 {
			return false
		}
		who := waiter{e.Key, e.Client}
		l := later[who]
		apart := l.At - 1000*l.Waited - (e.At - 1000*e.Waited)
		if (e.Kind == disconnected || e.Kind == cancelled) && e.Attempt < l.Attempt && max(apart, -apart) <= retryPause {
			return true
		}
		if e.Attempt > 1 {
			later[who] = e
		}
		return false
	})
}

// The kinds of acquires that left their queues on the client's side.
const (
	disconnected events.Kind = "disconnected"
	cancelled    events.Kind = "cancelled"
)

// joined combines repeated timeouts of a client into one wait. A client that waits without a limit
// acquires again every four minutes. The list must be sorted, the newest first.
func joined(all []Event) []Event {
	type waiter struct{ key, client, address string }
	latest := map[waiter]int{} // index of the last wait in result
	attempts := map[int]int{}
	result := all[:0]
	for _, e := range all {
		who := waiter{e.Key, e.Client, e.Address}
		i, known := latest[who]
		if e.Kind == events.Timeout && known {
			later := &result[i]
			if pause := later.At - 1000*later.Waited - e.At; pause > -retryPause && pause <= retryPause {
				later.Waited = (later.At - e.At + 1000*e.Waited) / 1000
				if later.Behind == nil {
					later.Behind, later.Cooling = e.Behind, e.Cooling
				}
				attempts[i]++
				continue
			}
		}
		if isWait(e.Kind) {
			latest[who] = len(result)
		}
		result = append(result, e)
	}
	for i, n := range attempts {
		result[i].Text = strconv.Itoa(n+1) + " attempts"
	}
	return result
}

// isWait reports whether this kind of event ends an acquire.
func isWait(k events.Kind) bool {
	switch k {
	case events.Released, events.Expired, events.Forced, events.NotCurrent, events.Action, events.Gate, events.CooldownEnded, events.Outage:
		return false
	}
	return !k.OfNode() && !k.OfDeadlock()
}
