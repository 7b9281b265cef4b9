package journal

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Filter selects records. Its zero fields select all of the series.
type Filter struct {
	Series
	Key   string
	Hint  string // a text in the key, name or host of each record that Where accepts; blocks without it aren't decoded
	Token uint64
	Span  units.MicroSpan    // the records must reach into it
	Where func(*Record) bool // any other condition
}

// Oldest iterates over the matching records, the earliest end first. Around a leader change, that order is only as exact as the
// leaders' clocks. A record is valid until the next one, and its strings keep a whole block in memory.
func (j *Journal) Oldest(f Filter) iter.Seq[*Record] { return j.search(f, false) }

// Newest is like Oldest in reverse.
func (j *Journal) Newest(f Filter) iter.Seq[*Record] { return j.search(f, true) }

// search decodes without the lock, so that it doesn't delay new records.
func (j *Journal) search(f Filter, reverse bool) iter.Seq[*Record] {
	f.Span.To = cmp.Or(f.Span.To, math.MaxInt64)
	return func(yield func(*Record) bool) {
		blocks := j.candidates(&f)
		if reverse {
			slices.Reverse(blocks)
		}
		var found []Record
		for _, data := range blocks {
			found = f.appendMatches(found[:0], data)
			if reverse {
				slices.Reverse(found)
			}
			for i := range found {
				if !yield(&found[i]) {
					return
				}
			}
		}
	}
}

// candidates returns the data of the blocks that can have a match, the oldest first.
func (j *Journal) candidates(f *Filter) (data []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	key := bitsOf(f.Key)
	var blocks []*block
	for _, b := range j.series[f.Series].blocks {
		inSpan := b.last >= f.Span.From && b.first <= f.Span.To
		mayHaveToken := f.Token == 0 || b.lowest <= f.Token && f.Token <= b.highest
		if inSpan && mayHaveToken && (f.Key == "" || b.mayHave(key)) {
			blocks = append(blocks, b)
		}
	}
	slices.SortFunc(blocks, func(a, b *block) int { return cmp.Or(cmp.Compare(a.last, b.last), cmp.Compare(a.Number, b.Number)) })
	for _, b := range blocks {
		data = append(data, b.data)
	}
	return data
}

func (f *Filter) appendMatches(found []Record, data string) []Record {
	if !strings.Contains(data, cmp.Or(f.Key, f.Hint)) {
		return found
	}
	_ = unpack(data, func(r *Record) { // Merge has rejected damaged blocks
		if f.matches(r) {
			found = append(found, *r)
		}
	})
	return found
}

func (f *Filter) matches(r *Record) bool {
	hasKey := f.Key == "" || r.Key == f.Key
	hasToken := f.Token == 0 || r.Token == f.Token
	inSpan := r.To >= f.Span.From && r.From <= f.Span.To
	return hasKey && hasToken && inSpan && (f.Where == nil || f.Where(r))
}
