package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// minTurns is how many similar holds make a series, and turnFactor how much their lengths can differ from the main one.
	minTurns   = 3
	turnFactor = 2
)

// waitsAround returns the waits in the same incident as a given one. An incident ends when nobody has waited for settledTime.
func waitsAround(wait *history.Event, all []*history.Event) (incident []*history.Event) {
	byStart := func(x, y *history.Event) int { return cmp.Compare(timeOf(x).From, timeOf(y).From) }
	var end int64
	for _, e := range slices.SortedFunc(slices.Values(all), byStart) {
		if timeOf(e).From-end > settledTime.Milliseconds() {
			if slices.Contains(incident, wait) {
				break
			}
			incident = nil
		}
		incident = append(incident, e)
		end = max(end, timeOf(e).To)
	}
	return incident
}

func spanOf(waits []*history.Event) recent.Occurrence {
	f := factOf("", waits)
	return recent.Occurrence{From: f.From, To: f.To}
}

func spanOfKey(waits []*history.Event, key string) recent.Occurrence {
	return spanOf(filtered(waits, func(e *history.Event) bool { return e.Key == key }))
}

// timeIn returns how many ms of a hold lie within a span. It is negative if the two are apart.
func (h *hold) timeIn(span recent.Occurrence) int64 {
	return min(h.To, span.To) - max(h.From, span.From)
}

// mainHold returns the hold that overlaps a span the longest, or nil.
func mainHold(list []*hold, span recent.Occurrence) *hold {
	list = filtered(list, func(h *hold) bool { return h.timeIn(span) > 0 })
	if len(list) == 0 {
		return nil
	}
	return slices.MaxFunc(list, func(x, y *hold) int { return cmp.Or(cmp.Compare(x.timeIn(span), y.timeIn(span)), shorterFirst(x, y)) })
}

func shorterFirst(x, y *hold) int { return cmp.Compare(x.Length(), y.Length()) }

// holdersStory describes the holds behind an incident's waits, if they show more than the cause of one of those waits. Otherwise it
// returns "".
func (v *review) holdersStory(wait *history.Event, incident []*history.Event) string {
	if wait.Cause == nil || wait.Cause.Writer != "" {
		return ""
	}
	if kind := wait.Cause.Kind; kind != events.CauseHolder && kind != events.CauseQueue {
		return ""
	}
	span := spanOfKey(incident, wait.Key)
	all := slices.Concat(v.holdsOfKey(wait.Key), v.openHolds(wait.Key))
	slices.SortFunc(all, shorterFirst)
	main := mainHold(all, timeOf(wait))
	switch {
	case main == nil:
		return ""
	case wait.Cause.Slots > 0:
		return slotsStory(all, span, wait.Cause.Slots)
	case main.Slots > 1:
		return ""
	case main.Token == wait.Cause.Token:
		return cmp.Or(v.keysStory(main, timeOf(wait), incident), turnsStory(all, main, span))
	}
	return turnsStory(all, main, span)
}

// oneHoldStory describes the hold that is recorded as the cause of most of an incident's timeouts, or returns "". failed is the number
// of its failed requests, of which the history may have only some.
func (v *review) oneHoldStory(timeouts []*history.Event, failed int64) string {
	behindHolder := filtered(timeouts, func(e *history.Event) bool {
		return e.Cause != nil && e.Cause.Kind == events.CauseHolder && e.Cause.Slots == 0 && e.Cause.Writer == ""
	})
	for token, caused := range groupBy(behindHolder, func(e *history.Event) uint64 { return e.Cause.Token }) {
		if len(caused) < 2 || 2*len(caused) <= len(timeouts) {
			continue
		}
		all := slices.Concat(v.holdsOfKey(caused[0].Key), v.openHolds(caused[0].Key))
		at := slices.IndexFunc(all, func(h *hold) bool { return h.Token == token })
		if at < 0 {
			return ""
		}
		share := fmt.Sprint("at least ", len(caused))
		if len(caused) >= max(len(timeouts), int(failed)) {
			share = "all"
		}
		return "One hold caused " + share + " of them: " + v.blockerStory(all[at])
	}
	return ""
}

