package requests

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// maxSteps limits the steps of a range. An hour still has the finest ones.
const maxSteps = 370

// steps are the lengths of a step in a series.
var steps = []units.Millis{10 * second, minute, 5 * minute, hour, 6 * hour}

// window is a range of whole buckets.
type window struct {
	units.Span
	level int
	step  units.Millis
}

// window widens a range to the finest buckets that are left of it.
func (s *bucketStore) window(asked units.Span) window {
	s.mu.Lock()
	defer s.mu.Unlock()
	var w window
	for _, step := range steps {
		w.step = step
		if w.level < hours && levels[w.level+1].step <= step {
			w.level++
		}
		if asked.To-asked.From <= maxSteps*step && !s.hasDropped(w.level, asked) {
			break
		}
	}
	length := levels[w.level].step
	w.From, w.To = floor(asked.From, length), floor(asked.To+length-1, length)
	return w
}

// hasDropped reports whether a coarser level knows a part of a range that is before the oldest bucket of this level.
func (s *bucketStore) hasDropped(level int, asked units.Span) bool {
	for _, list := range s.buckets[:level+1] {
		if len(list) > 0 {
			asked.To = min(asked.To, list[0].From)
		}
	}
	knows := func(list []*bucket) bool {
		return slices.ContainsFunc(list, func(b *bucket) bool { return b.OverlapsHalfOpen(asked) })
	}
	return asked.From < asked.To && slices.ContainsFunc(s.buckets[level+1:], knows)
}

// read returns the buckets that have each count of a window once, the oldest first. Finer ones fill in for those that aren't complete.
func (s *bucketStore) read(w window) (list []*bucket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, all := range s.buckets[:w.level+1] {
		for _, b := range all {
			if w.HasHalfOpen(b.start) && !s.isContained(b, w.level) {
				list = append(list, b)
			}
		}
	}
	slices.SortFunc(list, func(a, b *bucket) int { return cmp.Compare(a.From, b.From) })
	return list
}

// isContained reports whether a coarser bucket up to a level has the counts of b.
func (s *bucketStore) isContained(b *bucket, upTo int) bool {
	for level := b.level + 1; level <= upTo; level++ {
		i, found := s.find(bucketID{level, floor(b.start, levels[level].step), b.leadership})
		if found && s.buckets[level][i].version > b.version {
			return true
		}
	}
	return false
}

// knownSince returns when the oldest counts begin, or now.
func (s *bucketStore) knownSince(now units.Millis) units.Millis {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, list := range s.buckets {
		if len(list) > 0 {
			now = min(now, list[0].From)
		}
	}
	return now
}

// periodOf returns which parts of a range its buckets have counted.
func periodOf(whole units.Span, list []*bucket) Period {
	p := Period{Span: whole, Counted: whole.To - whole.From, Gaps: []units.Span{}}
	until := whole.From
	skipTo := func(t units.Millis) {
		if t > until {
			p.Gaps = append(p.Gaps, units.Span{From: until, To: t})
			p.Counted -= t - until
		}
	}
	for _, b := range list {
		if b.From < b.To {
			skipTo(min(b.From, whole.To))
			until = max(until, b.To)
		}
	}
	skipTo(whole.To)
	return p
}

// appendSpan adds a later span to a list, and joins it to the last one if they touch.
func appendSpan(list []units.Span, s units.Span) []units.Span {
	last := len(list) - 1
	if last < 0 || list[last].To < s.From {
		return append(list, s)
	}
	list[last].To = max(list[last].To, s.To)
	return list
}
