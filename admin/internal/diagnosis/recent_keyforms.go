package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// A new process has dropped a pattern if it should have used it expectedHolds times, and ran for pauseFactor times its longest pause.
	expectedHolds = 10
	pauseFactor   = 3
	// maxNewProcesses is how many processes of a program are examined, and comparedHolds with how many earlier holds each is compared.
	maxNewProcesses = 20
	comparedHolds   = 1000
)

const titleKeyChanged = "Key changed"

// keyChange is a pattern that new processes no longer use. added is the one that they use instead, or "".
type keyChange struct{ dropped, added string }

// keyFormFacts reports the keys that a program's new processes don't use. If keys have names in them, such as those of tenants,
// each pattern can be too rare to be missed. So it also compares the patterns with those names replaced.
func (v *review) keyFormFacts(all []*hold) []recent.Fact {
	if facts := v.droppedKeyFacts(all); facts != nil {
		return facts
	}
	common := map[string]string{}
	for _, alike := range groupBy(namesIn(all, patternOfHold), outlineOf) {
		if len(alike) >= manyPatterns {
			common[outlineOf(alike[0])] = grouping.Common(alike)
		}
	}
	if len(common) == 0 {
		return nil
	}
	var joined []*hold
	for pattern, list := range groupBy(all, patternOfHold) {
		pattern = cmp.Or(common[outlineOf(pattern)], pattern)
		for _, h := range list {
			joined = append(joined, &hold{h.Hold, use{h.program, pattern}})
		}
	}
	slices.SortFunc(joined, func(x, y *hold) int { return cmp.Or(cmp.Compare(x.To, y.To), cmp.Compare(x.Token, y.Token)) })
	// The joined patterns hide that hosts can serve different tenants, so a pattern counts only if another one has replaced it.
	return filtered(v.droppedKeyFacts(joined), func(f recent.Fact) bool { return f.Title == titleKeyChanged })
}

// outlineOf returns a pattern's first segment and the separators of the others, such as "room::" for "room:york:*".
func outlineOf(pattern string) string {
	const separators = ":/|#="
	end := strings.IndexAny(pattern, separators)
	if end < 0 {
		return pattern
	}
	others := filtered([]rune(pattern[end:]), func(r rune) bool { return strings.ContainsRune(separators, r) })
	return pattern[:end] + string(others)
}

// droppedKeyFacts reports the patterns that a program used steadily, but that its new processes don't use.
func (v *review) droppedKeyFacts(all []*hold) (facts []recent.Fact) {
	byPattern := groupBy(all, patternOfHold)
	if len(byPattern) == 1 {
		return nil
	}
	processes := filtered(inOrder(groupBy(all, processOfHold)), func(own []*hold) bool { return len(own) >= expectedHolds })
	changes, replacements, isAdded := map[keyChange][]*hold{}, map[string]string{}, map[string]bool{}
	for _, own := range processes[max(0, len(processes)-maxNewProcesses):] {
		before := endedIn(all, 0, own[0].To-1)
		c := keyChangeOf(own, predecessors(own, before[max(0, len(before)-comparedHolds):]))
		isRollback := isAdded[c.dropped]
		if c.dropped == "" || isRollback || v.stillHolds(own[0].Client, byPattern[c.dropped]) {
			continue
		}
		c.added = cmp.Or(c.added, replacements[c.dropped]) // it is new only for the first process
		replacements[c.dropped], isAdded[c.added] = c.added, true
		changes[c] = append(changes[c], own...)
	}
	for c, list := range changes {
		slices.SortFunc(list, func(x, y *hold) int { return cmp.Compare(x.To, y.To) })
		if c.added != "" {
			list = byPattern[c.added]
		}
		facts = append(facts, c.fact(list, byPattern[c.dropped]))
	}
	return facts
}

// stillHolds reports whether a process now holds the key of one of some holds. The journal has only the holds that have ended.
func (v *review) stillHolds(process string, list []*hold) bool {
	return slices.ContainsFunc(v.openHoldsOfFirst(namesIn(list, keyOfHold)), func(h *hold) bool { return h.Client == process })
}

// predecessors returns the earlier holds to compare a process with, because a program's hosts can each have their own keys. It prefers
// those of the same client, and then those of the clients that share a pattern with it.
func predecessors(own, before []*hold) []*hold {
	if same := groupBy(before, clientOfHold)[clientOfHold(own[0])]; same != nil {
		return same
	}
	used := groupBy(own, patternOfHold)
	peers := groupBy(filtered(before, func(h *hold) bool { return used[h.pattern] != nil }), clientOfHold)
	if len(peers) == 0 {
		return before
	}
	return filtered(before, func(h *hold) bool { return peers[clientOfHold(h)] != nil })
}

// keyChangeOf compares the holds of a process with earlier ones.
func keyChangeOf(own, before []*hold) (c keyChange) {
	used, usedBefore := groupBy(own, patternOfHold), groupBy(before, patternOfHold)
	lifetime := lastOf(own).To - own[0].From
	for _, pattern := range namesIn(before, patternOfHold) {
		earlier := usedBefore[pattern]
		isExpected := len(earlier) >= expectedHolds && len(own)*len(earlier) >= expectedHolds*len(before)
		wasSteady := pauseFactor*longestPause(earlier, before[0].From, lastOf(before).To) <= min(lifetime, own[0].From-before[0].From)
		if used[pattern] == nil && isExpected && wasSteady {
			c.dropped = cmp.Or(c.dropped, pattern)
		}
	}
	for _, pattern := range namesIn(own, patternOfHold) {
		if usedBefore[pattern] == nil {
			c.added = cmp.Or(c.added, pattern)
		}
	}
	return c
}

// longestPause returns the longest time in a range without any of some holds.
func longestPause(list []*hold, from, to int64) (longest int64) {
	for _, h := range list {
		longest, from = max(longest, h.From-from), h.To
	}
	return max(longest, to-from)
}

func (c keyChange) fact(changed, old []*hold) recent.Fact {
	f := holdsFact(kindUsage, titleKeyChanged, changed)
	f.Neutral, f.Unit = true, ""
	f.Place += " " + c.dropped
	f.Keys = union([]string{c.dropped}, []string{c.added})
	f.Links = nil // only the program's page has both the old and the new keys
	f.LinkTo("Show the requests", "requests", "program", changed[0].program)
	if c.added == "" {
		f.Title, f.Where = "Not used by new clients", c.dropped
		f.Summary = fmt.Sprintf("New clients never acquired %s, although they still acquired %s.",
			c.dropped, recent.List(namesIn(changed, patternOfHold)))
		f.Detail = "The new clients were " + recent.List(namesIn(changed, clientOfHold)) + ".\nAt other times: " + whoAcquired(old)
		return f
	}
	f.Summary = fmt.Sprintf("New clients acquired %s instead of %s.", c.added, c.dropped)
	if len(alongside(old, changed)) > 0 {
		f.Summary += " Both were in use at once, and they don't exclude each other."
	}
	f.Links = append(f.Links, changed[0].time().Evidence(showExample, "key", "key", changed[0].Key))
	f.Detail = whoAcquired(changed) + " One key was " + changed[0].Key + "." + whatRemained(c.dropped, changed, old)
	return f
}
