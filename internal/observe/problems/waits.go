package problems

import (
	"cmp"
	"math"
	"slices"
)

const (
	// maxExamined is how many harms of an episode are traced to their blockers.
	maxExamined = 100
	// maxChain limits the links of a chain of waits.
	maxChain = 3
	// A hold ends with a wait if it ends within endsWithin after the waiter has given up.
	endsWithin = 250
	// leastRequests is how many requests it takes to compare a rate.
	leastRequests = 10
)

// blame has the holds that others have waited for. The weight of each is the waiting that it caused.
type blame []*Hold

// blockersOf returns the holds that kept some requests waiting. A request that didn't wait has waited a millisecond.
func (j *judgment) blockersOf(waits []*Harm) (blockers blame) {
	places := map[*Hold]int{}
	for _, w := range waits {
		waiting := Span{min(w.From, w.To-1), w.To}
		for _, h := range j.blocked[w.Key] {
			shared := h.Shared(waiting).Length()
			if shared <= 0 {
				continue
			}
			if _, isListed := places[h]; !isListed {
				places[h] = len(blockers)
				blockers = append(blockers, new(*h))
				lastOf(blockers).Weight = 0
			}
			blockers[places[h]].Weight += float64(shared) * h.Weight * w.Weight
		}
	}
	return blockers
}

// ownWait returns the wait of a hold's process that began and ended at about the same times as the hold, or nil.
// The history doesn't record which locks a waiter held, so the times must tell.
func (j *judgment) ownWait(h *Hold) *Harm {
	for _, w := range j.waits[h.Process] {
		coincides := float64(w.Shared(h.Span).Length()) >= clearlyMost*float64(w.covering(h.Span).Length())
		if w.Key != h.Key && coincides && w.Length() >= second {
			return w
		}
	}
	return nil
}

// headOfChain follows the blockers' own waits for as long as those explain most of the waiting.
func (j *judgment) headOfChain(blockers blame) (head blame, chain []Link) {
	for len(chain) < maxChain {
		var waits []*Harm
		for _, h := range blockers {
			if w := j.ownWait(h); w != nil {
				waits = append(waits, new(*w))
				lastOf(waits).Weight = h.Weight
			}
		}
		next := j.blockersOf(sampleOf(waits))
		if len(next) == 0 || weightOf(waits) < most*weightOf(blockers) {
			break
		}
		program := mainValue(waits, byProgram, 0)
		holder := cmp.Or(mainValue(waits, byClient, clearlyMost), program)
		awaited := cmp.Or(mainValue(waits, byKey, clearlyMost), mainValue(waits, byPattern, 0))
		chain, blockers = append(chain, Link{holder, program, awaited}), next
	}
	return blockers, chain
}

// isCycle reports whether a chain has returned to one of its links.
func isCycle(chain []Link) bool {
	return len(chain) > 1 && slices.Contains(chain[:len(chain)-1], lastOf(chain))
}

// sampleOf returns about maxExamined harms that are spread over the list.
func sampleOf(harms []*Harm) (sample []*Harm) {
	for i := 0; i < len(harms); i += 1 + len(harms)/maxExamined {
		sample = append(sample, harms[i])
	}
	return sample
}

// explainWaits says why some requests didn't get their locks in time.
func (c *comparison) explainWaits(harms []*Harm) Cause {
	if kind := c.faultBehind(harms); kind != "" {
		return Cause{Kind: kind}
	}
	record, share := mainRecord(harms)
	if record.Kind != "" && share >= most {
		return c.recordedCause(harms)
	}
	sample := sampleOf(harms)
	blockers, chain := c.headOfChain(c.blockersOf(sample))
	if isCycle(chain) {
		return Cause{Kind: Deadlock}
	}
	if cause, isFound := c.cooldownBehind(sample); isFound || len(blockers) == 0 {
		return cause
	}

	cause := c.explainBlockers(blockers, harms)
	cause.Chain, cause.WaitLimit = chain, record.WaitLimit
	if victims := mainValue(harms, byProgram, 0); cause.isOfBlocker() && victims != cause.Program {
		cause.Others = meanLength(having(c.holds[harms[0].Pattern], byProgram, victims))
	}
	cause.EndsWithWaits = len(blockers) >= sustained && shareOf(sample, c.endsItsBlocker) >= nearlyAll
	hasWriter := func(h *Harm) bool { return h.Known != nil && h.Known.Writer != "" }
	if shareOf(harms, hasWriter) >= most {
		cause.Writer = lastOf(where(harms, hasWriter)).Known.Writer
	}
	if slots := median(blockers, slotsOf); slots > 1 && slots != unlimited {
		cause.Slots = slots
	}
	if cause.Kind == "" && record.WaitLimit > 0 && float64(record.WaitLimit) < cause.Is {
		cause = Cause{
			Kind: ShortLimit, Culprit: c.culpritOf(callsOf(harms)), WaitLimit: record.WaitLimit, Was: cause.Is,
		}
	}
	return cause
}

func (c *Cause) isOfBlocker() bool { return c.Kind == Blocker || c.Kind == LongHold }

