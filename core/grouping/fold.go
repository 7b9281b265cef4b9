package grouping

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// restMark ends the pattern of the rare keys with one prefix. Unlike a learned pattern, it doesn't replace the busy ones that it matches.
const restMark = "**"

// IsRest reports whether a group has the keys that didn't get one of their own.
func (g Group) IsRest() bool { return g.Pattern == "" || strings.HasSuffix(g.Pattern, restMark) }

// Prefix returns the pattern for all rare keys with the same first segment or word, such as "import:**". It is empty if there is none.
func (g Group) Prefix() string {
	own := g.ownPart()
	for _, ends := range []class{segmentEnd, wordEnd} {
		for i := range len(own) {
			if ends.has(own[i]) && hasWord(own[:i]) {
				return g.Namespace + own[:i+1] + restMark
			}
		}
	}
	return ""
}

// Weights say how much each group matters.
type Weights map[Group]int64

// Folding has the new pattern of each group that was merged with others.
type Folding map[Group]string

// Apply returns the pattern of a group after the folding.
func (f Folding) Apply(g Group) string {
	if pattern, isMerged := f[g]; isMerged {
		return pattern
	}
	return g.Pattern
}

// merge gives some groups of one owner the longest prefix that they share.
func (f Folding) merge(groups []Group) {
	patterns := make([]string, len(groups))
	for i, g := range groups {
		patterns[i] = g.Pattern
	}
	merged := Group{groups[0].Owner, commonStart(patterns) + restMark}
	switch {
	case len(groups) == 1:
		return
	case !hasWord(merged.ownPart()):
		merged.Pattern = ""
	}
	for _, g := range groups {
		f[g] = merged.Pattern
	}
}

func byPrefix(groups []Group) map[Group][]Group {
	all := map[Group][]Group{}
	for _, g := range groups {
		prefix := Group{g.Owner, g.Prefix()}
		all[prefix] = append(all[prefix], g)
	}
	return all
}

// FoldRare merges the groups that were hardly used, where many of them share a prefix. It keeps a list readable.
func (w Weights) FoldRare() Folding {
	rare := slices.DeleteFunc(slices.Collect(maps.Keys(w)), func(g Group) bool { return w[g] >= busyFactor && !g.IsRest() })
	f := Folding{}
	for prefix, groups := range byPrefix(rare) {
		isCrowded := len(groups) >= manyNames || slices.ContainsFunc(groups, Group.IsRest)
		if isCrowded && prefix.Pattern != "" {
			f.merge(groups)
		}
	}
	return f
}

// Fold merges light groups into their prefix, or else into the rest of their owner, until limit groups or one for each owner remain.
func (w Weights) Fold(limit int) Folding {
	f := Folding{}
	if len(w) <= limit {
		return f
	}
	ranked := w.ranked()
	for kept := limit * 3 / 4; ; kept = kept * 3 / 4 {
		sets := w.mergeable(ranked[kept:], kept/4)
		if kept+len(sets) > limit && kept > 0 {
			continue
		}
		w.addEquallyRare(sets, ranked[:kept])
		for _, groups := range sets {
			f.merge(groups)
		}
		return f
	}
}

// addEquallyRare adds the groups that only chance has kept out of their prefix's large set. Their room is better spent on clients.
func (w Weights) addEquallyRare(sets map[Group][]Group, kept []Group) {
	for prefix, groups := range byPrefix(kept) {
		set := sets[prefix]
		if prefix.Pattern == "" || len(set) < manyNames {
			continue
		}
		isHeavier := func(g Group) bool { return w[g] > w[set[0]] || w[g] >= busyFactor }
		sets[prefix] = append(set, slices.DeleteFunc(groups, isHeavier)...)
	}
}

// mergeable returns the groups of each of the heaviest prefixes, and all others by their owner.
func (w Weights) mergeable(groups []Group, prefixes int) map[Group][]Group {
	members := byPrefix(groups)
	sums := Weights{}
	for prefix, list := range members {
		for _, g := range list {
			sums[prefix] += w[g]
		}
	}
	sets := map[Group][]Group{}
	for i, prefix := range sums.ranked() {
		set := prefix
		if i >= prefixes {
			set.Pattern = ""
		}
		sets[set] = append(sets[set], members[prefix]...)
	}
	return sets
}

// ranked returns the groups, the most important first. An owner's nth heaviest group counts with an nth of its weight, so a program
// with thousands of patterns loses its own names first.
func (w Weights) ranked() []Group {
	type scored struct {
		Group
		score float64
	}
	all := make([]*scored, 0, len(w))
	for g, weight := range w {
		all = append(all, &scored{g, float64(1 + weight)})
	}
	highestFirst := func(a, b *scored) int {
		if a.score != b.score {
			return cmp.Compare(b.score, a.score)
		}
		return cmp.Or(strings.Compare(a.Pattern, b.Pattern), strings.Compare(a.Program, b.Program), strings.Compare(a.Namespace, b.Namespace))
	}
	slices.SortFunc(all, highestFirst)
	places := map[Owner]float64{}
	for _, s := range all {
		places[s.Owner]++
		s.score /= places[s.Owner]
	}
	slices.SortFunc(all, highestFirst)
	groups := make([]Group, len(all))
	for i, s := range all {
		groups[i] = s.Group
	}
	return groups
}
