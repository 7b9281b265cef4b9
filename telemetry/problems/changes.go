package problems

import (
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// unlimited is the number of slots of a shared lock.
	unlimited = math.MaxUint32
	// Two values of a setting are the same if they differ by less than settingFactor.
	settingFactor = 1.5

	// A hold is longer or shorter than usual if they differ by holdFactor, and by holdMargin. For a run,
	// it is runMargin.
	holdFactor = 3
	holdMargin = 100
	runMargin  = 5 * second
	// A hold is empty if it is at most emptyHold, which is about a round trip.
	emptyHold = 20
	// changedShare is by how much the share of such holds must rise, and lasting is for how long.
	changedShare = 0.25
	lasting      = 3 * Step

	// maxChange is after how long a change is the new normal.
	maxChange = hour

	// A rate has changed if it differs by rateFactor from each of at least usualMinutes, for two whole minutes.
	rateFactor   = 2.5
	usualMinutes = 5
)

func lengthOf(h *Hold) units.Millis { return h.Length() }
func leaseOf(h *Hold) int64         { return int64(h.Lease) }
func cooldownOf(h *Hold) int64      { return int64(h.Cooldown) }
func slotsOf(h *Hold) int64         { return max(1, h.Slots) }

// settings has what a client chooses for a hold. A value of 0 isn't known.
var settings = map[Measure]func(*Hold) int64{LeaseTime: leaseOf, CoolTime: cooldownOf, SlotCount: slotsOf}

func differ(a, b int64) bool { return float64(max(a, b)) >= settingFactor*float64(min(a, b)) }

// changedSetting reports whether some holds have a setting that their program hardly used before.
func (c *comparison) changedSetting(who Culprit, holds []*Hold, m Measure) (cause Cause, isFound bool) {
	valueOf := settings[m]
	_, _, usual := c.holdsOf(&who, holds[0].Pattern)
	usual = where(usual, func(h *Hold) bool { return valueOf(h) > 0 })
	is := median(holds, valueOf)
	if is == 0 || shareOf(usual, func(h *Hold) bool { return differ(valueOf(h), is) }) < nearlyAll {
		return cause, false
	}
	changed := where(c.holds[holds[0].Pattern], func(h *Hold) bool { return valueOf(h) == is })
	who.Rollout = c.rolloutOf(who.Program, callsOf(changed))
	return Cause{Kind: Shift, Culprit: who, Measure: m, Is: float64(is), Was: float64(median(usual, valueOf))}, true
}

// changes returns how the use of one pattern has changed.
func (j *judgment) changes(holds []*Hold) (found []*Episode) {
	for _, own := range groupBy(holds, byProgram) {
		found = append(found, j.holdChanges(where(own, (*Hold).isPlain))...)
		for m, valueOf := range settings {
			known := where(own, func(h *Hold) bool { return valueOf(h) > 0 && !h.IsOpen && h.Ending != Errored })
			found = append(found, j.settingChanges(known, m)...)
		}
	}
	rates := j.rateChanges(j.requests(holds[0].Pattern))
	return append(found, where(rates, func(e *Episode) bool { return !j.isDuringFault(e.Span) })...)
}

// isDuringFault reports whether the server was down or slow in a span, which changes its figures.
func (j *judgment) isDuringFault(s units.Span) bool {
	return slices.ContainsFunc(j.Faults, func(f Fault) bool { return f.Kind.isOfServer() && f.Overlaps(s) })
}

// lastingChange returns the stored change of one program's holds that is about to outlast its baseline, or nil.
func (j *judgment) lastingChange(holds []*Hold, m Measure) *Episode {
	for _, e := range j.Earlier {
		isChange := e.Symptom.isHarmless() || e.Symptom == Unprotected
		isLasting := Revisable <= e.Length() && e.Length() < maxChange
		isTheirs := e.Pattern == holds[0].Pattern && e.Cause.Program == holds[0].Program
		if isChange && isLasting && isTheirs && e.Cause.Measure == m {
			return e
		}
	}
	return nil
}