// explainBlockers says what was unusual about the holds that caused some waiting. Waiting grows with the hold time
// and the number of requests, so it names the factor that grew.
func (c *comparison) explainBlockers(blockers blame, harms []*Harm) Cause {
	cause := Cause{Culprit: c.culpritOf(callsOf(blockers))}
	pattern := mainValue(blockers, byPattern, 0)
	c.compare(&cause, pattern, HoldTime, meanLength)

	if hadSlowTwins := cause.Was > 0 && cause.Others >= grownFactor*cause.Was; hadSlowTwins {
		cause.Client = ""
		c.compare(&cause, pattern, HoldTime, meanLength)
	}

	worst := slices.MaxFunc(blockers, func(a, b *Hold) int { return cmp.Compare(a.Weight, b.Weight) })
	if shareOf(blockers, (*Hold).isLost) >= most {
		lost := lastOf(where(blockers, (*Hold).isLost))
		return Cause{Kind: lost.lossKind(), Culprit: cause.Culprit, Lease: lost.Lease, Renewals: lost.Renewals}
	}
	if worst.Weight >= most*weightOf(blockers) && worst.Length() >= second {
		cause.Kind, cause.Is, cause.Others, cause.Token = LongHold, float64(worst.Length()), 0, worst.Token
		cause.Client, cause.Key, cause.Source = worst.Client, worst.Key, worst.Source
		return cause
	}
	if changed, isFound := c.changedSetting(cause.Culprit, blockers, SlotCount); isFound {
		return changed
	}

	isStranger := cause.Program != "" && cause.Program != mainValue(harms, byProgram, 0)
	isNewcomer := isStranger && shareHaving(c.baseline(pattern), byProgram, cause.Program) < 1-nearlyAll
	requests := c.compareRates(harms)
	hasSlowedDown := cause.growth() >= grownFactor
	switch {
	case hasSlowedDown && (cause.growth() >= requests.growth() || cause.Client != ""):
		cause.Kind, cause.Is = Shift, float64(median(blockers, lengthOf)) // the mean hides them among ordinary holds
	case isNewcomer:
		cause.Kind, cause.Others = Blocker, 0
	case requests.growth() >= grownFactor:
		return requests
	case isStranger:
		cause.Kind, cause.Others = Blocker, 0
	}
	return cause
}

// compareRates compares the requests for the harms' key, or else their pattern, with those of the baseline.
// Its figures are 0 if there are too few.
func (c *comparison) compareRates(harms []*Harm) Cause {
	cause := Cause{Kind: Shift, Measure: Rate, Culprit: c.culpritOf(callsOf(harms))}
	requests := c.requests(harms[0].Pattern)
	earlier := Span{c.From, c.From - 1}
	for _, seen := range c.FirstSeen {
		earlier.From = min(earlier.From, seen)
	}
	if cause.Key != "" {
		requests = having(requests, byKey, cause.Key)
	}
	during := endedIn(requests, c.Span)
	usual := where(endedIn(requests, earlier), func(r *Call) bool { return !r.overlapsAny(c.troubled) })
	usualTime := earlier.Length()
	for _, s := range united(c.troubled, 0) {
		usualTime -= max(0, s.Shared(earlier).Length())
	}
	if weightOf(during) < leastRequests || usualTime < minute {
		return cause
	}
	cause.Culprit = c.culpritOf(during)
	cause.Is, cause.Was = perMinute(weightOf(during), c.Length()), perMinute(max(1, weightOf(usual)), usualTime)
	return cause
}

// requests returns the calls of a pattern that got a lock or gave up, the earliest end first.
func (j *judgment) requests(pattern string) []*Call {
	gaveUp := func(h *Harm) bool { return h.Symptom == Timeout || h.Symptom == FailedTry || h.Symptom == Cancelled }
	ended := where(j.holds[pattern], func(h *Hold) bool { return !h.IsOpen })
	calls := append(callsOf(ended), callsOf(where(j.harms[pattern], gaveUp))...)
	slices.SortStableFunc(calls, byEnd)
	return calls
}

func perMinute(n float64, length int64) float64 {
	return math.Round(100*n*minute/float64(max(length, second))) / 100
}

// cooldownBehind reports whether most of some requests ended while their key cooled down.
func (c *comparison) cooldownBehind(harms []*Harm) (cause Cause, isFound bool) {
	var cooling []*Hold
	for _, w := range harms {
		isCooling := func(h *Hold) bool {
			return h.Cooldown > 0 && Span{h.To, h.To + h.Cooldown}.has(w.To-w.Length()/2)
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

// endsItsBlocker reports whether a hold ended just after its waiter had given up, as if it had waited for that waiter.
func (j *judgment) endsItsBlocker(w *Harm) bool {
	return w.Symptom == Timeout && w.Length() >= second && slices.ContainsFunc(j.blocked[w.Key], func(h *Hold) bool {
		return h.From <= w.From && !h.IsOpen && Span{w.To, w.To + endsWithin}.has(h.To)
	})
}
