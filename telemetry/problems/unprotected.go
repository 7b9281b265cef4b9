package problems

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

// This file finds the keys that a program's new clients have dropped or replaced.

const (
	// New clients have dropped a key if they should have used it expectedUses times, and ran for pauseFactor times
	// its longest pause. If they use a new key instead, one pause suffices, and so do sustained runs of a job.
	expectedUses = 8
	pauseFactor  = 3
	// maxNewPatterns is how many new patterns of a program are examined. With more, its keys have names in them.
	maxNewPatterns = 5
	// maxPatterns is how many patterns a program may have at all to be examined.
	maxPatterns = 50
	// alikeFactor is how much the hold times of two patterns can differ if one has replaced the other.
	alikeFactor = 5
)

// keyChanges returns the keys that a program's new clients no longer use.
func (j *judgment) keyChanges() (found []*Episode) {
	calls := map[string][]*Call{}
	for _, pattern := range slices.Sorted(maps.Keys(j.holds)) {
		for _, c := range j.usesOfPattern(pattern) {
			calls[c.Program] = append(calls[c.Program], c)
		}
	}
	for program, own := range calls {
		byPatterns := groupBy(own, byPattern)
		if len(byPatterns) < 2 || len(byPatterns) > maxPatterns {
			continue
		}
		changed, hasRenamed := j.replacedKeys(own, byPatterns)
		for _, r := range j.Rollouts {
			if r.Program == program && !hasRenamed {
				found = append(found, j.droppedKeys(own, byPatterns, r.At)...)
			}
		}
		found = append(found, changed...)
	}
	return found
}

// replacedKeys finds the patterns that are new to a program, and whose processes are new too, and never use an
// older pattern like it. That is a finding only if the older one was still in use. The pods of a CronJob are always
// new, so their keys say nothing about a new version.
func (j *judgment) replacedKeys(all []*Call, patterns map[string][]*Call) (found []*Episode, hasRenamed bool) {
	settled := max(spanOf(all).From, j.Now-Lookback) + minute
	isAdded := func(list []*Call) bool { return spanOf(list).From > settled && !rollouts.IsOfCronJob(list[0].Client) }
	added := where(slices.Collect(maps.Values(patterns)), isAdded)
	if len(added) > maxNewPatterns {
		return nil, false
	}
	ofProcess := groupBy(all, byProcess)
	for _, uses := range added {
		during, users := spanOf(uses), groupBy(uses, byClient)
		for process := range groupBy(uses, byProcess) {
			during.From = min(during.From, spanOf(ofProcess[process]).From)
		}
		theirs := where(all, func(c *Call) bool { return users[c.Client] != nil && c.From >= during.From })
		leastUses := float64(expectedUses)
		if slices.ContainsFunc(j.holds[uses[0].Pattern], func(h *Hold) bool { return h.IsRun }) {
			leastUses = sustained
		}
		for _, pattern := range slices.Sorted(maps.Keys(patterns)) {
			old := patterns[pattern]
			isReplaced := during.From > settled && j.isMissing(old, all, theirs, leastUses, 1)
			if !isReplaced || !j.areAlike(old[0], uses[0]) {
				continue
			}
			hasRenamed = true
			both := units.Span{From: during.From, To: min(during.To, spanOf(old).To)}
			if both.Length() < 0 {
				continue
			}
			e := j.usageEpisode(old, uses, both, KeyChanged)
			e.Cause.Key, e.Cause.OtherKey = placeOf(uses), placeOf(old)
			found = append(found, e)
			break
		}
	}
	return found, hasRenamed
}

