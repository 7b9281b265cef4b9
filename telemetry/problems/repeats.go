package problems

import (
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file finds the tasks that ran twice.

const (
	// regularSpread is by what share the intervals of a periodic task can differ.
	regularSpread = 0.25
	// unrecordedWait is the wait below which a hold's record doesn't say that it waited.
	unrecordedWait = 100
)

// repeatedHolds returns the extra holds of a key that one of several hosts gets once per interval.
func (j *judgment) repeatedHolds(holds []*Hold) (harms []*Harm) {
	interval := j.intervalOf(holds)
	if interval == 0 || isIrregular(holds, interval) {
		return nil
	}
	for i := 1; i < len(holds); i++ {
		if h, previous := holds[i], holds[i-1]; h.repeats(previous, interval) && previous.isPlain() {
			known := &Cause{Kind: LateStart, OtherClient: previous.Client}
			known.Is, known.Was = float64(h.From-previous.From), float64(interval)
			harms = append(harms, &Harm{Call: h.Call, Symptom: Repeated, Known: known})
		}
	}
	return harms
}

// repeats reports whether another host has got the lock soon after a hold. A client that had queued for the lock may
// have work of its own, unless it runs a job.
func (h *Hold) repeats(previous *Hold, interval units.Millis) bool {
	isTwin := h.Program == previous.Program && h.Client != previous.Client
	foundItFree := h.From-max(h.Waited, unrecordedWait) > previous.To
	doesSameWork := foundItFree || h.IsRun && h.From >= previous.To
	return isTwin && doesSameWork && h.From-previous.From < interval/3
}

// intervalOf returns how often a pattern's only key is acquired, or 0 if it has other keys or no such interval.
// A stored finding knows the interval, and otherwise the first holds must keep one.
func (j *judgment) intervalOf(holds []*Hold) units.Millis {
	if slices.ContainsFunc(holds, func(h *Hold) bool { return h.Key != holds[0].Key }) {
		return 0
	}
	for _, e := range j.Earlier {
		if e.Symptom == Repeated && e.Cause.Was > 0 && e.place() == holds[0].Key {
			return units.Millis(e.Cause.Was)
		}
	}
	if len(holds) <= leastBaseline {
		return 0
	}
	interval := holds[1].From - holds[0].From
	for i := 2; i < leastBaseline; i++ {
		if interval < Step || !isRegular(holds[i].From-holds[i-1].From, interval) {
			return 0
		}
	}
	return interval
}

func isRegular(pause, interval units.Millis) bool {
	return math.Abs(float64(pause-interval)) <= regularSpread*float64(interval)
}

// isIrregular reports whether a key's holds show that some of them kept an interval only by chance. A pause of two
// intervals or more proves nothing, and neither does an extra run of a job.
func isIrregular(holds []*Hold, interval units.Millis) bool {
	var regular, irregular float64
	first := holds[0] // of its period
	for i := 1; i < len(holds); i++ {
		if holds[i].repeats(holds[i-1], interval) {
			continue
		}
		switch pause := holds[i].From - first.From; {
		case isRegular(pause, interval):
			regular++
		case float64(pause) < (2-regularSpread)*float64(interval):
			irregular++
		}
		first = holds[i]
	}
	return !first.IsRun && irregular > 1 && regular < clearlyMost*(regular+irregular)
}

// heldInTurn reports whether a program has waited for its own long holds of a key that was unused before, as when a
// queue delivers a slow task again. Only the program knows whether they did the same work, so it isn't a safety finding.
func (c *comparison) heldInTurn(blockers blame, harms []*Harm) (cause Cause, isFound bool) {
	key, program := mainValue(blockers, byKey, nearlyAll), mainValue(harms, byProgram, nearlyAll)
	isOfOtherUse := func(h *Hold) bool { return h.To < c.From || h.Program != program || h.IsRun || h.Slots > 1 }
	turns := where(c.blocked[key], func(h *Hold) bool { return h.Overlaps(c.Span) && h.Length() >= LongWait })
	isStartKnown := c.From > c.Now-Lookback+minute
	if len(turns) < 2 || !isStartKnown || slices.ContainsFunc(c.blocked[key], isOfOtherUse) {
		return cause, false
	}
	cause = Cause{Kind: InTurn, Culprit: Culprit{Program: program, Key: key}, Since: turns[0].From}
	cause.Holds, cause.Is = int64(len(turns)), medianLength(where(turns, func(h *Hold) bool { return !h.IsOpen }))
	cause.Was = medianLength(having(c.baseline(turns[0].Pattern), byProgram, program))
	return cause, true
}
