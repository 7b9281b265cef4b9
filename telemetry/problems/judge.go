package problems

import (
	"maps"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// LongWait is the wait that is a problem by itself, however rare it is.
	LongWait = 10 * second
	// sustained is how many timeouts or rejections in one episode are a problem.
	sustained = 3
	// maxEpisodes limits the result of one judgment.
	maxEpisodes = 200
	// lingering is how long an episode is current after its last harm.
	lingering = 2 * minute
)

// judgment has the Input with its indexes. Each list has the earliest end first.
type judgment struct {
	*Input
	holds   map[string][]*Hold // by pattern
	harms   map[string][]*Harm // by pattern
	waits   map[string][]*Harm // by process
	blocked map[string][]*Hold // the holds of each key for which somebody has waited
	named   map[uint64]*Hold   // by token, those that the server has named as a wait's cause
	delays  []Commit           // each has only its excess over the usual commit
}

// Judge returns the episodes that reach into the revisable time, the gravest first. New ones have no IDs yet, and
// the stored safety findings that it refutes have Withdrawn set.
// If there are too many, omitted is the time of the harmful ones that are left out.
func Judge(in *Input) (found []*Episode, omitted []units.Span) {
	j := newJudgment(in)
	for _, pattern := range slices.Sorted(maps.Keys(j.harms)) {
		found = append(found, j.harmEpisodes(pattern)...)
	}
	for _, holds := range j.holds {
		found = append(found, j.changes(holds)...)
	}
	found = j.withRefuted(found)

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

// withRefuted adds the stored safety findings that the records have disproved, and marks them as withdrawn.
func (j *judgment) withRefuted(found []*Episode) []*Episode {
	isRefuted := func(e *Episode) bool {
		return j.Cleared[Suspicion{e.Symptom, e.Cause.Token}] && e.size() == 1 && e.Noticed >= j.Now-Lookback
	}
	for _, stored := range where(j.Earlier, isRefuted) {
		if !slices.ContainsFunc(found, stored.isRevisedAs) {
			found = append(found, new(*stored))
		}
	}
	for _, e := range found {
		e.Withdrawn = isRefuted(e)
	}
	return found
}

func newJudgment(in *Input) *judgment {
	holds := slices.Clone(in.Holds)
	slices.SortFunc(holds, func(a, b *Hold) int { return a.compareEnds(&b.Call) }) // byEnd is slower
	j := &judgment{Input: in, holds: groupBy(holds, byPattern), delays: delaysOf(in.Commits)}

	harms := slices.Clone(in.Harms)
	for _, list := range j.holds {
		harms = append(harms, erroredHolds(list)...)
		harms = append(harms, j.lostHolds(list)...)
	}
	harms = endedIn(harms, units.Span{From: in.Now - Lookback, To: in.Now})
	slices.SortStableFunc(harms, byEnd)
	j.harms = groupBy(harms, byPattern)

	waits := where(harms, func(h *Harm) bool { return h.Symptom.IsWaiting() })
	j.waits = groupBy(waits, byProcess)
	j.indexBlockers(holds, waits)
	return j
}

// harmEpisodes finds and explains the episodes of one pattern.
func (j *judgment) harmEpisodes(pattern string) (found []*Episode) {
	type finding struct {
		units.Span
		harms []*Harm
	}
	var findings []finding
	var troubled []units.Span
	for _, symptom := range gravestFirst {
		harms := where(j.harms[pattern], func(h *Harm) bool { return h.Symptom == symptom })
		harms, ofFaults := j.splitOffFaults(symptom, harms)
		for _, e := range ofFaults {
			found, troubled = append(found, e), append(troubled, e.Span)
		}
		for _, harms := range dividedByPause(harms) {
			for _, s := range j.timesThatCount(symptom, harms) {
				if symptom == Errors { // their share needs the total, which the samples have only for whole steps
					s = units.Span{From: s.From / Step * Step, To: (s.To/Step+1)*Step - 1}
				}
				troubled = append(troubled, s)
				if s.To >= j.Now-Revisable {
					findings = append(findings, finding{s, endedIn(harms, s)})
				}
			}
		}
	}
	for _, f := range findings {
		e := j.episodeOf(f.harms[0].Symptom, callsOf(f.harms))
		e.Cause = j.explain(&comparison{j, e.Span, troubled}, f.harms)
		e.AtLeast = e.AtLeast || j.hasNarrowerHarm(e)
		switch e.Symptom {
		case Timeout, FailedTry:
			j.addRequestTotals(e)
		case Errors:
			e.Counts = withTotals(e.Counts, endedIn(j.holds[pattern], f.Span))
			e.Span = e.Counts[0].Covering(lastOf(e.Counts).Span)
		}
		found = append(found, e)
	}
	for _, e := range found {
		if e.IsOfFault() && e.Cause.Kind == Outage { // it is over, because the server judges again
			e.CurrentUntil = 0
		}
	}
	markShared(found)
	return found
}

// dividedByPause keeps the runs that each pause has skipped apart, because it explains no others.
func dividedByPause(harms []*Harm) (groups [][]*Harm) {
	byPause := map[CauseKind][]*Harm{}
	for _, h := range harms {
		pause := h.Known.pauseBehind(h.Symptom)
		byPause[pause] = append(byPause[pause], h)
	}
	for _, pause := range slices.Sorted(maps.Keys(byPause)) {
		groups = append(groups, byPause[pause])
	}
	return groups
}

// hasNarrowerHarm reports whether an episode's pattern also matches harmed keys that have another one, as "order:*"
// matches "order:*:item:*". A reader takes it to cover them.
func (j *judgment) hasNarrowerHarm(e *Episode) bool {
	isAlike := func(h *Harm) bool { return h.Symptom == e.Symptom && e.Has(h.To) }
	for pattern, harms := range j.harms {
		if pattern != e.Pattern && grouping.Match(e.place(), pattern) && slices.ContainsFunc(harms, isAlike) {
			return true
		}
	}
	return false
}

// timesThatCount returns when the harms of one symptom and pattern were a problem.
func (j *judgment) timesThatCount(symptom Symptom, harms []*Harm) (times []units.Span) {
	certain := where(harms, func(h *Harm) bool { return !h.MayBeRoutine })
	var knownUntil units.Millis // a problem that returns counts from its first harm
	for _, s := range clustersOf(certain, symptom.pause()) {
		if isSubstantial(symptom, endedIn(certain, s)) {
			knownUntil = s.To + Revisable
		}
		if s.From < knownUntil {
			times = append(times, s)
		}
	}
	routine := where(harms, func(h *Harm) bool { return h.MayBeRoutine })
	for program, own := range groupBy(routine, byProgram) {
		holds := having(j.holds[own[0].Pattern], byProgram, program)
		times = append(times, j.unusualTimes(own, holds)...)
		if client := mainValue(own, byClient, 0); client != "" { // one of many clients hardly moves its program's share
			times = append(times, j.unusualTimes(having(own, byClient, client), having(holds, byClient, client))...)
		}
		if symptom == Timeout { // only a request that finds its lock taken can time out
			times = append(times, j.unusualTimes(own, where(holds, (*Hold).hasWaited))...)
		}
	}
	for _, e := range j.Earlier {
		if len(routine) > 0 && e.Symptom == symptom && e.Pattern == routine[0].Pattern {
			times = append(times, j.continuation(e, callsOf(routine))...)
		}
	}
	return units.United(times, symptom.pause())
}

// continuation returns the time of an episode that has outlasted its baseline, if it has gone on. It does so as long as
// its harms stay at least half as frequent.
func (j *judgment) continuation(e *Episode, harms []*Call) []units.Span {
	const stretch = 2 * minute
	s := units.Span{From: e.Noticed, To: e.To}
	for e.Length() >= Revisable {
		next := units.Span{From: s.To + 1, To: min(s.To+stretch, j.Now)}
		more := endedIn(harms, next)
		if len(more) == 0 || 2*weightOf(more)/float64(next.Length()+1) < float64(e.size())/float64(e.Length()) {
			break
		}
		s.To = lastOf(more).To
	}
	if s.To == e.To {
		return nil
	}
	return []units.Span{s}
}

// isSubstantial excuses only a timeout or two after a short wait.
func isSubstantial(symptom Symptom, harms []*Harm) bool {
	hasLongWait := slices.ContainsFunc(harms, func(h *Harm) bool { return h.Length() >= LongWait })
	return symptom != Timeout || hasLongWait || weightOf(harms) >= sustained
}

// unusualTimes returns when harms that may be routine were unusually frequent among some clients' calls.
func (j *judgment) unusualTimes(harms []*Harm, holds []*Hold) []units.Span {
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
		times = where(times, func(s units.Span) bool { return weightOf(endedIn(harms, s)) > leastFailures/2 })
		times = append(times, mostlyFailing(harms, holds)...)
	}
	return times
}

