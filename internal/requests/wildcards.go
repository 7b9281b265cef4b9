package requests

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

const (
	// manyNames is how many different texts make a place in a key a wildcard, as in "user:alice". manyKinds applies where they are
	// more likely the kinds of an application's locks: at the start of a key, or before a number, as in "shop:order:*".
	manyNames = 32
	manyKinds = 100
	fewNames  = 12
	// A text keeps its own pattern if it is used commonFactor times as often as most in its place. At most maxCommon do.
	commonFactor = 16
	maxCommon    = 16
	// maxWildcards limits the wildcards, and maxLearned those that one call of learn adds.
	maxWildcards = 256
	maxLearned   = 16
	// maxPlaces is how many words of a pattern can begin a wildcard.
	maxPlaces = 12
)

// patternID is a pattern with the prefix of its namespace.
type patternID struct{ namespace, pattern string }

// place is a part of a pattern, from the start of a word to the end of its segment.
type place struct {
	before string
	after  shape
}

// shape has a bit for each further segment of a pattern, which is set if that is "*", after a leading 1.
type shape uint64

func (s shape) hasWildcard() bool { return s&(s-1) != 0 }

func endsSegment(c byte) bool { return c == ':' || c == '/' || c == '|' || c == '#' || c == '=' }
func endsWord(c byte) bool    { return c == '-' || c == '_' || c == '.' }

func segmentLength(text []byte) (n int) {
	for n < len(text) && !endsSegment(text[n]) {
		n++
	}
	return n
}

// shapeOf describes the text after a segment.
func shapeOf(rest []byte) shape {
	s := shape(1)
	for len(rest) > 0 {
		end := 1 + segmentLength(rest[1:])
		s <<= 1
		if string(rest[1:end]) == "*" {
			s |= 1
		}
		rest = rest[end:]
	}
	return s
}

// wildcards are the places that hold names or slugs, each with the common texts that it leaves alone. They never change.
type wildcards map[place][]string

// apply appends a pattern to an empty buffer, with "*" in the place of each name. The first fixed bytes stay. If literal isn't nil,
// it gets each place that is no wildcard.
func (w wildcards) apply(out, pattern []byte, fixed int, literal func(place, string)) []byte {
	fixed = min(fixed, len(pattern))
	out, rest := append(out, pattern[:fixed]...), pattern[fixed:]
	for places := 0; len(rest) > 0 && places < maxPlaces; places++ {
		end := segmentLength(rest)
		text, after := rest[:end], shapeOf(rest[end:])
		common, isWildcard := w[place{string(out), after}]
		isCommon := slices.ContainsFunc(common, func(c string) bool { return c == string(text) })
		switch {
		case isWildcard && !isCommon:
			out, rest, text = append(out, '*'), rest[end:], nil
		case !isWildcard && literal != nil:
			literal(place{string(out), after}, string(text))
		}
		word := slices.IndexFunc(text, endsWord)
		if word < 0 {
			word = len(text)
		}
		next := min(word+1, len(rest))
		out, rest = append(out, rest[:next]...), rest[next:]
	}
	return append(out, rest...)
}

func (w wildcards) patternOf(id patternID) string {
	if len(w) == 0 {
		return id.pattern
	}
	return string(w.apply(nil, []byte(id.pattern), len(id.namespace), nil))
}

// learn returns the wildcards and those that some patterns call for. uses says how many requests each pattern had.
func (w wildcards) learn(uses map[patternID]int64) (all wildcards, learned bool) {
	if len(uses) < fewNames {
		return w, false
	}
	all = wildcards{}
	if len(w) < maxWildcards-maxLearned { // otherwise start anew, because most are probably out of use
		maps.Copy(all, w)
	}
	for range maxLearned {
		f := mostVaried(all.families(uses))
		if f == nil {
			break
		}
		all[f.place], learned = f.common(), true
	}
	if !learned {
		return w, false
	}
	return all, true
}

// family is the texts that were seen in one place, with their uses.
type family struct {
	place
	many  int
	texts map[string]int64
}

// families returns the places that are no wildcards yet, the leftmost first.
func (w wildcards) families(uses map[patternID]int64) []*family {
	all := map[place]*family{}
	for id, n := range uses {
		w.apply(nil, []byte(id.pattern), len(id.namespace), func(p place, text string) {
			if all[p] == nil {
				all[p] = &family{p, manyNames, map[string]int64{}}
			}
			if p.before == id.namespace || p.after.hasWildcard() {
				all[p].many = manyKinds
			}
			all[p].texts[text] += n
		})
	}
	maps.DeleteFunc(all, func(_ place, f *family) bool { return len(f.texts) < fewNames })
	return slices.SortedFunc(maps.Values(all), func(a, b *family) int {
		return cmp.Or(strings.Compare(a.before, b.before), cmp.Compare(a.after, b.after))
	})
}

// mostVaried returns the family that should become a wildcard next, or nil. It prefers "user-*" to "*".
func mostVaried(families []*family) (most *family) {
	for _, f := range families {
		if !f.isVaried() {
			continue
		}
		if most == nil || f.narrows(most) {
			most = f
		}
	}
	return most
}

// isVaried reports whether the place holds names. If some patterns already have a wildcard there, a few rare texts are enough.
func (f *family) isVaried() bool {
	_, hasWildcard := f.texts["*"]
	rare := 0
	for _, uses := range f.texts {
		if uses < commonFactor {
			rare++
		}
	}
	return len(f.texts) >= f.many || hasWildcard && rare >= fewNames
}

// narrows reports whether f is a later word in the same segment as another family, and explains much of its variety.
func (f *family) narrows(other *family) bool {
	const leastPart = 8
	return f.after == other.after && strings.HasPrefix(f.before, other.before) && leastPart*len(f.texts) >= len(other.texts)
}

// common returns the texts that are used much more often than the others, such as "checkout" among slugs.
func (f *family) common() []string {
	texts := slices.SortedFunc(maps.Keys(f.texts), func(a, b string) int {
		return cmp.Or(cmp.Compare(f.texts[b], f.texts[a]), strings.Compare(a, b))
	})
	least := commonFactor * max(1, f.texts[texts[len(texts)/2]])
	return slices.DeleteFunc(slices.Clone(texts[:min(len(texts), maxCommon)]), func(text string) bool { return f.texts[text] < least })
}

// covers reports whether a text matches a pattern, in which "*" stands for any part of a segment.
func covers(pattern, text string) bool {
	p, t := 0, 0
	star, retry := -1, 0
	for t < len(text) {
		switch {
		case p < len(pattern) && pattern[p] == '*':
			star, retry = p, t
			p++
		case p < len(pattern) && pattern[p] == text[t]:
			p, t = p+1, t+1
		case star >= 0 && !endsSegment(text[retry]):
			retry++
			p, t = star+1, retry
		default:
			return false
		}
	}
	return p == len(pattern)
}
