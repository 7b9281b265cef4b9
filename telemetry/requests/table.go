package requests

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/packed"
)

// The labels of a row, in the order in which they are stored.
const (
	namespaceLabel = iota
	patternLabel
	programLabel
	holderLabel
	keyLabel
	clientLabel
	labelCount
)

// labels identify a row. An empty label means "other", or that the table doesn't use it.
type labels [labelCount]string

// first returns only the first n labels.
func (l labels) first(n int) labels {
	clear(l[n:])
	return l
}

// owner returns only the namespace and the program.
func (l labels) owner() labels {
	return labels{namespaceLabel: l[namespaceLabel], programLabel: l[programLabel]}
}

func (l labels) group() grouping.Group {
	return grouping.Group{Owner: grouping.Owner{Namespace: l[namespaceLabel], Program: l[programLabel]}, Pattern: l[patternLabel]}
}

// isRest reports whether a row collects what has no row of its own. Its counts can change although the traffic doesn't.
func (l labels) isRest() bool { return l[programLabel] == "" || l.group().IsRest() }

// table sums rows by their labels.
type table map[labels]*sums

func (t table) add(l labels, s *sums) {
	sum := t[l]
	if sum == nil {
		sum = new(sums)
		t[l] = sum
	}
	sum.add(s)
}

// withPatterns returns the table with other patterns.
func (t table) withPatterns(patternOf func(labels) string) table {
	result := table{}
	for l, s := range t {
		l[patternLabel] = patternOf(l)
		result.add(l, s)
	}
	return result
}

// ranked returns the labels, those of the heaviest row first.
func (t table) ranked() []labels {
	weights := make(map[labels]int64, len(t))
	for l, s := range t {
		weights[l] = s.weight()
	}
	return heaviestFirst(weights)
}

func heaviestFirst(weights map[labels]int64) []labels {
	type weighed struct {
		labels *labels
		weight int64
	}
	all := make([]weighed, 0, len(weights))
	for l, weight := range weights {
		all = append(all, weighed{&l, weight})
	}
	slices.SortFunc(all, func(a, b weighed) int {
		if a.weight != b.weight {
			return cmp.Compare(b.weight, a.weight)
		}
		return slices.Compare(a.labels[:], b.labels[:])
	})
	list := make([]labels, len(all))
	for i := range all {
		list[i] = *all[i].labels
	}
	return list
}

// The tables of a tableSet. Each has the labels namespace, pattern and program, but keys are stored without a
// program. Their numbers are stored.
const (
	clientsTable  = iota // everything, by client
	keysTable            // the busiest keys
	blockersTable        // failed tries and timeouts, with all labels
	tableCount
)

// tableLimits are the limits of the tables in a bucket. One that still grows can have openFactor times as many rows.
var tableLimits = [tableCount]tableLimit{{320, MaxPrograms, 24 << 10}, {96, 0, 4 << 10}, {160, 0, 6 << 10}}

type tableLimit struct{ rows, programs, bytes int }

const openFactor = 4

// tableSet has the counts of some time.
type tableSet [tableCount]table

func newTableSet() tableSet { return tableSet{{}, {}, {}} }

func (s *tableSet) add(other *tableSet) {
	for i, t := range other {
		for l, row := range t {
			s[i].add(l, row)
		}
		if limit := tableLimits[i]; len(s[i]) > openFactor*limit.rows {
			s[i] = s.notable(i).folded(limit.rows, limit.programs)
		}
	}
}

// notable returns a table without the keys that were only granted once, unless such a key is a pattern of its own. With a new key
// for each lock, sorting and storing those would be most of the work.
func (s *tableSet) notable(which int) table {
	if which != keysTable {
		return s[which]
	}
	keys := table{}
	for l, row := range s[which] {
		if row.weight() > 1 || l[keyLabel] == l[patternLabel] {
			keys[l] = row
		}
	}
	return keys
}

// stored returns a table as a bucket has it.
func (s *tableSet) stored(which int) table {
	if which != keysTable {
		return s[which]
	}
	keys := table{}
	for l, row := range s.notable(which) {
		l[programLabel] = ""
		keys.add(l, row)
	}
	return keys
}

// regroup applies new wildcards.
func (s *tableSet) regroup(w grouping.Wildcards) {
	for i, t := range *s {
		s[i] = t.withPatterns(func(l labels) string { return w.Apply(l.group()) })
	}
}

// pack encodes a table within its limits. If hardly more than the programs' totals fit, their percentiles become less exact.
func (t table) pack(limit tableLimit) []byte {
	binWidth := 1
	for {
		t = t.folded(limit.rows, limit.programs)
		data := t.encode()
		if len(data) <= limit.bytes {
			return slices.Clone(data)
		}
		if limit.rows == 0 {
			limit.programs = limit.programs * 2 / 3
		}
		fitting := len(t) * limit.bytes / len(data)
		limit.rows = min(limit.rows, fitting) * 4 / 5
		if limit.rows < min(limit.programs, t.programs()) {
			binWidth = min(2*binWidth, maxBins)
			t = t.coarsened(binWidth, limit.rows == 0)
		}
	}
}

func (t table) programs() int { return len(t.folding().weights(labels.owner)) }

// coarsened returns a table of clients with wider bins, and optionally without any names but those of the programs.
func (t table) coarsened(binWidth int, onlyPrograms bool) table {
	result := table{}
	for l, s := range t {
		if onlyPrograms {
			l = l.owner()
		}
		result.add(l, s)
		for _, h := range result[l].times.all() {
			h.coarsen(binWidth)
		}
	}
	return result
}

// encode writes each row as its labels and its sums.
func (t table) encode() []byte {
	var w packed.Writer
	for l, s := range t {
		w.Names(l[:]...)
		s.pack(&w)
	}
	return w.Data
}

// unpackTable calls each for every row. Its sums are only valid during the call.
func unpackTable(which int, data []byte, each func(labels, *sums)) error {
	var s sums
	if which == clientsTable {
		s.times = new(timings)
	}
	r := packed.Reader{Data: data}
	for r.More() {
		var l labels
		for i := range l {
			l[i] = r.Name()
		}
		s.unpack(&r)
		each(l, &s)
	}
	return r.Err
}
