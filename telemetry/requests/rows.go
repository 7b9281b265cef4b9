package requests

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// comparison has the rows of the clients in a range, and in the period before it.
type comparison struct{ current, previous table }

// rows groups both periods by their first n labels. Both lose the same names, so that they can be compared.
func (c comparison) rows(n int) []Row {
	both := table{}
	for _, t := range []table{c.current, c.previous} {
		for l, s := range t {
			both.add(l.first(n), &sums{counts: s.counts})
		}
	}
	f := both.folding()
	f.setPatterns(f.groups().FoldRare())
	f.shrink(maxRows, MaxPrograms)
	groups := make(map[labels]labels, len(f))
	for i := range f {
		groups[f[i].from] = f[i].to
	}
	return c.groupedBy(func(l labels) labels { return groups[l.first(n)] })
}

// clients returns a row for each client, with the pattern that its keys have in common.
func (c comparison) clients() []Row {
	patterns := map[labels][]string{}
	for _, t := range []table{c.current, c.previous} {
		for l := range t {
			patterns[l.owner()] = append(patterns[l.owner()], l[patternLabel])
		}
	}
	common := map[labels]string{}
	for owner, list := range patterns {
		slices.Sort(list)
		common[owner] = grouping.Common(list)
	}
	patternOf := func(l labels) string { return common[l.owner()] }
	return comparison{c.current.withPatterns(patternOf), c.previous.withPatterns(patternOf)}.rows(labelCount)
}

// programs returns a row for each program that has one among the rows of the patterns. Only a program without requests
// in the range keeps the patterns of the period before.
func (c comparison) programs(rows []Row) []ProgramRow {
	patterns := map[string][]string{}
	isActive := map[string]bool{}
	for i := range rows {
		row := &rows[i]
		isActive[row.Program] = isActive[row.Program] || row.Clients > 0
	}
	for i := range rows {
		row := &rows[i]
		isOutdated := row.Clients == 0 && isActive[row.Program]
		if !isOutdated && !slices.Contains(patterns[row.Program], row.Pattern) {
			patterns[row.Program] = append(patterns[row.Program], row.Pattern)
		}
	}
	totals := c.groupedBy(func(l labels) labels {
		if patterns[l[programLabel]] == nil {
			return labels{}
		}
		return labels{programLabel: l[programLabel]}
	})
	programs := make([]ProgramRow, len(totals))
	for i := range totals {
		row := &totals[i]
		programs[i] = ProgramRow{row.Program, row.Client, row.Clients, patterns[row.Program], nil, row.Current, row.Previous}
	}
	return programs
}

// groupedBy returns a row for each group, the heaviest first.
func (c comparison) groupedBy(groupOf func(labels) labels) []Row {
	now, before, clients := table{}, table{}, map[labels][]string{}
	for l, s := range c.previous {
		before.add(groupOf(l), s)
		now.add(groupOf(l), &sums{})
	}
	for l, s := range c.current {
		group := groupOf(l)
		now.add(group, s)
		clients[group] = append(clients[group], l[clientLabel])
	}
	rows := []Row{}
	for _, l := range now.ranked() {
		slices.Sort(clients[l])
		names := slices.Compact(clients[l])
		row := Row{
			Namespace: l[namespaceLabel], Pattern: l[patternLabel], Program: l[programLabel], Client: l[clientLabel],
			Clients: len(names), Current: figuresOf(now[l]), Previous: figuresOf(before[l]),
		}
		switch {
		case len(names) == 1:
			row.Client = names[0]
		case len(names) > 1 && names[0] == "": // the merged clients may be those that are named at other times
			row.Clients--
		}
		rows = append(rows, row)
	}
	return rows
}

// byPattern moves the rows of each pattern up to its first one.
func byPattern(rows []Row) []Row {
	first := map[string]int{}
	for i := range slices.Backward(rows) {
		first[rows[i].Pattern] = i
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return first[a.Pattern] - first[b.Pattern] })
	return rows
}
