package problems

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// leastRequests is how many requests it takes to compare a rate, or to tell what a new version does.
const leastRequests = 10

// explainWaits says why some requests didn't get their locks in time.
func (c *comparison) explainWaits(all []*Harm) Cause {
	if kind := c.faultBehind(all); kind != "" {
		return Cause{Kind: kind}
	}
	c, harms := c.withoutStragglers(all)
	record, share := mainRecord(harms)
	if record.Kind != "" && share >= most {
		return c.recordedCause(harms)
	}
	sample := examined(harms)
	blockers, chain := c.headOfChain(c.blockersOf(sample...))
	if isCycle(chain) {
		return Cause{Kind: Deadlock}
	}
	if cause, isFound := c.cooldownBehind(sample); isFound || len(blockers) == 0 {
		return cause
	}

	cause := c.explainBlockers(blockers, harms, sample)
	if cause.Kind == SlowCommits {
		return cause
	}
	cause.WaitLimit = record.WaitLimit
	if cause.Kind == ShortLimit {
		return cause
	}
	cause.Chain = chain
	if victims := mainValue(harms, byProgram, 0); cause.isOfBlocker() && victims != cause.Program {
		cause.Others = medianLength(having(c.holds[harms[0].Pattern], byProgram, victims))
	}
	hasWriter := func(h *Harm) bool { return h.Known != nil && h.Known.Writer != "" }
	if shareOf(harms, hasWriter) >= most {
		cause.Writer = lastOf(where(harms, hasWriter)).Known.Writer
	}
	if slots := blockers.slots(); slots > 1 {
		cause.Slots = slots
	}
	if cause.Program != "" && cause.Kind != "" && cause.Measure != Rate {
		c.apportion(&cause, examined(all))
	}
	return cause
}

// withoutStragglers leaves out the few harms that came after a pause, which would dilute the figures of the others.
func (c *comparison) withoutStragglers(harms []*Harm) (*comparison, []*Harm) {
	for _, s := range clustersOf(harms, lasting) {
		if weightOf(endedIn(harms, s)) >= most*weightOf(harms) {
			main := units.Span{From: c.From, To: s.To}
			return &comparison{c.judgment, main, c.troubled}, endedIn(harms, main)
		}
	}
	return c, harms
}

// slots returns the size of the blockers' semaphore, or 1.
func (b blame) slots() int64 {
	if slots := median(b, slotsOf); slots != unlimited {
		return slots
	}
	return 1
}

func (c *Cause) isOfBlocker() bool {
	return c.Kind == Blocker || c.Kind == LongHold || c.Kind == InTurn
}

// blocking describes the holds of the program that has caused most of some waiting, or of all if none has.
type blocking struct {
	Cause                // the culprit, and the medians of its holds
	pattern string       // of the blockers
	typical units.Millis // the length of the hold that its victims met
	usual   units.Millis // that of its earlier holds on the same keys, or 0
	long    []*Hold      // its holds during the span that were about as long as the typical one, or longer
}

func (c *comparison) blockingOf(blockers blame) blocking {
	b := blocking{Cause: Cause{Culprit: c.culpritOf(callsOf(blockers))}}
	isOfProgram := func(h *Hold) bool { return b.Program == "" || h.Program == b.Program }
	blockers = where(blockers, isOfProgram)
	b.pattern, b.typical = mainValue(blockers, byPattern, 0), median(blockers, lengthOf)

	isLong := func(h *Hold) bool { return isOfProgram(h) && grownFactor*h.Length() >= b.typical }
	b.long = where(c.during(b.pattern), isLong)
	b.Rollout = c.rolloutOf(b.Program, callsOf(where(c.holds[b.pattern], isLong)))
	hasSlowTwins := len(b.long) > 0 && shareHaving(b.long, byClient, b.Client) < clearlyMost
	if hasSlowTwins {
		b.Client, b.Example = "", cmp.Or(b.Example, b.Client)
	}
	c.compare(&b.Cause, b.pattern, HoldTime, medianLength)

	keys := groupBy(blockers, byKey)
	comparable := where(c.baseline(b.pattern), func(h *Hold) bool { return isOfProgram(h) && keys[h.Key] != nil })
	b.usual = units.Millis(b.Was)
	if len(comparable) >= leastBaseline {
		b.usual = median(comparable, lengthOf)
	}
	return b
}

