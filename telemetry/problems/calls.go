package problems

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// caller is a Call, a Hold or a Harm.
type caller interface{ call() *Call }

func (c *Call) call() *Call { return c }

// A dimension is a way to divide calls.
type dimension func(*Call) string

func byKey(c *Call) string     { return c.Key }
func byPattern(c *Call) string { return c.Pattern }
func byClient(c *Call) string  { return c.Client }
func byProgram(c *Call) string { return c.Program }
func byProcess(c *Call) string { return c.Process }
func bySource(c *Call) string  { return c.Source }

func where[T any](list []T, isWanted func(T) bool) (wanted []T) {
	for _, element := range list {
		if isWanted(element) {
			wanted = append(wanted, element)
		}
	}
	return wanted
}

func having[T caller](list []T, d dimension, value string) []T {
	return where(list, func(c T) bool { return d(c.call()) == value })
}

func endedIn[T caller](list []T, s units.Span) []T {
	return where(list, func(c T) bool { return s.Has(c.call().To) })
}

func groupBy[T caller](list []T, d dimension) map[string][]T {
	groups := map[string][]T{}
	for _, c := range list {
		value := d(c.call())
		groups[value] = append(groups[value], c)
	}
	return groups
}

func callsOf[T caller](list []T) []*Call {
	calls := make([]*Call, len(list))
	for i, c := range list {
		calls[i] = c.call()
	}
	return calls
}

// byEnd breaks ties by the token, so that a row describes the same hold in each judgment.
func byEnd[T caller](a, b T) int {
	return a.call().compareEnds(b.call())
}

func (c *Call) compareEnds(other *Call) int {
	if c.To != other.To {
		return cmp.Compare(c.To, other.To)
	}
	return cmp.Compare(c.Token, other.Token)
}

func lastOf[T any](list []T) T { return list[len(list)-1] }

func weightOf[T caller](list []T) (sum float64) {
	for _, c := range list {
		sum += c.call().Weight
	}
	return sum
}

// spanOf needs at least one call.
func spanOf[T caller](list []T) units.Span {
	whole := list[0].call().Span
	for _, c := range list {
		whole = whole.Covering(c.call().Span)
	}
	return whole
}

// shareOf returns the part of some calls for which a test is true, or 0 without calls.
func shareOf[T caller](list []T, isTrue func(T) bool) float64 {
	var part, whole float64
	for _, c := range list {
		weight := c.call().Weight
		whole += weight
		if isTrue(c) {
			part += weight
		}
	}
	return part / cmp.Or(whole, 1)
}

func shareHaving[T caller](list []T, d dimension, value string) float64 {
	return shareOf(list, func(c T) bool { return d(c.call()) == value })
}

// ranked returns the values of a dimension, the heaviest first.
func ranked[T caller](list []T, d dimension) []string {
	weights := map[string]float64{}
	for _, c := range list {
		weights[d(c.call())] += c.call().Weight
	}
	delete(weights, "")
	return ByCount(weights)
}

// ByCount returns some names, the one with the highest count first.
func ByCount[N cmp.Ordered](counts map[string]N) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
}

// namesIn returns the first names of ranked.
func namesIn[T caller](list []T, d dimension) []string {
	names := ranked(list, d)
	return slices.Clone(names[:min(len(names), maxNames)])
}

// mainValue returns the value that has at least some share of the calls, or "".
func mainValue[T caller](list []T, d dimension, share float64) string {
	values := ranked(list, d)
	if len(values) == 0 || shareHaving(list, d, values[0]) < share {
		return ""
	}
	return values[0]
}

func medianLength(list []*Hold) float64 { return float64(median(list, lengthOf)) }

// median returns 0 without holds.
func median[T ~int64](list []*Hold, valueOf func(*Hold) T) T {
	byValue := func(a, b *Hold) int { return cmp.Compare(valueOf(a), valueOf(b)) }
	sorted := slices.SortedFunc(slices.Values(list), byValue)
	left := weightOf(list) / 2
	for _, h := range sorted {
		left -= h.Weight
		if left <= 0 {
			return valueOf(h)
		}
	}
	return 0
}

// clustersOf returns the times in which some calls occurred with at most a pause between them.
func clustersOf[T caller](list []T, pause units.Millis) []units.Span {
	spans := make([]units.Span, len(list))
	for i, c := range list {
		spans[i] = c.call().Span
	}
	return units.United(spans, pause)
}

// Union returns a list followed by the further names that it lacks, without empty ones.
func Union(names []string, more ...string) []string { return unionUpTo(math.MaxInt, names, more) }

// union is Union up to maxNames.
func union(names []string, more ...string) []string { return unionUpTo(maxNames, names, more) }

func unionUpTo(limit int, names, more []string) []string {
	names = slices.Clone(names[:min(len(names), limit)])
	for _, name := range more {
		if name != "" && len(names) < limit && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