// usualValue returns the figure from before a lasting change, or else the median of the first third of some holds.
func usualValue[T ~int64](holds []*Hold, valueOf func(*Hold) T, earlier *Episode) T {
	if earlier != nil {
		return T(earlier.Cause.Was)
	}
	return median(holds[:max(sustained, len(holds)/3)], valueOf)
}

// shifts returns an episode for each time in which one program's holds had a property unusually often.
// A job runs rarely, so each of its runs counts. earlier is a lasting change that may go on, or nil.
func (j *judgment) shifts(symptom Symptom, holds []*Hold, hasProperty func(*Hold) bool, earlier *Episode) []*Episode {
	marked := where(holds, hasProperty)
	var found []*Episode
	var times []units.Span
	switch {
	case len(marked) == 0:
	case marked[0].IsRun && len(marked) < len(holds)/2:
		times = clustersOf(marked, FailedRun.pause())
	default:
		times = j.rises(callsOf(marked), callsOf(holds), changedShare)
		if earlier != nil {
			times = append(times, j.continuation(earlier, callsOf(marked))...)
		}
		times = where(units.United(times, symptom.pause()), func(s units.Span) bool { return s.Length() >= lasting })
	}
	for _, s := range times {
		calls := callsOf(endedIn(marked, s))
		e := j.episodeOf(symptom, calls)
		c := comparison{j, e.Span, times}
		e.Cause = Cause{Kind: Shift, Culprit: c.culpritOf(calls), Token: lastOf(calls).Token}
		found = append(found, e)
	}
	return found
}

// holdChanges returns when one program's holds were longer or shorter. If a new version releases its locks at once,
// they no longer protect its work.
func (j *judgment) holdChanges(holds []*Hold) []*Episode {
	if len(holds) <= leastBaseline {
		return nil
	}
	earlier := j.lastingChange(holds, HoldTime)
	usual := usualValue(holds, lengthOf, earlier)
	isLonger := func(h *Hold) bool {
		isLater := h.From >= holds[leastBaseline-1].To // one that began beside the usual ones has only ended later
		isLong := isLater && exceeds(h.Length(), usual, holdMargin)
		return isLong && !j.isDuringFault(h.Span) && !j.waitedForCommits(h, usual)
	}
	isShorter := func(h *Hold) bool { return h.Length() <= emptyHold && usual >= holdFactor*emptyHold }
	if holds[0].IsRun {
		isLonger, isShorter = oddRuns(holds)
	}

	var found []*Episode
	for _, hasProperty := range []func(*Hold) bool{isLonger, isShorter} {
		for _, e := range j.shifts(HoldsChanged, holds, hasProperty, earlier) {
			e.Cause.Measure, e.Cause.Was = HoldTime, float64(usual)
			e.Cause.describe(endedIn(holds, e.Span), hasProperty)
			wasUnprotected := earlier != nil && earlier.Symptom == Unprotected
			if e.Cause.Is <= emptyHold && (e.Cause.Rollout != 0 || wasUnprotected) {
				e.Symptom = Unprotected
			}
			found = append(found, e)
		}
	}
	return found
}

// describe sets Is to the median of the culprit's holds. If most of them haven't changed, it counts the changed ones,
// and takes their median instead.
func (c *Cause) describe(holds []*Hold, isChanged func(*Hold) bool) {
	own := where(holds, func(h *Hold) bool { return c.Client == "" || h.Client == c.Client })
	if shareOf(own, isChanged) < most {
		own = where(own, isChanged)
		c.Holds = int64(math.Round(weightOf(own)))
	}
	c.Is = medianLength(own)
}

func exceeds(a, b, margin units.Millis) bool { return a >= max(holdFactor*b, b+margin) }

