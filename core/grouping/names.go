package grouping

import (
	"slices"
	"strings"
)

const (
	// manyNames is how many different texts make a place in a key a wildcard, as in "user:alice". manyKinds applies where they are
	// more likely the kinds of an application's locks: if no word would remain, or before another wildcard, as in "shop:order:*".
	manyNames = 32
	manyKinds = 100
	// fewKinds is how many different first words a segment can have for them to be kinds, as in "lock:cart_alice".
	fewKinds = 8
)

// family is patterns that have the same separators between their segments.
type family struct {
	separators string
	members    [][]string // the segments of each pattern
}

// findNames returns a wider pattern for each large set of patterns that differ only in names.
func findNames(namespace string, patterns []string) (found []string) {
	bySeparators := map[string][][]string{}
	for _, pattern := range patterns {
		segments, separators := split(strings.TrimPrefix(pattern, namespace))
		bySeparators[separators] = append(bySeparators[separators], segments)
	}
	for separators, members := range bySeparators {
		for _, pattern := range (family{separators, members}).patterns() {
			found = append(found, namespace+pattern)
		}
	}
	slices.Sort(found)
	return found
}

func split(pattern string) (segments []string, separators string) {
	for {
		end := segmentEnd.index(pattern)
		segments = append(segments, pattern[:end])
		if end == len(pattern) {
			return segments, separators
		}
		separators += pattern[end : end+1]
		pattern = pattern[end+1:]
	}
}

// patterns divides the family by the words that many members share, and returns a pattern for each part that is still large.
func (f family) patterns() (found []string) {
	size := len(f.members)
	if size < manyNames {
		return nil
	}
	pattern, mayHideKinds := f.common()
	parts := f.divide(wholeSegment, size/manyNames)
	switch {
	case parts != nil:
	case hasWord(pattern):
		parts = f.divide(firstWords, size/fewKinds)
	default:
		parts = f.divide(allWords, size/manyNames)
	}
	for _, members := range parts {
		found = append(found, family{f.separators, members}.patterns()...)
	}
	isLarge := size >= manyKinds || !mayHideKinds
	if parts == nil && isLarge {
		return []string{pattern}
	}
	return found
}

// common returns the narrowest pattern of all members, and whether a new star in it may stand for a kind of lock.
func (f family) common() (pattern string, mayHideKinds bool) {
	texts := make([]string, len(f.members))
	followsName := false
	for i := range len(f.separators) + 1 {
		for m, segments := range f.members {
			texts[m] = segments[i]
		}
		segment, isName := generalize(texts), !allEqual(texts)
		isNumberAfterName := followsName && !isName && segment == "*"
		isNameWithNumber := isName && len(segment) > 1 && !hasWord(segment)
		mayHideKinds = mayHideKinds || isNumberAfterName || isNameWithNumber
		followsName = isName
		pattern += segment + f.separators[i:min(i+1, len(f.separators))]
	}
	return pattern, mayHideKinds || !hasWord(pattern)
}

// trait is a text in one segment.
type trait struct {
	segment int
	text    string
}

// divide groups the members by their most frequent trait, among those that more than chance members have, but not all. It returns nil
// if there is none.
func (f family) divide(textsOf func(segment string) []string, chance int) map[trait][][]string {
	traits := make([][]trait, len(f.members))
	counts := map[trait]int{}
	for m, segments := range f.members {
		for i, segment := range segments {
			for _, text := range textsOf(segment) {
				traits[m] = append(traits[m], trait{i, text})
				counts[trait{i, text}]++
			}
		}
	}
	most := 0
	for t, n := range counts {
		if n == len(f.members) {
			delete(counts, t)
		} else {
			most = max(most, n)
		}
	}
	if most <= chance {
		return nil
	}
	parts := map[trait][][]string{}
	for m, segments := range f.members {
		best := trait{segment: -1}
		toBeat := max(chance, most/2) // rarer traits are judged again among the remaining members
		for _, t := range traits[m] {
			if counts[t] > toBeat {
				best, toBeat = t, counts[t]
			}
		}
		parts[best] = append(parts[best], segments)
	}
	return parts
}

func wholeSegment(segment string) []string { return []string{segment} }

// firstWords returns each start of a segment that ends after a word.
func firstWords(segment string) (starts []string) {
	segment = withoutAddress(segment)
	for i := range len(segment) {
		if wordEnd.has(segment[i]) && hasWord(segment[:i]) {
			starts = append(starts, segment[:i+1])
		}
	}
	return starts
}

// allWords returns the different words of a text, each with the separators around it.
func allWords(text string) (words []string) {
	text = withoutAddress(text)
	for start := 0; start < len(text); {
		end := start + separator.index(text[start:])
		word := text[max(0, start-1):min(end+1, len(text))]
		if hasWord(word) && !slices.Contains(words, word) {
			words = append(words, word)
		}
		start = end + 1
	}
	return words
}

// withoutAddress cuts off an email address, whose first name and domain are frequent without being kinds of locks.
func withoutAddress(text string) string {
	before, _, isAddress := strings.Cut(text, "@")
	if !isAddress {
		return text
	}
	return before[:strings.LastIndexAny(before, "-_")+1]
}
