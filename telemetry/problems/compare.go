package problems

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// A value explains harm if it has most of it. A client or a call site must have clearlyMost, and its share must
	// exceed that of its usual calls by standingOut, so that a busy pod isn't blamed for being busy.
	most        = 0.6
	clearlyMost = 0.75
	standingOut = 0.2
	// nearlyAll is the share of the harm from which a version or a behavior explains it.
	nearlyAll = 0.9
	// rolloutEffect is how long after a rollout harm can begin because of it.
	rolloutEffect = 5 * minute
	// grownFactor is how many times its usual value a figure must have to explain harm.
	grownFactor = 2
)

// comparison explains the harm of one span by comparing it with a baseline.
type comparison struct {
	*judgment
	units.Span
	troubled []units.Span // no part of the baseline
}

// during returns the holds of a pattern that reach into the span.
func (c *comparison) during(pattern string) []*Hold {
	return where(c.holds[pattern], func(h *Hold) bool { return h.Overlaps(c.Span) })
}

// baseline returns the holds of a pattern from before the span, without those of earlier problems.
func (c *comparison) baseline(pattern string) []*Hold {
	return where(c.holds[pattern], func(h *Hold) bool { return h.To < c.From && !h.OverlapsAny(c.troubled) })
}

// culpritOf returns the values that explain some calls, whose weights are their blame.
func (c *comparison) culpritOf(blamed []*Call) Culprit {
	found := Culprit{Key: mainValue(blamed, byKey, clearlyMost), Program: mainValue(blamed, byProgram, most)}
	if found.Program == "" {
		return found
	}
	blamed = having(blamed, byProgram, found.Program)
	pattern := mainValue(blamed, byPattern, 0)
	usual := having(c.baseline(pattern), byProgram, found.Program)
	meanwhile := having(c.during(pattern), byProgram, found.Program)
	explaining := func(d dimension) string {
		value := mainValue(blamed, d, clearlyMost)
		share := shareHaving(blamed, d, value)
		expected := shareHaving(meanwhile, d, value)
		if len(usual) > 0 {
			expected = min(expected, shareHaving(usual, d, value))
		}
		if share < 1 && share < expected+standingOut {
			return ""
		}
		return value
	}
	found.Client, found.Source = explaining(byClient), explaining(bySource)
	if found.Client == "" {
		found.Example = mainValue(blamed, byClient, 0)
	}
	found.Rollout = c.rolloutOf(found.Program, blamed)
	return found
}

// rolloutOf returns the time of the rollout that explains why some of a program's calls stand out, or 0.
func (c *comparison) rolloutOf(program string, marked []*Call) units.Millis {
	for _, r := range slices.Backward(c.Rollouts) {
		cameJustBefore := units.Span{From: c.From - rolloutEffect, To: c.From + Step}.Has(r.At)
		if r.Program == program && cameJustBefore && c.beganWith(r.At, having(marked, byProgram, program)) {
			return r.At
		}
	}
	return 0
}

// beganWith reports whether some calls of one program set the clients of a rollout apart from the old ones, right from
// their start. That they were made by new clients proves nothing, because soon after any rollout, all clients are new.
func (c *comparison) beganWith(rollout units.Millis, marked []*Call) bool {
	isNew := func(call *Call) bool { return c.FirstSeen[call.Client] >= rollout }
	isOld := func(call *Call) bool { return !isNew(call) }
	since := where(marked, func(call *Call) bool { return call.Overlaps(units.Span{From: rollout, To: c.To}) })
	if shareOf(since, isNew) < nearlyAll {
		return false
	}
	theirs := where(since, isNew)
	all := callsOf(having(c.holds[mainValue(theirs, byPattern, 0)], byProgram, theirs[0].Program))
	during, firstMark := spanOf(theirs), map[string]units.Millis{}
	for client, own := range groupBy(theirs, byClient) {
		firstMark[client] = spanOf(own).From
	}

	var meanwhile, unmarked float64 // the new clients' holds; the latter came before their client's first marked call
	for _, h := range where(all, isNew) {
		first, isMarked := firstMark[h.Client]
		cameLater := !isMarked && c.FirstSeen[h.Client] > c.From // it may have the fix
		switch {
		case cameLater, h.From > during.To:
			continue
		case !isMarked, h.To < first:
			unmarked += h.Weight
		}
		if h.To >= during.From {
			meanwhile += h.Weight
		}
	}
	share := weightOf(theirs) / max(meanwhile, weightOf(theirs))
	oldShare := weightOf(where(marked, isOld)) / max(1, weightOf(where(all, isOld)))
	isTypical := weightOf(theirs) >= leastRequests || weightOf(theirs) >= most*(unmarked+meanwhile)
	// This is the log-likelihood of so many unmarked calls. By chance, each client adds about 1 to it.
	surprise := -unmarked * math.Log(1-min(share, nearlyAll))
	beganAtOnce := surprise <= certainty+grownFactor*float64(len(firstMark))
	return isTypical && beganAtOnce && share >= riseFactor*oldShare
}

