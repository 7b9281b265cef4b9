package problems

import (
	"maps"
	"math"
	"slices"
)

const (
	// LongWait is the wait that is a problem by itself, however rare it is.
	LongWait = 10 * second
	// sustained is how many timeouts or rejections in one episode are a problem.
	sustained = 3
	// maxEpisodes limits the result of one judgment.
	maxEpisodes = 200
	// maxOverdue limits how long an episode counts as current after its last harm.
	maxOverdue = 100 * second
)

// judgment has the Input with its indexes. Each list has the earliest end first.
type judgment struct {
	*Input
	holds   map[string][]*Hold // by pattern
	harms   map[string][]*Harm // by pattern
	waits   map[string][]*Harm // by process
	blocked map[string][]*Hold // the holds of each key for which somebody has waited
}

// Judge returns the episodes that reach into the revisable time, the gravest first. They have no IDs yet.
// If there are too many, omitted is the time of the harmful ones that are left out.
func Judge(in *Input) (found []*Episode, omitted []Span) {
	j := newJudgment(in)
	for _, pattern := range slices.Sorted(maps.Keys(j.harms)) {
		found = append(found, j.harmEpisodes(pattern)...)
	}
	for _, holds := range j.holds {
		found = append(found, j.changes(holds)...)
	}
	found = append(found, j.keyChanges()...)

	found = where(found, func(e *Episode) bool { return e.To >= in.Now-Revisable })
	slices.SortFunc(found, byGravity)
	kept := min(len(found), maxEpisodes)
	for _, e := range found[kept:] {
		if !e.IsHarmless() {
			omitted = append(omitted, e.Span)
		}
	}
	return found[:kept], omitted
}

func newJudgment(in *Input) *judgment {
	holds := slices.SortedStableFunc(slices.Values(in.Holds), byEnd)
	j := &judgment{Input: in, holds: groupBy(holds, byPattern), blocked: map[string][]*Hold{}}

	harms := slices.Concat(in.Harms, j.misspelledHolds())
	for _, list := range j.holds {
		harms = slices.Concat(harms, failedHolds(list), repeatedHolds(list))
	}
	harms = endedIn(harms, Span{in.Now - Lookback, in.Now})
	slices.SortStableFunc(harms, byEnd)
	j.harms = groupBy(harms, byPattern)

	waits := where(harms, func(h *Harm) bool { return h.Symptom.IsWaiting() })
	j.waits = groupBy(waits, func(c *Call) string { return c.Process })
	for _, w := range waits {
		j.blocked[w.Key] = nil
	}
	for _, h := range holds {
		if list, isAwaited := j.blocked[h.Key]; isAwaited {
			j.blocked[h.Key] = append(list, h)
		}
	}
	return j
}

// harmEpisodes finds and explains the episodes of one pattern.
func (j *judgment) harmEpisodes(pattern string) (found []*Episode) {
	var harmsOf [][]*Harm
	var troubled []Span
	for _, symptom := range gravestFirst {
		harms := where(j.harms[pattern], func(h *Harm) bool { return h.Symptom == symptom })
		for _, s := range j.timesThatCount(symptom, harms) {
			troubled = append(troubled, s)
			if s.To >= j.Now-Revisable {
				harmsOf = append(harmsOf, endedIn(harms, s))
			}
		}
	}
	for _, harms := range harmsOf {
		e := j.episodeOf(harms[0].Symptom, callsOf(harms))
		e.Cause = j.explain(&comparison{j, e.Span, troubled}, harms)
		if e.Symptom == Errors {
			e.Counts = withTotals(e.Counts, endedIn(j.holds[pattern], Span{harms[0].To, e.To}))
		}
		found = append(found, e)
	}
	return found
}

// timesThatCount returns when the harms of one symptom and pattern were a problem.
func (j *judgment) timesThatCount(symptom Symptom, harms []*Harm) (times []Span) {
	harms = where(harms, func(h *Harm) bool { return !j.wasElected(h) })
	certain := where(harms, func(h *Harm) bool { return !h.MayBeRoutine })
	for _, s := range clustersOf(certain, symptom.pause()) {
		if isSubstantial(symptom, endedIn(certain, s)) {
			times = append(times, s)
		}
	}
	routine := where(harms, func(h *Harm) bool { return h.MayBeRoutine })
	for program, own := range groupBy(routine, byProgram) {
		holds := having(j.holds[own[0].Pattern], byProgram, program)
		found := j.unusualTimes(own, holds)
		if client := mainValue(own, byClient, 0); found == nil { // one of many clients hardly moves its program's share
			found = j.unusualTimes(having(own, byClient, client), having(holds, byClient, client))
		}
		times = append(times, found...)
	}
	return united(times, symptom.pause())
}