// explainBlockers says what was unusual about the holds that caused some waiting. They were found for a sample of it.
func (c *comparison) explainBlockers(blockers blame, harms, sample []*Harm) Cause {
	b := c.blockingOf(blockers)
	b.EndsWithWaits = len(blockers) >= sustained && shareOf(sample, c.endsItsBlocker) >= nearlyAll
	isOwn := func(w *Harm) bool { return w.holdsItsBlocker() || b.EndsWithWaits && w.isBehindItsProcess() }
	switch {
	case shareOf(sample, isOwn) >= most:
		isGuess := shareOf(sample, (*Harm).holdsItsBlocker) < most
		return Cause{Kind: OwnLock, Culprit: b.Culprit, EndsWithWaits: isGuess}
	case shareOf(blockers, (*Hold).isLost) >= most:
		lost := where(blockers, (*Hold).isLost)
		cause := lastOf(lost).lossCause()
		cause.Culprit = c.culpritOf(callsOf(lost))
		cause.Rollout = b.Rollout
		return cause
	case shareOf(blockers, func(h *Hold) bool { return c.waitedForCommits(h, b.usual) }) >= most:
		return Cause{Kind: SlowCommits}
	}
	if cause, isFound := c.stuckHolds(blockers, &b); isFound {
		return cause
	}
	if changed, isFound := c.changedSetting(b.Culprit, blockers, SlotCount); isFound {
		return changed
	}
	cause := c.explainLoad(&b, harms)
	isBehindStuck := func(w *Harm) bool { return w.Behind.WasStuck }
	if (cause.Kind == ShortLimit || cause.Kind == "") && shareOf(sample, isBehindStuck) >= most {
		return c.longHolds(blockers, &b)
	}
	if cause.Holds > 0 && cause.Program == "" { // unrelated programs have each had slow holds
		if worst := mainValue(blockers, byProgram, 0); worst != "" {
			return c.explainBlockers(having(blockers, byProgram, worst), harms, sample)
		}
	}
	return cause
}

// stuckHolds reports whether one long hold has caused most of the waiting, or one for each slot of a semaphore.
func (c *comparison) stuckHolds(blockers blame, b *blocking) (cause Cause, isFound bool) {
	sorted := slices.SortedStableFunc(slices.Values(blockers), byBlame)
	stuck := where(sorted[:min(int64(len(sorted)), blockers.slots())], func(h *Hold) bool {
		return h.Length() >= second && grownFactor*h.Weight >= sorted[0].Weight
	})
	isOrdinaryLoad := len(stuck) > 1 && median(stuck, lengthOf) < grownFactor*b.usual
	if weightOf(stuck) < most*weightOf(blockers) || isOrdinaryLoad {
		return cause, false
	}
	return c.longHolds(stuck, b), true
}

// longHolds blames some holds for their length.
func (c *comparison) longHolds(stuck blame, b *blocking) Cause {
	cause := Cause{Kind: LongHold, Culprit: c.culpritOf(callsOf(stuck)), Measure: HoldTime, Since: spanOf(stuck).From}
	length := median(stuck, lengthOf)
	cause.Is, cause.Was, cause.Rollout = float64(length), float64(b.usual), 0 // so few holds don't show a version
	if len(stuck) == 1 {
		cause.Token = stuck[0].Token
	} else {
		cause.Holds = int64(len(where(stuck, func(h *Hold) bool { return cause.Program == "" || cause.blames(h) })))
	}
	return cause
}

// explainLoad explains waiting that is spread over many holds. It grows with the hold time and the number of requests,
// so the cause is the factor that grew.
func (c *comparison) explainLoad(b *blocking, harms []*Harm) Cause {
	cause := b.Cause
	isStranger := b.Program != "" && b.Program != mainValue(harms, byProgram, 0)
	isNewcomer := isStranger && shareHaving(c.baseline(b.pattern), byProgram, b.Program) < 1-nearlyAll
	requests, grants := c.compareRates(harms)
	hasSlowedDown := b.growth() >= grownFactor && b.typical >= grownFactor*b.usual
	hasSlowHolds := b.usual > 0 && len(b.long) > 0 && exceeds(b.typical, b.usual, holdMargin)
	mayBeRetries := grants.growth() < frequentFactor && (hasSlowHolds || harms[0].Symptom == FailedTry)
	record, _ := mainRecord(harms)
	isImpatient := record.WaitLimit > 0 && record.WaitLimit < max(units.Millis(b.Is), c.usualWait(harms))
	switch {
	case hasSlowedDown && (b.growth() >= requests.growth() || b.Client != "" || mayBeRetries):
		cause.Kind = Shift
	case isNewcomer:
		cause.Kind, cause.Is, cause.Others = Blocker, max(b.Is, medianLength(b.long)), 0
	case requests.Kind != "" && !mayBeRetries:
		return requests
	case isImpatient && !isStranger && !b.EndsWithWaits:
		length := cmp.Or(medianLength(b.long), float64(b.typical))
		return Cause{Kind: ShortLimit, Culprit: c.culpritOf(callsOf(harms)), Was: length}
	case hasSlowHolds:
		slow := where(b.long, func(h *Hold) bool { return b.Client == "" || h.Client == b.Client })
		cause.Kind, cause.Holds = Shift, int64(math.Round(weightOf(slow)))
		cause.Is, cause.Was, cause.Others = medianLength(slow), float64(b.usual), 0
	case isStranger:
		cause.Kind, cause.Others = Blocker, 0
	default:
		cause.Rollout = 0
	}
	return cause
}

// usualWait returns how long the harmed program used to wait if it had to, or 0.
func (c *comparison) usualWait(harms []*Harm) units.Millis {
	usual := having(c.baseline(harms[0].Pattern), byProgram, mainValue(harms, byProgram, 0))
	return median(where(usual, (*Hold).hasWaited), func(h *Hold) units.Millis { return h.Waited })
}