// waitedForCommits reports whether a hold was longer than usual mainly because of the server. A hold includes the
// commit of its grant, and its release may have to wait for another one.
func (j *judgment) waitedForCommits(h *Hold, usual units.Millis) bool {
	excess := h.Length() - usual
	explains := func(c Commit) bool { return 2*float64(c.Longest) >= clearlyMost*float64(excess) && c.Overlaps(h.Span) }
	return excess >= holdMargin && slices.ContainsFunc(j.delays, explains)
}

// delaysOf returns by how much each commit time exceeded the median of the earlier ones. A disk that is always slow
// is already a part of the usual hold.
func delaysOf(commits []Commit) (delays []Commit) {
	var earlier []units.Millis // sorted
	byStart := func(a, b Commit) int { return cmp.Compare(a.From, b.From) }
	for _, c := range slices.SortedFunc(slices.Values(commits), byStart) {
		var usual units.Millis
		if len(earlier) > 0 {
			usual = earlier[(len(earlier)-1)/2]
		}
		delays = append(delays, Commit{c.Span, c.Longest - usual})
		at, _ := slices.BinarySearch(earlier, c.Longest)
		earlier = slices.Insert(earlier, at, c.Longest)
	}
	return delays
}

// holdsOf divides a pattern's holds during the span into the culprit's and those of its program's other clients.
// It also returns the program's baseline.
func (c *comparison) holdsOf(who *Culprit, pattern string) (own, others, usual []*Hold) {
	isOfProgram := func(h *Hold) bool { return who.Program == "" || h.Program == who.Program }
	for _, h := range where(c.during(pattern), isOfProgram) {
		isOtherClient := who.Client != "" && h.Client != who.Client
		isOldVersion := who.Rollout != 0 && c.FirstSeen[h.Client] < who.Rollout
		if isOtherClient || isOldVersion {
			others = append(others, h)
		} else {
			own = append(own, h)
		}
	}
	return own, others, where(c.baseline(pattern), isOfProgram)
}

// compare sets a cause's figures to a measure of its culprit's holds, of its twins' and of the baseline's.
func (c *comparison) compare(cause *Cause, pattern string, m Measure, valueOf func([]*Hold) float64) {
	own, others, usual := c.holdsOf(&cause.Culprit, pattern)
	cause.Measure, cause.Is, cause.Others, cause.Was = m, valueOf(own), valueOf(others), valueOf(usual)
}

// growth returns how many times its usual value the cause's figure is, or 0 if nothing is usual.
func (c *Cause) growth() float64 {
	usual := cmp.Or(c.Was, c.Others)
	if usual == 0 {
		return 0
	}
	return c.Is / usual
}

// mainRecord returns what the server has recorded about the last harm of the most frequent kind, and that kind's share.
func mainRecord(harms []*Harm) (record Cause, share float64) {
	weights, total := map[CauseKind]float64{}, weightOf(harms)
	for _, h := range harms {
		if h.Known == nil {
			continue
		}
		weights[h.Known.Kind] += h.Weight
		if part := weights[h.Known.Kind] / total; part >= share {
			record, share = *h.Known, part
		}
	}
	return record, share
}

// recordedCause completes what the server has recorded with the values that the harmed calls have in common.
func (c *comparison) recordedCause(harms []*Harm) Cause {
	cause, _ := mainRecord(harms)
	cause.Culprit = c.culpritOf(callsOf(harms))
	return cause
}
