package problems

import (
	"cmp"
	"math"
	"slices"
)

const (
	// leastFailures is how many errors in a row, or nearly so, are a problem whatever was usual.
	leastFailures = 10
	// takeOver is how soon after a failed run another one starts to repeat it.
	takeOver = 5 * second
)

// failedHolds returns the harms that one pattern's holds show: errors and lost locks.
func failedHolds(holds []*Hold) (harms []*Harm) {
	var lost []*Hold
	for _, h := range holds {
		switch {
		case h.Ending == Errored && !h.IsRun:
			harms = append(harms, &Harm{Call: h.Call, Symptom: Errors, MayBeRoutine: true})
			lastOf(harms).From = h.To
		case h.isLost():
			lost = append(lost, h)
		}
	}
	for program, own := range groupBy(lost, byProgram) {
		if runOutOnPurpose(having(holds, byProgram, program)) {
			continue
		}
		for _, h := range own {
			harm := &Harm{Call: h.Call, Symptom: Lost}
			harm.From = max(h.From, h.To-h.Lease) // when its holder was last heard
			harms = append(harms, harm)
		}
	}
	return harms
}

func (h *Hold) lossKind() CauseKind {
	if h.Ending == GivenUp {
		return GaveUp
	}
	return NoRenewal
}

// runOutOnPurpose reports whether a program neither renews nor releases some keys, as a rate limiter doesn't.
// Unlike in a crash loop, its processes go on acquiring afterward.
func runOutOnPurpose(holds []*Hold) bool {
	ended := where(holds, func(h *Hold) bool { return !h.IsOpen })
	wasAttended := func(h *Hold) bool { return h.Ending != Expired || h.Renewals > 0 || h.IsRun }
	firstExpiry := map[string]int64{} // by process
	wentOn := false
	for _, h := range ended {
		firstExpiry[h.Process] = cmp.Or(firstExpiry[h.Process], h.To)
		wentOn = wentOn || h.From >= firstExpiry[h.Process]
	}
	return len(ended) >= sustained && wentOn && !slices.ContainsFunc(ended, wasAttended)
}

// mostlyFailing returns the times in which nearly all holds ended in errors. They count without a baseline.
func mostlyFailing(errors []*Harm, holds []*Hold) []Span {
	return where(clustersOf(errors, Errors.pause()), func(s Span) bool {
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
			totals, sum = append(totals, Count{Span: Span{h.To, h.To}}), 0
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

// explainLosses says why some locks ended before their work. For overlaps, it describes the longest one.
func (c *comparison) explainLosses(harms []*Harm) Cause {
	lateness := func(h *Harm) int64 { return cmp.Or(h.Known, new(Cause)).LateBy }
	worst := lastOf(slices.SortedStableFunc(slices.Values(harms), func(a, b *Harm) int {
		return cmp.Compare(lateness(a), lateness(b))
	}))
	cause := *cmp.Or(worst.Known, new(Cause))
	cause.Culprit, cause.Token = c.culpritOf(callsOf(harms)), worst.Token
	if cause.LateBy > 0 {
		cause.Client, cause.Key = worst.Client, worst.Key
	}

	for _, other := range c.harms[worst.Pattern] {
		if other.Symptom == Revoked && other.Token == worst.Token {
			cause.Kind, cause.Admin, cause.Reason = ByAdmin, other.Known.Admin, other.Known.Reason
		}
	}
	lost := where(c.holds[worst.Pattern], func(h *Hold) bool { return h.Token == worst.Token && h.isLost() })
	if len(lost) == 0 {
		return cause
	}
	cause.Kind = cmp.Or(c.faultBehind(harms), lost[0].lossKind())
	cause.Lease, cause.Renewals = lost[0].Lease, lost[0].Renewals
	cause.Source = cmp.Or(cause.Source, lost[0].Source)
	if changed, isFound := c.changedSetting(cause.Culprit, lost, LeaseTime); isFound {
		cause.Measure, cause.Is, cause.Was = changed.Measure, changed.Is, changed.Was
	}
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