// compareRates compares the requests for the harms' key, or else their pattern, with those of the baseline. It does
// the same for the granted ones, which a client's retries don't add to. Both are empty unless the requests have risen.
func (c *comparison) compareRates(harms []*Harm) (all, granted Cause) {
	requests := c.requests(harms[0].Pattern)
	key := mainValue(harms, byKey, clearlyMost)
	if key != "" {
		requests = having(requests, byKey, key)
	}
	during := endedIn(requests, c.Span)
	wasTaken := func(h *Hold) bool { // then even one request had to wait, as it does for a leader's key
		return h.Slots <= 1 && h.Shared(units.Span{From: c.From - Revisable, To: c.From}).Length() >= Revisable/2
	}
	if weightOf(during) < leastRequests || slices.ContainsFunc(c.blocked[key], wasTaken) {
		return Cause{}, Cause{}
	}
	all = c.compareRate(requests)
	if all.growth() < grownFactor {
		return Cause{}, Cause{}
	}
	all.Culprit = c.culpritOf(during)
	isNewKey := requests[0].From >= c.From-rolloutEffect
	if isNewKey { // its first requests count too, because its queue took some time to build up
		all.Rollout = c.rolloutOf(all.Program, requests)
	}
	return all, c.compareRate(where(requests, func(r *Call) bool { return r.Token != 0 }))
}

// compareRate has no figures if the baseline is too short.
func (c *comparison) compareRate(requests []*Call) Cause {
	earlier := units.Span{From: c.From, To: c.From - 1}
	for _, seen := range c.FirstSeen {
		earlier.From = min(earlier.From, seen)
	}
	usual := where(endedIn(requests, earlier), func(r *Call) bool { return !r.OverlapsAny(c.troubled) })
	usualTime := earlier.Length()
	for _, s := range units.United(c.troubled, 0) {
		usualTime -= max(0, s.Shared(earlier).Length())
	}
	if usualTime < minute {
		return Cause{}
	}
	is := perMinute(weightOf(endedIn(requests, c.Span)), c.Length())
	return Cause{Kind: Shift, Measure: Rate, Is: is, Was: perMinute(max(1, weightOf(usual)), usualTime)}
}

func (h *Harm) gaveUp() bool {
	return h.Symptom == Timeout || h.Symptom == FailedTry || h.Symptom == Cancelled
}

// requests returns the calls of a pattern that got a lock or gave up, the earliest end first.
func (j *judgment) requests(pattern string) []*Call {
	ended := where(j.holds[pattern], func(h *Hold) bool { return !h.IsOpen })
	calls := append(callsOf(ended), callsOf(where(j.harms[pattern], (*Harm).gaveUp))...)
	slices.SortStableFunc(calls, byEnd)
	return calls
}

func perMinute(n float64, length units.Millis) float64 {
	return math.Round(100*n*float64(minute)/float64(max(length, second))) / 100
}

// addRequestTotals adds to each count of an episode how many requests for its place were answered since the one before.
// A job's starts are left out, because the sample lacks the skipped ones.
func (j *judgment) addRequestTotals(e *Episode) {
	holds := j.holds[e.Pattern]
	if len(holds) == 0 || holds[0].IsRun {
		return
	}
	sums := make([]float64, len(e.Counts))
	add := func(c *Call, answered units.Millis) {
		if !e.Has(answered) || len(e.Keys) == 1 && c.Key != e.Keys[0] {
			return
		}
		sums[slices.IndexFunc(e.Counts, func(n Count) bool { return n.To/minute >= answered/minute })] += c.Weight
	}
	for _, h := range holds {
		add(&h.Call, h.From)
		e.IsTotalRough = e.IsTotalRough || h.Weight != 1 && h.Overlaps(e.Widened(Step))
	}
	for _, h := range where(j.harms[e.Pattern], (*Harm).gaveUp) {
		add(&h.Call, h.To)
	}
	for i, sum := range sums {
		e.Counts[i].Of = int64(math.Round(sum))
	}
}

// cooldownBehind reports whether most of some requests ended while their key cooled down.
func (c *comparison) cooldownBehind(harms []*Harm) (cause Cause, isFound bool) {
	var cooling []*Hold
	for _, w := range where(harms, func(w *Harm) bool { return w.Behind.Token == 0 }) {
		isCooling := func(h *Hold) bool {
			return h.Cooldown > 0 && units.Span{From: h.To, To: h.To + h.Cooldown}.Has(w.To-w.Length()/2)
		}
		if at := slices.IndexFunc(c.blocked[w.Key], isCooling); at >= 0 {
			cooling = append(cooling, c.blocked[w.Key][at])
		}
	}
	if float64(len(cooling)) < most*float64(len(harms)) {
		return Cause{}, false
	}
	cause = Cause{Kind: Cooldown, Culprit: c.culpritOf(callsOf(cooling)), Measure: CoolTime}
	cause.Is = float64(median(cooling, cooldownOf))
	cause.Was = float64(median(c.baseline(cooling[0].Pattern), cooldownOf))
	return cause, true
}
