package diagnosis

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

const longestHoldLabel = "\nThe longest hold at that time: "

// addHoldEvidence adds what the journal knows about the holds during an incident.
func (v *review) addHoldEvidence(f *recent.Fact, main requests.Change) {
	ofProgram := v.holdsOfProgram[main.Program]
	ofPattern := filtered(ofProgram, func(h *hold) bool { return h.pattern == main.Pattern || main.WholeProgram })
	own := endedIn(ofPattern, main.From, main.To)
	switch {
	case main.Kind == "rate" && main.Fell:
		main.To = min(main.To, v.To) // later holds weren't read
		f.Detail += silenceStory(ofPattern, ofProgram, main)
		return
	case main.Kind == "rate", main.Fell:
		if len(own) > 0 {
			f.Detail += "\n" + whoAcquired(own) + " They were for " + recent.Count(len(namesIn(own, keyOfHold)), "key") + "."
		}
		if !main.Fell {
			v.addRepeats(f, ofPattern, main)
		}
		return
	}

	rivals := v.holdsOfPattern[main.Pattern]
	if main.Key != "" {
		rivals = v.holdsOfKey(main.Key)
	}
	h := mainHold(rivals, recent.Occurrence{From: main.From, To: main.To})
	if main.Kind == "hold" { // a hold is counted when it ends
		h = longestHold(endedIn(rivals, main.From, main.To), main.From, main.To)
	}
	if h != nil {
		f.Detail += longestHoldLabel + v.holdStory(h)
		if main.Single {
			leadToKey(f, h.time(), h.Key)
		}
	}
	if during := endedIn(rivals, main.From, main.To); len(namesIn(during, clientOfHold)) > 1 {
		f.Detail += "\nHolds by client: " + holdsByClient(during) + "."
	}
}

// repeatFactor is by how much the holds per key must rise to be mentioned.
const repeatFactor = 3

// addRepeats says if more requests were for the same keys again, and leads to the busiest key. It compares the start of the surge with
// an equally long time before it.
func (v *review) addRepeats(f *recent.Fact, ofPattern []*hold, c requests.Change) {
	knownSince := max(v.past.HoldsSince, v.From-HoldsLead.Milliseconds(), v.past.HistoryBegan/1000)
	length := min(min(c.To, v.To)-c.From, c.From-knownSince)
	before, during := endedIn(ofPattern, c.From-length, c.From-1), endedIn(ofPattern, c.From, c.From+length)
	keys := namesIn(during, keyOfHold)
	if len(before) < settledHolds || len(keys) < 2 || c.Key != "" {
		return
	}
	was := float64(len(before)) / float64(len(namesIn(before, keyOfHold)))
	is := float64(len(during)) / float64(len(keys))
	if is < repeatFactor*was {
		return
	}
	busiest := filtered(during, func(h *hold) bool { return h.Key == keys[0] })
	span := recent.Occurrence{From: busiest[0].From, To: lastOf(busiest).To}
	f.Summary += fmt.Sprintf(" Holds per key rose from %.0f to %.0f, and %s was acquired %d times in %s by %s.",
		was, is, keys[0], len(busiest), spokenMillis(span.To-span.From), recent.Count(len(namesIn(busiest, clientOfHold)), "client"))
	f.Links = slices.Insert(f.Links, 0, span.Evidence("Show the busiest key", "key", "key", keys[0]))
}

// holdsByClient lists the number and the mean length of each client's holds. Those that held the locks longest come first.
func holdsByClient(list []*hold) string {
	counts, totals := map[string]int{}, map[string]int{}
	for _, h := range list {
		counts[clientOfHold(h)]++
		totals[clientOfHold(h)] += int(h.Length())
	}
	var parts []string
	for _, client := range recent.ByCount(totals) {
		parts = append(parts, fmt.Sprintf("%s (%d, averaging %s)", client, counts[client], spokenMillis(int64(totals[client]/counts[client]))))
	}
	return recent.List(parts)
}

// silenceStory returns a line about the clients that stopped acquiring a pattern when its requests fell, or "".
func silenceStory(ofPattern, ofProgram []*hold, c requests.Change) string {
	from, to := c.From+c.Step, c.To-c.Step
	active := groupBy(endedIn(ofPattern, from, to), clientOfHold)
	before := endedIn(ofPattern, c.From-settledTime.Milliseconds(), from)
	silent := filtered(before, func(h *hold) bool { return active[clientOfHold(h)] == nil })
	if len(silent) == 0 || from >= to {
		return ""
	}
	text := "\n" + recent.List(namesIn(silent, clientOfHold)) + " released no more of these locks."
	text += " The last key was " + lastOf(silent).Key + "."
	if rest := endedIn(ofProgram, from, to); len(rest) > 0 {
		return text + " Meanwhile, " + recent.List(namesIn(rest, clientOfHold)) + " used " + recent.List(namesIn(rest, patternOfHold)) + "."
	}
	return text + " The program released no other locks either, so it may have been idle, stuck, down, cut off or working without locks."
}

// earlierWaitStory returns a line if a program used to wait longer than its failed requests did, which suggests a lower wait limit.
// timeout is one of the failures, or nil.
func (v *review) earlierWaitStory(c requests.Change, timeout *history.Event) string {
	var limit, longest int64
	if timeout != nil {
		limit = timeout.Details.For(timeout.Kind).WaitLimit
	}
	for _, h := range endedIn(v.holdsOfProgram[c.Program], 0, c.From) {
		if grouping.Match(c.Pattern, h.Key) {
			longest = max(longest, h.Waited)
		}
	}
	switch {
	case c.Rollout == 0, longest <= limit:
	case c.OnlyTries:
		return "\nThe failed requests didn't wait at all. Before the rollout, requests took up to " + spokenMillis(longest) + " and succeeded."
	case limit > 0:
		return "\nBefore the rollout, requests took up to " + spokenMillis(longest) + " and succeeded, so the wait limit may have been lowered."
	}
	return ""
}
