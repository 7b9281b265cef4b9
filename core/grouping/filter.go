package grouping

import (
	"maps"
	"slices"
	"strings"
)

const (
	// maxUndecided limits the groups that a Filter remembers, and maxWider those that it names.
	maxUndecided = 4096
	maxWider     = 8
)

// Filter selects the groups whose keys all match what a user has typed, and remembers those of which only some keys may.
type Filter struct {
	Text      string // a pattern or a key; empty selects all
	Wildcards Wildcards

	selectedAny bool
	undecided   map[Group]bool
}

// Selects reports whether all keys of a pattern match.
func (f *Filter) Selects(pattern string) bool {
	switch {
	case pattern == f.Text || strings.Trim(f.Text, "*") == "":
		return true
	case !IsPattern(f.Text):
		return false
	case IsPattern(pattern) && strings.Contains(f.Text, "?"): // a star can stand for more than one character
		return false
	}
	return Match(f.Text, pattern)
}

// See notes that a group has counts.
func (f *Filter) See(g Group) {
	hasSeveralKeys := g.Pattern == "" || IsPattern(g.Pattern)
	switch {
	case f.Selects(g.Pattern):
		f.selectedAny = true
	case hasSeveralKeys && f.undecided == nil:
		f.undecided = map[Group]bool{g: true}
	case hasSeveralKeys && len(f.undecided) < maxUndecided:
		f.undecided[g] = true
	}
}

// Wider returns the patterns that were seen and not selected, but may have counted matching keys. The longest comes first.
func (f *Filter) Wider() []string {
	patterns := map[string]bool{}
	for g := range f.undecided {
		if f.mayMatchIn(g) {
			patterns[g.Pattern] = true
		}
	}
	wider := slices.AppendSeq([]string{}, maps.Keys(patterns))
	slices.Sort(wider)
	slices.SortStableFunc(wider, func(a, b string) int { return len(b) - len(a) })
	return wider[:min(len(wider), maxWider)]
}

// StandIn returns the pattern under which the Text was counted, if that is a key without a group of its own.
func (f *Filter) StandIn() string {
	if IsPattern(f.Text) || f.selectedAny {
		return ""
	}
	for _, pattern := range f.Wider() {
		if !(Group{Pattern: pattern}).IsRest() {
			return pattern
		}
	}
	return ""
}

func (f *Filter) mayMatchIn(g Group) bool {
	hasNames := f.Wildcards.has(g)
	switch {
	case g.Pattern == "":
		return overlap(f.Text, g.Namespace+restMark)
	case g.IsRest():
		return overlap(f.Text, g.Pattern)
	case !IsPattern(f.Text) && !hasNames:
		return Pattern(f.Text, g.Namespace) == g.Pattern
	}
	mayMeanID := !f.selectedAny || strings.ContainsAny(f.Text, "0123456789?")
	return (hasNames || mayMeanID) && overlap(f.Text, g.Pattern)
}

// overlap reports whether some key could match both a typed pattern and that of a group. It treats "?" like "*".
func overlap(typed, pattern string) bool {
	pattern, hasAnyEnd := strings.CutSuffix(pattern, restMark)
	// reached[p] says whether typed[:t] and pattern[:p] can stand for the same text.
	reached, next := make([]bool, len(pattern)+1), make([]bool, len(pattern)+1)
	reached[0] = true
	for t := 0; ; t++ {
		isTypedStar := t < len(typed) && (typed[t] == '*' || typed[t] == '?')
		for p := range len(pattern) {
			if reached[p] && (isTypedStar || pattern[p] == '*') {
				reached[p+1] = true
			}
		}
		isComplete := reached[len(pattern)]
		if t == len(typed) || isComplete && hasAnyEnd {
			return isComplete
		}
		if isTypedStar {
			continue
		}
		clear(next)
		for p := range len(pattern) {
			switch {
			case reached[p] && pattern[p] == typed[t]:
				next[p+1] = true
			case reached[p] && pattern[p] == '*' && !segmentEnd.has(typed[t]):
				next[p] = true
			}
		}
		reached, next = next, reached
	}
}
