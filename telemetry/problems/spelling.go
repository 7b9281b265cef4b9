package problems

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file finds the holds that overlapped one with another spelling of their key.

const (
	// spellingPlaces is for how many keys a TwinFinder remembers the last hold, and maxTwins how many holds it keeps.
	spellingPlaces = 2048
	maxTwins       = 1024
	// leastLongID is the length from which two IDs don't differ only in their case by chance.
	leastLongID = 7
)

// spokenForm returns a hash that is the same for keys which differ only in their case, their separators and the leading
// zeros of their numbers. It runs for every hold.
func spokenForm(key string) (hash uint64) {
	const fnvPrime = 1099511628211
	var isInNumber, isPastZeros, isInWord bool
	for _, r := range key {
		switch {
		case 'a' <= r && r <= 'z':
			hash = (hash ^ uint64(r)) * fnvPrime
			isInNumber, isInWord = false, true
		case '0' <= r && r <= '9':
			if !isInNumber {
				hash = (hash ^ '#') * fnvPrime // so that "1:23" differs from "12:3"
			}
			isPastZeros = isInNumber && isPastZeros || r != '0'
			if isPastZeros {
				hash = (hash ^ uint64(r)) * fnvPrime
			}
			isInNumber, isInWord = true, true
		case r == ':', r == '/', r == '_', r == '.', r == '-' && isInWord: // any other '-' is a sign
			isInNumber, isInWord = false, false
		default:
			hash = (hash ^ uint64(unicode.ToLower(r))) * fnvPrime
			isInNumber, isInWord = false, true
		}
	}
	return hash
}

// areTwins reports whether two holds, whose keys have one spoken form, should have excluded each other.
func areTwins(a, b *Call) bool {
	areRivals := a.Key != b.Key && a.Namespace == b.Namespace && a.Process != b.Process && a.Overlaps(b.Span)
	return areRivals && meaningOf(a.Key) == meaningOf(b.Key)
}

