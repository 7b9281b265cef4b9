package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/internal/recent"
)

// spellingFacts reports the clients that held two spellings of one key at the same time.
func (v *review) spellingFacts() (facts []recent.Fact) {
	inRange := endedIn(v.holds, v.From, v.To)
	previous, rivals := make(map[uint64]*hold, len(inRange)), map[*hold]*hold{}
	var list []*hold
	for _, h := range inRange {
		hash := hashOfWords(h.Key)
		other := previous[hash]
		previous[hash] = h
		overlaps := other != nil && other.Key != h.Key && other.To > h.From
		if overlaps && mayMeanOneKey(h, other) {
			rivals[h] = other
			list = append(list, h)
		}
	}
	if len(list) == 0 {
		return nil
	}
	used := v.usedNames()
	list = slices.DeleteFunc(list, func(h *hold) bool { return used.hasBoth(h, rivals[h]) || used.hasBoth(rivals[h], h) })
	patternsOf := func(h *hold) string {
		return min(h.pattern, rivals[h].pattern) + " " + max(h.pattern, rivals[h].pattern)
	}
	for place, overlapping := range groupBy(list, patternsOf) {
		f, last := holdsFact("spelling", "One key, two spellings", overlapping), lastOf(overlapping)
		other := rivals[last]
		if !slices.Equal(wordsOf(last.Key), wordsOf(other.Key)) { // the order can have a meaning, as in a transfer
			f.Title, f.Neutral = "Similar keys", true
		}
		f.Place, f.Unit = place, "overlap"
		f.Keys, f.Programs = union(f.Keys, []string{other.pattern}), union(f.Programs, []string{other.program})
		f.Summary = fmt.Sprintf("Two clients held %s and %s at the same time. Different keys don't exclude each other.", other.Key, last.Key)
		f.Detail = v.holdStory(other) + "\n" + v.holdStory(last)
		if f.Where != last.Key { // a pattern's page would have only one of the spellings
			leadToKey(&f, last.time(), last.Key)
		}
		facts = append(facts, f)
	}
	return facts
}

// usedNames has the keys and patterns that each process has acquired.
type usedNames map[usedName]bool

type usedName struct{ process, name string }

func (v *review) usedNames() usedNames {
	used := usedNames{}
	for _, h := range v.holds {
		used[usedName{h.Client, h.Key}] = true
		used[usedName{h.Client, h.pattern}] = true
	}
	return used
}

// hasBoth reports whether a hold's process also uses the other's spelling. It then means different things by the two.
func (used usedNames) hasBoth(h, other *hold) bool {
	if h.pattern == other.pattern {
		return used[usedName{h.Client, other.Key}]
	}
	return used[usedName{h.Client, other.pattern}]
}

// mayMeanOneKey reports whether two holds' keys have the same words. Two programs may order them differently if there is just one number.
func mayMeanOneKey(h, other *hold) bool {
	its, theirs := wordsOf(h.Key), wordsOf(other.Key)
	numbers := filtered(its, func(word string) bool { return word == "" || strings.ContainsFunc(word, unicode.IsDigit) })
	if h.program != other.program && len(numbers) == 1 {
		slices.Sort(its)
		slices.Sort(theirs)
	}
	return slices.Equal(its, theirs)
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// wordsOf returns a key's words in lower case, without leading zeros.
func wordsOf(key string) []string {
	words := strings.FieldsFunc(strings.ToLower(key), isSeparator)
	for i, word := range words {
		words[i] = strings.TrimLeft(word, "0")
	}
	return words
}

// hashOfWords is the same for keys that have the same wordsOf, in any order. It runs for every hold, so it avoids building that list.
func hashOfWords(key string) (sum uint64) {
	const fnvPrime = 1099511628211
	var word uint64
	for _, r := range key {
		isLeadingZero := r == '0' && word == 0
		switch {
		case isSeparator(r):
			sum, word = sum+word*word, 0 // without the square, "1:4" and "2:3" would have the same sum
		case !isLeadingZero:
			word = (word ^ uint64(unicode.ToLower(r))) * fnvPrime
		}
	}
	return sum + word*word
}