// blockerStory says how long a hold lasted, and what shows that its process was alive.
func (v *review) blockerStory(h *hold) string {
	verb, renewals := "held", "with no recorded renewal"
	if h.To == v.past.Now {
		verb = "has held"
	}
	if h.Renewals > 0 {
		renewals = "and renewed it " + recent.Count(int(h.Renewals), "time")
	}
	text := fmt.Sprintf("%s %s %s for %s, %s.", clientOfHold(h), verb, h.Key, spokenMillis(h.Length()), renewals)
	isOtherWork := func(other *hold) bool { return other.Client == h.Client && other.Key != h.Key && other.From > h.From }
	if others := filtered(endedIn(v.holdsOfProgram[h.program], h.From, h.To), isOtherWork); len(others) > 0 {
		text += " Meanwhile, it acquired and released other keys at least " + recent.Count(len(others), "time") + "."
	}
	return text
}

// slotsStory describes the unusually long holds that occupied a semaphore at once, or returns "". all has the shortest hold first.
func slotsStory(all []*hold, span recent.Occurrence, slots uint32) string {
	typical := all[len(all)/2].Length()
	least := max(longHoldFactor*typical, longQueueWait.Milliseconds())
	long := filtered(all, func(h *hold) bool { return h.Length() >= least && h.timeIn(span) > 0 })
	if len(long) == 0 {
		return ""
	}
	byEnd := slices.SortedFunc(slices.Values(long), func(x, y *hold) int { return cmp.Compare(x.To, y.To) })
	return fmt.Sprintf("Holds of %s, instead of the usual %s, occupied %d of %d slots. They belonged to %s.",
		lengthsOf(long), spokenMillis(typical), mostHolders(byEnd), slots, holdersOf(long))
}

// keysStory says how many keys of a pattern the process behind a hold had for most of a wait, or returns "" if it had only one.
func (v *review) keysStory(main *hold, wait recent.Occurrence, incident []*history.Event) string {
	all := slices.Concat(v.holdsOfPattern[main.pattern], v.openHoldsOfFirst(namesIn(incident, keyOf)))
	own := filtered(all, func(h *hold) bool {
		return h.Client == main.Client && h.pattern == main.pattern && 2*h.timeIn(wait) > wait.To-wait.From
	})
	keys := len(namesIn(own, keyOfHold))
	if keys <= 1 {
		return ""
	}
	return fmt.Sprintf("%s held at least %d %s keys at once.", clientOfHold(main), keys, main.pattern)
}

// turnsOn describes the similar holds that kept a key busy for most of a span, or returns "".
func (v *review) turnsOn(key string, span recent.Occurrence) string {
	all := slices.SortedFunc(slices.Values(v.holdsOfKey(key)), shorterFirst)
	main := mainHold(all, span)
	if main == nil {
		return ""
	}
	return turnsStory(all, main, span)
}

// turnsStory describes the holds that resemble main if they fill most of a span, or returns "". all has the shortest hold first.
func turnsStory(all []*hold, main *hold, span recent.Occurrence) string {
	turns := filtered(all, func(h *hold) bool {
		isSimilar := h.Length() <= turnFactor*main.Length() && main.Length() <= turnFactor*h.Length()
		return isSimilar && h.Slots <= 1 && h.timeIn(span) >= -handOverSlack
	})
	var filled int64
	for _, h := range turns {
		filled += h.timeIn(span)
	}
	if len(turns) < minTurns || 2*filled < span.To-span.From {
		return ""
	}
	text := fmt.Sprintf("%s held the lock %d times, for %s each.", holdersOf(turns), len(turns), lengthsOf(turns))
	switch len(turns) {
	case len(namesIn(turns, clientOfHold)):
		return fmt.Sprintf("%s held the lock in turn, for %s each.", holdersOf(turns), lengthsOf(turns))
	case len(namesIn(turns, processOfHold)):
		return text + " It was a different process every time."
	}
	return text
}

// holdersOf names the client of some holds, or counts the clients and names their programs.
func holdersOf(list []*hold) string {
	clients := namesIn(list, clientOfHold)
	if len(clients) == 1 {
		return clients[0]
	}
	return fmt.Sprintf("%d clients of %s", len(clients), recent.List(namesIn(list, programOfHold)))
}

// lengthsOf returns a text such as "14 s to 15 s" for a list that has the shortest hold first.
func lengthsOf(list []*hold) string {
	shortest, longest := spokenMillis(list[0].Length()), spokenMillis(lastOf(list).Length())
	if shortest == longest {
		return longest
	}
	return shortest + " to " + longest
}
