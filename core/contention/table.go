package contention

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// table sums rows by their labels.
//
// Invariant: rows lose labels when the table is full, but no count is ever dropped. So the totals of each cause
// are exact, and the other sums are lower bounds.
type table map[Labels]Counts

func (t table) add(l Labels, c Counts) {
	sum := t[l]
	sum.Add(c)
	t[l] = sum
}

// levels are the ways to label a row, from the most exact to the least. parts says how much of a folded table a level may use, beyond
// what those before it have left. Each level sees only the rows that they haven't taken.
var levels = [...]struct {
	keep  func(Labels) Labels
	parts int
}{
	{func(l Labels) Labels { return l }, 4},
	{func(l Labels) Labels { l.Waiter = grouping.Program(l.Waiter); return l }, 2},
	{func(l Labels) Labels { return l.ofPrograms(l.Pattern, l.Waiter) }, 2},
	{func(l Labels) Labels { return l.ofPrograms(l.Pattern, "") }, 1},
	{func(l Labels) Labels { return l.ofPrograms(l.group().Prefix(), l.Waiter) }, 1},
	{func(l Labels) Labels { return l.ofPrograms("", "") }, 4},
	{func(l Labels) Labels { l.Waiter, l.Holder = "", ""; return l }, 1},
	{func(l Labels) Labels { l.Waiter, l.Pattern, l.Holder = "", "", ""; return l }, 1},
}

// allParts is the sum of the levels' parts.
const allParts = 16

// totalRows is how many rows can remain after all levels.
const totalRows = 2 * int(causes)

func totalOf(l Labels) Labels { return Labels{Cause: l.Cause, Standby: l.Standby} }

// addBounded adds a row in constant time. The fuller the table is, the more labels a new row loses.
func (t table) addBounded(l Labels, c Counts, limit int) {
	room := 0
	for _, level := range levels {
		room += (limit - totalRows) * level.parts / allParts
		kept := level.keep(l)
		sum, known := t[kept]
		if known || len(t) < room {
			sum.Add(c)
			t[kept] = sum
			return
		}
	}
	t.add(totalOf(l), c)
}

// addRows adds rows. If the table then has more than limit, it is folded to a quarter of that.
func (t *table) addRows(rows []Row, limit int) {
	for i := range rows {
		t.add(rows[i].Labels, rows[i].Counts)
		if len(*t) > limit {
			*t = t.folded(limit / 4)
		}
	}
}

// folded returns a table with the same totals and at most limit rows, or totalRows if that is more. The largest
// rows keep the most labels. The result is t itself if that is small enough.
func (t table) folded(limit int) table {
	if len(t) <= limit {
		return t
	}
	result, rest := make(table, limit), t.rows()
	parts := 0
	for _, level := range levels {
		parts += level.parts
		largest := largestGroups(rest, level.keep, max(0, limit-totalRows)*parts/allParts-len(result))
		for l, c := range largest {
			result.add(l, c)
		}
		rest = slices.DeleteFunc(rest, func(r Row) bool {
			_, taken := largest[level.keep(r.Labels)]
			return taken
		})
	}
	for _, r := range rest {
		result.add(totalOf(r.Labels), r.Counts)
	}
	return result
}

// largestGroups sums rows by the labels that keep leaves them, and returns the n largest sums.
func largestGroups(rows []Row, keep func(Labels) Labels, n int) table {
	groups := make(table, len(rows))
	for i := range rows {
		groups.add(keep(rows[i].Labels), rows[i].Counts)
	}
	if len(groups) <= n {
		return groups
	}
	largest := make(table, n)
	for _, r := range groups.ranked()[:n] {
		largest[r.Labels] = r.Counts
	}
	return largest
}

// regrouped returns the table with learned patterns.
func (t table) regrouped(w grouping.Wildcards) table {
	result := make(table, len(t))
	for l, c := range t {
		l.Pattern = w.Apply(l.group())
		result.add(l, c)
	}
	return result
}

func (t table) rows() []Row {
	rows := make([]Row, 0, len(t))
	for l, c := range t {
		rows = append(rows, Row{l, c})
	}
	return rows
}

// ranked returns the rows, the largest first.
func (t table) ranked() []Row {
	rows := t.rows()
	slices.SortFunc(rows, func(a, b Row) int {
		if order := cmp.Compare(b.weight(), a.weight()); order != 0 {
			return order
		}
		return a.compare(&b.Labels)
	})
	return rows
}
