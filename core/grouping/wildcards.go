package grouping

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

const (
	// maxRules limits the wildcards of one owner, and maxOwners the owners that have some.
	maxRules  = 64
	maxOwners = 512
	// A wildcard without a word leaves a pattern alone that is used busyFactor times as often as a name. At most maxSpared are.
	busyFactor = 16
	maxSpared  = 16
)

// Owner is a program within a namespace. What is learned from its keys applies only to them.
type Owner struct{ Namespace, Program string }

// Group is the keys of one owner that have one pattern. An empty Pattern stands for all that are in no other group.
type Group struct {
	Owner
	Pattern string
}

// ownPart returns the pattern without the namespace's prefix.
func (g Group) ownPart() string { return strings.TrimPrefix(g.Pattern, g.Namespace) }

// IsLearnedFrom reports whether a key that was counted in the group has a name where the pattern has a "*".
func (g Group) IsLearnedFrom(key string) bool {
	if key == "" || !IsPattern(g.Pattern) || g.IsRest() {
		return false
	}
	var buffer [128]byte
	plain := AppendPattern(buffer[:0], key, g.Namespace)
	return string(plain) != g.Pattern && covers(g.Pattern, plain)
}

// rule is a learned pattern, whose stars stand for any part of a segment.
type rule struct {
	pattern string
	hasWord bool
	spared  []string // only without a word
}

// Rules are the learned patterns of one owner, those with a word first. They never change.
type Rules []rule

// Find returns the learned pattern that replaces a key's Pattern, or "". It runs for every lock.
func (rules Rules) Find(pattern []byte) string {
	for i := range rules {
		r := &rules[i]
		if covers(r.pattern, pattern) && (r.hasWord || !r.spares(pattern)) {
			return r.pattern
		}
	}
	return ""
}

// spares reports whether a pattern is busy, or names a kind of lock as "order-*" does.
func (r *rule) spares(pattern []byte) bool {
	last := len(pattern) - 1
	namesKind := last > 1 && pattern[last] == '*' && wordEnd.has(pattern[last-1])
	return namesKind || slices.ContainsFunc(r.spared, func(spared string) bool { return spared == string(pattern) })
}

func (rules Rules) apply(pattern string) string {
	if len(rules) == 0 || (Group{Pattern: pattern}).IsRest() {
		return pattern
	}
	return cmp.Or(rules.Find([]byte(pattern)), pattern)
}

// with returns the rules and a new one, which replaces those that it covers.
func (rules Rules) with(added rule) Rules {
	replaces := func(a, b rule) bool { return a.hasWord == b.hasWord && covers(a.pattern, []byte(b.pattern)) }
	if slices.ContainsFunc(rules, func(r rule) bool { return replaces(r, added) }) {
		return rules
	}
	rules = slices.DeleteFunc(slices.Clone(rules), func(r rule) bool { return replaces(added, r) })
	rules = rules[:min(len(rules), maxRules-1)]
	if added.hasWord {
		return slices.Insert(rules, 0, added)
	}
	return append(rules, added)
}

// uses says how often each pattern of one owner was used.
type uses map[string]int64

func (u uses) regrouped(rules Rules) uses {
	result := make(uses, len(u))
	for pattern, n := range u {
		result[rules.apply(pattern)] += n
	}
	return result
}

// ruleFor returns the rule for a learned pattern.
func (u uses) ruleFor(g Group) rule {
	if hasWord(g.ownPart()) {
		return rule{pattern: g.Pattern, hasWord: true}
	}
	covered := slices.DeleteFunc(slices.Sorted(maps.Keys(u)), func(p string) bool { return !covers(g.Pattern, []byte(p)) })
	if len(covered) <= maxSpared {
		return rule{pattern: g.Pattern, spared: covered}
	}
	slices.SortStableFunc(covered, func(a, b string) int { return cmp.Compare(u[b], u[a]) })
	least := busyFactor * max(1, u[covered[len(covered)/2]])
	busiest := slices.Clone(covered[:maxSpared])
	return rule{pattern: g.Pattern, spared: slices.DeleteFunc(busiest, func(p string) bool { return u[p] < least })}
}

// Wildcards are the patterns that were learned for names, slugs and paths, which can't be recognized in a single key.
type Wildcards map[Owner]Rules

// Apply returns the pattern under which a group is counted.
func (w Wildcards) Apply(g Group) string { return w[g.Owner].apply(g.Pattern) }

func (w Wildcards) has(g Group) bool {
	return slices.ContainsFunc(w[g.Owner], func(r rule) bool { return r.pattern == g.Pattern })
}

// covers reports whether a text matches a learned pattern.
func covers(pattern string, text []byte) bool {
	p, t := 0, 0
	star, retry := -1, 0
	for t < len(text) {
		switch {
		case p < len(pattern) && pattern[p] == '*':
			p++
			fillsSegment := p == len(pattern) || segmentEnd.has(pattern[p])
			for fillsSegment && t < len(text) && !segmentEnd.has(text[t]) {
				t++
			}
			star, retry = p, t
		case p < len(pattern) && pattern[p] == text[t]:
			p, t = p+1, t+1
		case star >= 0 && !segmentEnd.has(text[retry]):
			retry++
			p, t = star, retry
		default:
			return false
		}
	}
	return p == len(pattern) || pattern[p:] == "*"
}