// wasElected reports whether a wait was that of a candidate in an election: it waited behind its own program, and then
// kept the lock for a long time itself. The server knows a standby only if it has waited behind a settled leader.
func (j *judgment) wasElected(w *Harm) bool {
	isLeader := func(h *Hold) bool { return h.Token == w.Token && h.Length() >= max(minute, w.Length()) && !h.IsRun }
	isStranger := func(h *Hold) bool { return h.Program != w.Program }
	holds := j.blocked[w.Key]
	isLong := w.Symptom == Wait && !w.MayBeRoutine
	return isLong && slices.ContainsFunc(holds, isLeader) && !slices.ContainsFunc(holds, isStranger)
}

// isSubstantial excuses only a timeout or two after a short wait.
func isSubstantial(symptom Symptom, harms []*Harm) bool {
	hasLongWait := slices.ContainsFunc(harms, func(h *Harm) bool { return h.Length() >= LongWait })
	return symptom != Timeout || hasLongWait || weightOf(harms) >= sustained
}

// unusualTimes returns when harms that may be routine were unusually frequent among some clients' calls.
func (j *judgment) unusualTimes(harms []*Harm, holds []*Hold) []Span {
	if weightOf(harms) < sustained {
		return nil
	}
	all := callsOf(where(holds, func(h *Hold) bool { return !h.IsOpen }))
	gotNoLock := harms[0].Symptom != Wait && harms[0].Symptom != Errors
	if gotNoLock {
		all = append(all, callsOf(harms)...)
	}
	times := j.rises(callsOf(harms), all, leastRise)
	if harms[0].Symptom == Errors {
		times = where(times, func(s Span) bool { return weightOf(endedIn(harms, s)) > leastFailures/2 })
		times = append(times, mostlyFailing(harms, holds)...)
	}
	return times
}

// episodeOf counts some calls of one pattern, which have the earliest end first.
func (j *judgment) episodeOf(symptom Symptom, calls []*Call) *Episode {
	e := &Episode{
		Symptom: symptom, Span: spanOf(calls), Namespace: calls[0].Namespace, Pattern: calls[0].Pattern,
		Keys: namesIn(calls, byKey), Clients: namesIn(calls, byClient), Programs: namesIn(calls, byProgram),
		Noticed: calls[0].To, CurrentUntil: j.overdueAt(calls),
	}
	e.AtLeast = e.overlapsAny(j.Incomplete)
	var sum float64
	for i, c := range calls {
		e.Longest = max(e.Longest, c.Length())
		e.AtLeast = e.AtLeast || c.IsOpen
		if i == 0 || c.To/minute != calls[i-1].To/minute {
			e.Counts, sum = append(e.Counts, Count{Span: c.Span}), 0
		}
		if !c.IsOpen { // it will count for the minute in which it ends
			sum += c.Weight
		}
		count := &e.Counts[len(e.Counts)-1]
		count.Span, count.N = count.covering(c.Span), int64(math.Round(sum))
	}
	return e
}

// overdueAt returns until when an episode may still be going on. One brief burst promises no further harm.
func (j *judgment) overdueAt(calls []*Call) int64 {
	last := lastOf(calls)
	switch {
	case slices.ContainsFunc(calls, func(c *Call) bool { return c.IsOpen }):
		return j.Now + Period + Step
	case last.To-calls[0].To < Step:
		return 0
	}
	var longestPause int64
	for i := 1; i < len(calls); i++ {
		longestPause = max(longestPause, calls[i].To-calls[i-1].To)
	}
	return last.To + min(2*longestPause+2*Step, maxOverdue)
}

// explain returns the cause of an episode's harms.
func (j *judgment) explain(c *comparison, harms []*Harm) Cause {
	symptom := harms[0].Symptom
	switch {
	case symptom.IsWaiting():
		return c.explainWaits(harms)
	case symptom == Lost, symptom == Overlap:
		return c.explainLosses(harms)
	case symptom == Errors:
		return c.explainErrors(harms)
	case symptom == Rejected:
		return c.explainRejections(harms)
	}
	return c.recordedCause(harms)
}