// episodeOf counts some calls of one pattern, which have the earliest end first.
func (j *judgment) episodeOf(symptom Symptom, calls []*Call) *Episode {
	e := &Episode{
		Symptom: symptom, Span: spanOf(calls), Namespace: calls[0].Namespace, Pattern: calls[0].Pattern,
		Keys: namesIn(calls, byKey), Clients: namesIn(calls, byClient), Programs: namesIn(calls, byProgram),
		Noticed: calls[0].To,
	}
	e.AtLeast = e.OverlapsAny(j.Incomplete)
	var sum float64
	for i, c := range calls {
		e.Longest = max(e.Longest, c.Length())
		e.AtLeast = e.AtLeast || c.IsOpen
		if !j.hasRecovered(symptom, c) {
			e.CurrentUntil = c.To + lingering
		}
		if i == 0 || c.To/minute != calls[i-1].To/minute {
			e.Counts, sum = append(e.Counts, Count{Span: c.Span}), 0
		}
		if !c.IsOpen { // it will count for the minute in which it ends
			sum += c.Weight
		}
		count := &e.Counts[len(e.Counts)-1]
		count.Span, count.N = count.Covering(c.Span), int64(math.Round(sum))
	}
	return e
}

// hasRecovered reports whether a job has succeeded since one of its harms. An alert ends only after that success.
// The waits of its runs are its harms too, but those of other programs aren't.
func (j *judgment) hasRecovered(symptom Symptom, c *Call) bool {
	harmed := c.To
	if symptom == JobAlert {
		harmed = c.From
	}
	success := j.Succeeded[c.Key]
	if success == nil || units.MillisOf(success.End) < harmed || symptom.isSafety() || c.IsOpen {
		return false
	}
	program := grouping.Program(grouping.Client(lock.Holder{Name: success.Holder}))
	isOwnWait := symptom.IsWaiting() && c.Program == program && c.Token <= success.Token // not behind that success
	return symptom.IsOfJob() || symptom == Lost || isOwnWait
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
	case symptom == FailedRun:
		return c.explainRuns(harms)
	}
	return c.recordedCause(harms)
}