var (
	keySegment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^:/]+`) })
	// keyWord includes a dot before a word, because the zeros of a fraction count.
	keyWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\.?[^-_.]+`) })
	// randomWord has a digit too near its start to be a name with a number.
	randomWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\D{0,3}\d`) })
)

// meaningOf is stricter and slower than spokenForm. It keeps the zeros within an ID, and the case of an ID that is
// short or has both cases, because such an ID can be in base 62.
func meaningOf(key string) string {
	var meaning strings.Builder
	for _, segment := range keySegment().FindAllString(key, -1) {
		for _, word := range keyWord().FindAllString(segment, -1) {
			word, followsDot := strings.CutPrefix(word, ".")
			hasOneCase := word == strings.ToLower(word) || word == strings.ToUpper(word)
			switch {
			case strings.Trim(word, "0123456789") == "" && !followsDot:
				word = strings.TrimLeft(word, "0")
			case !randomWord().MatchString(word), hasOneCase && len(segment) >= leastLongID:
				word = strings.ToLower(word)
			}
			meaning.WriteString(word)
		}
	}
	return meaning.String()
}

// TwinFinder compares each hold with the last one of a similar key, because a sample of a busy pattern would rarely
// have both. Its zero value is ready for use.
type TwinFinder struct {
	last  []spelledCall
	twins []*Call
}

type spelledCall struct {
	Call
	form uint64
}

// Add offers a hold that has ended. Holds must come about in the order of their ends, and may come again.
func (f *TwinFinder) Add(h *Call) {
	if f.last == nil {
		f.last = make([]spelledCall, spellingPlaces)
	}
	form := spokenForm(h.Key)
	last := &f.last[(form^form>>32)%spellingPlaces]
	if last.form == form && areTwins(h, &last.Call) {
		f.twins = append(f.twins[max(0, len(f.twins)+2-maxTwins):], new(last.detached()), new(h.detached()))
	}
	last.Call, last.form = *h, form
}

// detached returns a copy whose texts aren't part of a large block of records.
func (c *Call) detached() Call {
	kept := *c
	for _, text := range []*string{&kept.Key, &kept.Pattern, &kept.Process, &kept.Client, &kept.Source} {
		*text = strings.Clone(*text)
	}
	return kept
}

// Fill sets the twins of an Input whose Now is set. It forgets those that are no longer revisable.
func (f *TwinFinder) Fill(in *Input) {
	f.twins = where(f.twins, func(c *Call) bool { return c.To >= in.Now-Revisable })
	in.Twins = f.twins
}

// twinPairs returns the pairs of twins that reach into the revisable time. It adds those of long holds, which a
// TwinFinder may have forgotten, or not seen yet.
func (j *judgment) twinPairs() (pairs [][2]*Call) {
	contested := map[uint64][]*Call{}
	for _, c := range j.Twins {
		contested[spokenForm(c.Key)] = append(contested[spokenForm(c.Key)], c)
	}
	recent := where(j.Holds, func(h *Hold) bool { return h.To >= j.Now-Revisable })
	hasLongHold := map[uint64]bool{}
	for _, h := range recent {
		if h.IsOpen || h.Length() >= second {
			hasLongHold[spokenForm(h.Key)] = true
		}
	}
	for _, h := range recent {
		if form := spokenForm(h.Key); hasLongHold[form] {
			contested[form] = append(contested[form], &h.Call)
		}
	}

	for _, form := range slices.Sorted(maps.Keys(contested)) {
		list := contested[form]
		slices.SortFunc(list, func(a, b *Call) int { return cmp.Compare(a.From, b.From) })
		longest := list[0]
		for _, c := range list[1:] {
			if areTwins(c, longest) {
				pairs = append(pairs, [2]*Call{c, longest})
			}
			if c.To > longest.To {
				longest = c
			}
		}
	}
	return pairs
}

// spellings returns an episode for each pattern whose holds had twins with the usual spelling.
func (j *judgment) spellings() (found []*Episode) {
	pairs := j.twinPairs()
	if len(pairs) == 0 {
		return nil
	}
	var odd []*Harm
	newness := j.spellingNewness()
	for _, pair := range pairs {
		slices.SortFunc(pair[:], func(a, b *Call) int { // capitals and leading zeros sort first
			return cmp.Or(cmp.Compare(newness(b), newness(a)), cmp.Compare(a.Key, b.Key))
		})
		known := &Cause{Kind: Spelling, Reason: pair[0].Key, OtherKey: pair[1].Key, OtherClient: pair[1].Client}
		odd = append(odd, &Harm{Call: *pair[0], Symptom: Unprotected, Known: known})
		lastOf(odd).Span = pair[0].Shared(pair[1].Span)
	}
	slices.SortStableFunc(odd, byEnd)
	for _, harms := range groupBy(odd, byPattern) {
		calls := callsOf(harms)
		e := j.usageEpisode(calls, calls, spanOf(calls), Spelling)
		last := lastOf(harms).Known
		e.Cause.Reason, e.Cause.OtherKey, e.Cause.OtherClient = last.Reason, last.OtherKey, last.OtherClient
		e.CurrentUntil = j.inUseUntil(calls)
		found = append(found, e)
	}
	return found
}

// spellingNewness returns a function that is higher for the twin that gets the blame. That is the one which a stored
// finding names, or else the one whose program began later to use its form of key.
func (j *judgment) spellingNewness() func(*Call) units.Millis {
	type use struct{ program, form string }
	useOf := func(c *Call) use { return use{c.Program, grouping.Pattern(c.Key, c.Namespace)} }
	began := map[use]units.Millis{}
	for _, e := range j.Earlier {
		if e.Cause.Kind == Spelling && len(e.Programs) > 0 {
			began[use{e.Programs[0], grouping.Pattern(e.Cause.Reason, e.Namespace)}] = j.Now + 1
		}
	}
	return func(c *Call) units.Millis {
		u := useOf(c)
		if began[u] == 0 {
			began[u] = c.From
			for _, h := range j.holds[c.Pattern] {
				if h.From < began[u] && useOf(&h.Call) == u {
					began[u] = h.From
				}
			}
			began[u] = max(began[u], j.Now-Lookback+minute) // earlier than that, it is unknown which came first
		}
		return began[u]
	}
}
