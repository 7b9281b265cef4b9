package units

import (
	"cmp"
	"slices"
)

// SpanOf is a range of Unix times. Both ends belong to it, except in the methods whose names end in HalfOpen.
type SpanOf[T Millis | Micros] struct {
	From T `json:"from"`
	To   T `json:"to"`
}

// The spans of each unit.
type (
	Span      = SpanOf[Millis]
	MicroSpan = SpanOf[Micros]
)

// Length returns the span's duration.
func (s SpanOf[T]) Length() T { return s.To - s.From }

// Has reports whether a time is in the span.
func (s SpanOf[T]) Has(at T) bool { return s.From <= at && at <= s.To }

// HasHalfOpen is Has for a span that excludes To, such as a step of a chart.
func (s SpanOf[T]) HasHalfOpen(at T) bool { return s.From <= at && at < s.To }

// Overlaps reports whether two spans share a moment. Spans that only touch do.
func (s SpanOf[T]) Overlaps(other SpanOf[T]) bool { return s.From <= other.To && other.From <= s.To }

// OverlapsHalfOpen is Overlaps for spans that exclude To. Spans that only touch don't overlap.
func (s SpanOf[T]) OverlapsHalfOpen(other SpanOf[T]) bool {
	return s.From < other.To && other.From < s.To
}

// OverlapsAny reports whether the span overlaps one of the others.
func (s SpanOf[T]) OverlapsAny(others []SpanOf[T]) bool {
	return slices.ContainsFunc(others, s.Overlaps)
}

// Shared returns what two spans have in common. Its length is negative if they don't overlap.
func (s SpanOf[T]) Shared(other SpanOf[T]) SpanOf[T] {
	return SpanOf[T]{max(s.From, other.From), min(s.To, other.To)}
}

// Covering returns the shortest span that contains both.
func (s SpanOf[T]) Covering(other SpanOf[T]) SpanOf[T] {
	return SpanOf[T]{min(s.From, other.From), max(s.To, other.To)}
}

// Widened returns the span with a margin at each end.
func (s SpanOf[T]) Widened(by T) SpanOf[T] { return SpanOf[T]{s.From - by, s.To + by} }

// United returns the spans in order, and joins those that have at most a pause between them.
func United[T Millis | Micros](spans []SpanOf[T], pause T) (list []SpanOf[T]) {
	byStart := func(a, b SpanOf[T]) int { return cmp.Compare(a.From, b.From) }
	for _, s := range slices.SortedFunc(slices.Values(spans), byStart) {
		last := len(list) - 1
		if last >= 0 && s.From <= list[last].To+pause {
			list[last].To = max(list[last].To, s.To)
			continue
		}
		list = append(list, s)
	}
	return list
}
