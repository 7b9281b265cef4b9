package problems

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// This file finds the evidence that a lock didn't protect its work, although no request failed.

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
	// regularSpread is by what share the intervals of a periodic task can differ.
	regularSpread = 0.25
	// handOver is how soon after a release the next waiter has the lock, in ms.
	handOver = 250
)

// keyChanges returns the keys that a program's new clients no longer use.
func (j *judgment) keyChanges() (found []*Episode) {
	calls := map[string][]*Call{}
	for _, pattern := range slices.Sorted(maps.Keys(j.holds)) {
		tries := where(j.harms[pattern], func(h *Harm) bool { return h.Symptom.IsWaiting() })
		for _, c := range append(callsOf(j.holds[pattern]), callsOf(tries)...) {
			calls[c.Program] = append(calls[c.Program], c)
		}
	}
	for program, own := range calls {
		byPatterns := groupBy(own, byPattern)
		if len(byPatterns) < 2 || len(byPatterns) > maxPatterns {
			continue
		}
		changed := j.replacedKeys(own, byPatterns)
		for _, r := range j.Rollouts {
			if r.Program == program && len(changed) == 0 {
				found = append(found, j.droppedKeys(own, byPatterns, r.At)...)
			}
		}
		found = append(found, changed...)
	}
	return found
}

// replacedKeys finds the patterns that are new to a program, and whose processes are new too, and never use an
// older pattern like it.
func (j *judgment) replacedKeys(all []*Call, patterns map[string][]*Call) (found []*Episode) {
	settled := max(spanOf(all).From, j.Now-Lookback) + minute
	isAdded := func(list []*Call) bool { return spanOf(list).From > settled }
	added := where(slices.Collect(maps.Values(patterns)), isAdded)
	if len(added) > maxNewPatterns {
		return nil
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
			if !isReplaced || !j.areAlike(pattern, uses[0].Pattern) {
				continue
			}
			both := Span{during.From, max(during.From, min(during.To, spanOf(old).To))}
			e := j.usageEpisode(old, uses, both, KeyChanged)
			e.Cause.Key, e.Cause.OtherKey = placeOf(uses), placeOf(old)
			found = append(found, e)
			break
		}
	}
	return found
}

// droppedKeys finds the patterns that nobody has used while the clients of a rollout went on with their other keys.
func (j *judgment) droppedKeys(all []*Call, patterns map[string][]*Call, rollout int64) (found []*Episode) {
	for _, old := range patterns {
		silent := Span{rollout, j.Now}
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
	var longestPause int64
	end := max(spanOf(before).From, j.Now-Lookback)
	for _, s := range append(clustersOf(used, 0), during) {
		longestPause, end = max(longestPause, s.From-end), s.To
	}
	expected := j.presence(theirs) * j.presence(used) / j.presence(before)
	return j.presence(used) >= sustained && expected >= leastUses && during.Length() >= max(pauses*longestPause, minute)
}

// presence counts sampled calls. A long one counts once per Step, so that a leader's only hold is much evidence.
func (j *judgment) presence(calls []*Call) (n float64) {
	for _, c := range calls {
		n += float64(1 + max(0, c.Shared(Span{j.Now - Lookback, j.Now}).Length())/Step)
	}
	return n
}

// areAlike reports whether the holds of two patterns take about as long.
func (j *judgment) areAlike(a, b string) bool {
	typical := func(pattern string) int64 { return min(max(median(j.holds[pattern], lengthOf), emptyHold), minute) }
	return max(typical(a), typical(b)) <= alikeFactor*min(typical(a), typical(b))
}

func placeOf(calls []*Call) string { return cmp.Or(mainValue(calls, byKey, 1), calls[0].Pattern) }

// usageEpisode describes a time in which some new calls didn't exclude those of an old pattern.
func (j *judgment) usageEpisode(old, theirs []*Call, s Span, kind CauseKind) *Episode {
	c := comparison{j, s, nil}
	e := &Episode{
		Symptom: Unprotected, Span: s, Noticed: s.From, Namespace: old[0].Namespace, Pattern: old[0].Pattern,
		Counts: []Count{{Span: s}},
		Keys:   namesIn(old, byKey), Clients: namesIn(theirs, byClient), Programs: namesIn(theirs, byProgram),
		Cause: Cause{Kind: kind, Culprit: c.culpritOf(theirs)},
	}
	if j.Now-s.To <= lasting {
		e.CurrentUntil = j.Now + Period + Step
	}
	return e
}

var withoutSeparators = strings.NewReplacer(":", "", "/", "", "-", "", "_", "", ".", "")

func spokenForm(key string) string { return withoutSeparators.Replace(strings.ToLower(key)) }

// misspelledHolds returns the holds that overlapped one of a key that differs only in its case or separators.
func (j *judgment) misspelledHolds() (harms []*Harm) {
	alike := map[string][]string{}
	for pattern := range j.holds {
		alike[spokenForm(pattern)] = append(alike[spokenForm(pattern)], pattern)
	}
	for _, patterns := range alike {
		if len(patterns) < 2 {
			continue
		}
		slices.SortFunc(patterns, func(a, b string) int { // the older one is taken to be right
			return cmp.Or(cmp.Compare(j.holds[a][0].From, j.holds[b][0].From), cmp.Compare(a, b))
		})
		right := groupBy(j.holds[patterns[0]], func(c *Call) string { return spokenForm(c.Key) })
		for _, h := range j.holds[patterns[1]] {
			twins := right[spokenForm(h.Key)]
			at := slices.IndexFunc(twins, func(t *Hold) bool { return t.Process != h.Process && t.Overlaps(h.Span) })
			if at >= 0 {
				known := &Cause{Kind: Spelling, OtherKey: twins[at].Key, OtherClient: twins[at].Client, Reason: h.Key}
				harms = append(harms, &Harm{Call: h.Call, Symptom: Unprotected, Known: known})
			}
		}
	}
	return harms
}

// repeatedHolds returns the extra holds of a key that one of several hosts gets once per interval. A client that had
// queued for the lock may have work of its own, unless it runs a job.
func repeatedHolds(holds []*Hold) (harms []*Harm) {
	isOtherKey := func(h *Hold) bool { return h.Key != holds[0].Key }
	if len(holds) <= leastBaseline || slices.ContainsFunc(holds, isOtherKey) {
		return nil
	}
	interval := holds[1].From - holds[0].From
	for i := 2; i < len(holds); i++ {
		h, previous := holds[i], holds[i-1]
		pause := h.From - previous.From
		isTwin := h.Program == previous.Program && h.Client != previous.Client
		free := h.From - previous.To
		doesSameWork := free > handOver || h.IsRun && free >= 0
		isRepeat := isTwin && doesSameWork && pause < interval/3
		isRegular := float64(max(pause-interval, interval-pause)) <= regularSpread*float64(interval)
		switch {
		case i < leastBaseline && (!isRegular || interval < Step):
			return nil
		case isRepeat && previous.isPlain():
			known := &Cause{Kind: LateStart, OtherClient: previous.Client, Is: float64(pause), Was: float64(interval)}
			harms = append(harms, &Harm{Call: h.Call, Symptom: Repeated, Known: known})
		}
	}
	return harms
}