// oddRuns returns the tests for runs that were far longer or shorter than all ordinary ones before them.
func oddRuns(runs []*Hold) (isLonger, isShorter func(*Hold) bool) {
	longer, shorter := map[*Hold]bool{}, map[*Hold]bool{}
	shortest, longest := runs[0].Length(), runs[0].Length()
	for i, r := range runs {
		longer[r] = i >= leastBaseline && exceeds(r.Length(), longest, runMargin)
		shorter[r] = i >= leastBaseline && exceeds(shortest, r.Length(), runMargin)
		if !longer[r] && !shorter[r] {
			shortest, longest = min(shortest, r.Length()), max(longest, r.Length())
		}
	}
	return func(r *Hold) bool { return longer[r] }, func(r *Hold) bool { return shorter[r] }
}

// settingChanges returns when one program's holds had another value of a setting.
func (j *judgment) settingChanges(holds []*Hold, m Measure) []*Episode {
	if len(holds) <= leastBaseline {
		return nil
	}
	valueOf, earlier := settings[m], j.lastingChange(holds, m)
	usual := usualValue(holds, valueOf, earlier)
	isChanged := func(h *Hold) bool { return differ(valueOf(h), usual) }
	found := j.shifts(SettingChanged, holds, isChanged, earlier)
	for _, e := range found {
		is := median(where(endedIn(holds, e.Span), isChanged), valueOf)
		e.Cause.Measure, e.Cause.Is, e.Cause.Was = m, float64(is), float64(usual)
	}
	return found
}

// rateChanges returns the first time in which a pattern had far more or far fewer requests than in any minute before.
func (j *judgment) rateChanges(requests []*Call) []*Episode {
	requests = endedIn(requests, units.Span{From: j.Now - Lookback, To: j.Now})
	if weightOf(requests) < grownFactor*leastRequests {
		return nil
	}
	first := int64(requests[0].To/minute) + 1
	counts := make([]float64, max(0, int64(j.Now/minute)-first)) // of whole minutes
	for _, r := range endedIn(requests, units.Span{From: units.Millis(first) * minute, To: j.Now/minute*minute - 1}) {
		counts[int64(r.To/minute)-first] += r.Weight
	}
	for start := usualMinutes + 1; start < len(counts); start++ {
		usual := counts[:start-1] // the change can have begun in the last minute before it
		lowest, highest := slices.Min(usual), slices.Max(usual)
		isUsual := func(n float64) bool {
			hasRisen := n >= max(rateFactor*highest, leastRequests)
			hasFallen := rateFactor*n <= lowest && lowest >= leastRequests
			return !hasRisen && !hasFallen
		}
		minutes := slices.IndexFunc(append(slices.Clone(counts[start:]), lowest), isUsual)
		begin := units.Millis(first+int64(start)) * minute
		s := units.Span{From: begin, To: units.Millis(first+int64(start+minutes))*minute - 1}
		if minutes >= 2 && !s.OverlapsAny(j.Incomplete) {
			earlier := units.Span{From: units.Millis(first) * minute, To: s.From - minute - 1}
			return []*Episode{j.rateChange(requests, s, earlier)}
		}
	}
	return nil
}

func (j *judgment) rateChange(requests []*Call, s, earlier units.Span) *Episode {
	during, before := endedIn(requests, s), endedIn(requests, earlier)
	cause := Cause{Kind: Shift, Measure: Rate}
	cause.Is, cause.Was = perMinute(weightOf(during), s.Length()+1), perMinute(weightOf(before), earlier.Length()+1)
	busier := during
	if cause.Is < cause.Was {
		busier = before
	}
	cause.Program = mainValue(busier, byProgram, most)
	e := &Episode{
		Symptom: RateChanged, Span: s, Noticed: s.From, Namespace: busier[0].Namespace, Pattern: busier[0].Pattern,
		Cause: cause, Keys: namesIn(busier, byKey), Programs: namesIn(busier, byProgram),
		Counts: []Count{{Span: s, N: int64(math.Round(weightOf(during)))}},
	}
	if j.Now-s.To <= minute {
		e.CurrentUntil = s.To + minute + Period + Step
	}
	return e
}