// droppedKeys finds the patterns that nobody has used while the clients of a rollout went on with their other keys.
func (j *judgment) droppedKeys(all []*Call, patterns map[string][]*Call, rollout units.Millis) (found []*Episode) {
	for _, old := range patterns {
		if j.cameWithProblem(placeOf(old)) {
			continue
		}
		silent := units.Span{From: rollout, To: j.Now}
		for _, c := range old {
			if j.FirstSeen[c.Client] >= rollout {
				silent.To = min(silent.To, c.From)
			} else {
				silent.From = max(silent.From, c.To)
			}
		}
		isTheirs := func(c *Call) bool {
			return j.FirstSeen[c.Client] >= rollout && c.From > silent.From && c.To < silent.To
		}
		theirs := where(all, isTheirs)
		earlier := where(old, func(c *Call) bool { return c.To <= silent.From })
		if silent.From <= rollout+rolloutEffect && j.isMissing(earlier, all, theirs, expectedUses, pauseFactor) {
			e := j.usageEpisode(old, theirs, spanOf(theirs), KeyDropped)
			e.Cause.Key, e.Cause.Rollout = placeOf(old), rollout
			found = append(found, e)
		}
	}
	return found
}

// cameWithProblem reports whether a stored problem began with the first use of a key. Dropping that key is its fix.
func (j *judgment) cameWithProblem(place string) bool {
	return slices.ContainsFunc(j.Earlier, func(e *Episode) bool {
		wasNew := e.Cause.Kind == KeyChanged || e.Cause.Measure == Rate && e.Cause.Was < 1
		return wasNew && !e.IsHarmless() && e.Cause.Key == place
	})
}

// isMissing reports whether some clients' calls lack a pattern that most of their program's clients used before.
// The clients should have used it leastUses times, and must have run for some of its longest pauses.
func (j *judgment) isMissing(ofPattern, ofProgram, theirs []*Call, leastUses float64, pauses int64) bool {
	if len(theirs) == 0 || len(ofPattern) == 0 || len(having(theirs, byPattern, ofPattern[0].Pattern)) > 0 {
		return false
	}
	during := spanOf(theirs)
	isEarlier := func(c *Call) bool { return c.From < during.From }
	used, before := where(ofPattern, isEarlier), where(ofProgram, isEarlier)
	isNew := groupBy(theirs, byProcess)
	older := where(before, func(c *Call) bool { return isNew[c.Process] == nil })
	if 2*len(groupBy(used, byClient)) <= len(groupBy(older, byClient)) {
		return false
	}
	var longestPause units.Millis
	end := max(spanOf(before).From, j.Now-Lookback)
	for _, s := range append(clustersOf(used, 0), during) {
		longestPause, end = max(longestPause, s.From-end), s.To
	}
	expected := j.presence(theirs) * j.presence(used) / j.presence(before)
	return j.presence(used) >= sustained && expected >= leastUses && during.Length() >= max(units.Millis(pauses)*longestPause, minute)
}

// presence counts sampled calls. A long one counts once per Step, so that a leader's only hold is much evidence.
func (j *judgment) presence(calls []*Call) (n float64) {
	for _, c := range calls {
		n += float64(1 + max(0, c.Shared(units.Span{From: j.Now - Lookback, To: j.Now}).Length())/Step)
	}
	return n
}

// areAlike reports whether a good part of a program's holds of an old pattern take about as long as those of a new one.
// The others may be of different work.
func (j *judgment) areAlike(old, added *Call) bool {
	clamped := func(length units.Millis) units.Millis { return min(max(length, emptyHold), minute) }
	typical := clamped(median(j.holds[added.Pattern], lengthOf))
	isAlike := func(h *Hold) bool {
		length := clamped(h.Length())
		return max(length, typical) <= alikeFactor*min(length, typical)
	}
	return shareOf(having(j.holds[old.Pattern], byProgram, old.Program), isAlike) >= standingOut
}

func placeOf(calls []*Call) string { return cmp.Or(mainValue(calls, byKey, 1), calls[0].Pattern) }

// usageEpisode describes a time in which some new calls didn't exclude those of an old pattern.
func (j *judgment) usageEpisode(old, theirs []*Call, s units.Span, kind CauseKind) *Episode {
	c := comparison{j, s, nil}
	return &Episode{
		Symptom: Unprotected, Span: s, Noticed: s.From, Namespace: old[0].Namespace, Pattern: old[0].Pattern,
		Counts: []Count{{Span: s}},
		Keys:   namesIn(old, byKey), Clients: namesIn(theirs, byClient), Programs: namesIn(theirs, byProgram),
		Cause: Cause{Kind: kind, Culprit: c.culpritOf(theirs)},
	}
}
