package problems

import (
	"math"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// leastFailures is how many errors in a row, or nearly so, are a problem whatever was usual.
	leastFailures = 10
	// takeOver is how soon after a failed run another one starts to repeat it.
	takeOver = 5 * second
)

// erroredHolds returns the errors among one pattern's holds.
func erroredHolds(holds []*Hold) (harms []*Harm) {
	for _, h := range holds {
		if h.Ending == Errored && !h.IsRun {
			harms = append(harms, &Harm{Call: h.Call, Symptom: Errors, MayBeRoutine: true})
			lastOf(harms).From = h.To
		}
	}
	return harms
}

// mostlyFailing returns the times in which nearly all holds ended in errors. They count without a baseline.
func mostlyFailing(errors []*Harm, holds []*Hold) []units.Span {
	return where(clustersOf(errors, Errors.pause()), func(s units.Span) bool {
		failed := weightOf(endedIn(errors, s))
		return failed >= leastFailures && failed >= nearlyAll*weightOf(endedIn(holds, s))
	})
}

// withTotals adds to the counts of errors how many holds ended in each minute.
func withTotals(counts []Count, holds []*Hold) []Count {
	var totals []Count
	var sum float64
	for i, h := range where(holds, func(h *Hold) bool { return !h.IsOpen }) {
		if i == 0 || h.To/minute != lastOf(totals).To/minute {
			totals, sum = append(totals, Count{Span: units.Span{From: h.To, To: h.To}}), 0
		}
		sum += h.Weight
		total := &totals[len(totals)-1]
		total.To, total.Of = h.To, int64(math.Round(sum))
	}
	return mergedCounts(counts, totals)
}

func errorShare(holds []*Hold) float64 {
	return math.Round(1000*shareOf(holds, func(h *Hold) bool { return h.Ending == Errored })) / 1000
}

func (c *comparison) explainErrors(harms []*Harm) Cause {
	cause := Cause{Kind: Shift, Culprit: c.culpritOf(callsOf(harms))}
	c.compare(&cause, harms[0].Pattern, ErrorShare, errorShare)
	return cause
}

// explainRejections names the program whose locks or waiters have filled a limit.
func (c *comparison) explainRejections(harms []*Harm) Cause {
	cause := c.recordedCause(harms)
	var filling []*Call
	switch cause.Kind {
	case Quota:
		filling = having(callsOf(c.Holds), func(c *Call) string { return c.Namespace }, harms[0].Namespace)
	case Crowd:
		filling = callsOf(where(c.Harms, func(h *Harm) bool { return h.Symptom.IsWaiting() && h.Length() > 0 }))
	default:
		return cause
	}
	var blamed []*Call
	for _, call := range filling {
		if shared := call.Shared(c.Span).Length(); shared >= 0 {
			blamed = append(blamed, new(*call))
			lastOf(blamed).Weight *= float64(1 + shared)
		}
	}
	cause.Culprit = c.culpritOf(blamed)
	if cause.Program == "" {
		cause.Kind = Refusal
	}
	return cause
}

// explainRuns adds to the last failure who has taken over from it.
func (c *comparison) explainRuns(harms []*Harm) Cause {
	cause, last := c.recordedCause(harms), lastOf(harms)
	for _, h := range c.holds[last.Pattern] {
		if h.Key == last.Key && h.isPlain() && h.Token > last.Token && h.From <= last.To+takeOver {
			cause.OtherClient = h.Client
		}
	}
	return cause
}
