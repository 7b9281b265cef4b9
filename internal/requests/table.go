package requests

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/packed"
)

// The labels of a row, in the order in which a full table keeps them.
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

func (l labels) patternID() patternID { return patternID{l[namespaceLabel], l[patternLabel]} }

// isRest reports whether a row collects what has no row of its own. Its counts can change although the traffic doesn't.
func (l labels) isRest() bool { return l[programLabel] == "" || l[patternLabel] == "" }

// mayHold reports whether a row for which isRest is true may have counted requests that belong to another row.
func (l labels) mayHold(row labels) bool {
	fits := func(label int) bool { return l[label] == "" || l[label] == row[label] }
	return fits(programLabel) && fits(patternLabel)
}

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

// ranked returns the labels, those of the heaviest row first.
func (t table) ranked() []labels { return heaviestFirst(t.weights(labelCount)) }

// weights sums the weights by the first n labels.
func (t table) weights(n int) map[labels]int64 {
	weights := map[labels]int64{}
	for l, s := range t {
		weights[l.first(n)] += s.weight()
	}
	return weights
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

// folded returns a table with the same totals, in which each label has at most limit names. The result can be t itself.
//
// The room is shared fairly. Each pattern keeps its heaviest program before any keeps a second one, and so on for the other
// labels. So a pattern with thousands of pods or keys loses only its own names.
func (t table) folded(limit int) table {
	for label := 0; label < labelCount && len(t) > limit; label++ {
		surplus := t.surplus(label, limit)
		if len(surplus) == 0 {
			continue
		}
		smaller := table{}
		for l, s := range t {
			if surplus[l.first(label+1)] {
				l = l.first(label)
			}
			smaller.add(l, s)
		}
		t = smaller
	}
	return t
}

// surplus returns the groups of rows that must lose a label.
func (t table) surplus(label, limit int) map[labels]bool {
	weights := t.weights(label + 1)
	maps.DeleteFunc(weights, func(l labels, _ int64) bool { return l[label] == "" })
	if len(weights) <= limit {
		return nil
	}
	var rounds [][]labels
	siblings := map[labels]int{}
	for _, l := range heaviestFirst(weights) {
		round := siblings[l.first(label)]
		siblings[l.first(label)]++
		if round == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[round] = append(rounds[round], l)
	}
	surplus := map[labels]bool{}
	for _, l := range slices.Concat(rounds...)[limit:] {
		surplus[l] = true
	}
	return surplus
}

// The tables of a tableSet. Each has the labels namespace and pattern. Their numbers are stored.
const (
	clientsTable  = iota // everything, by program and client
	keysTable            // the busiest keys
	blockersTable        // failed tries and timeouts, with all labels
	tableCount
)

// tableLimits are the limits of the tables in a bucket. One that still grows can have openFactor times as many names.
var tableLimits = [tableCount]struct{ names, bytes int }{{256, 24 << 10}, {64, 4 << 10}, {128, 6 << 10}}

const openFactor = 4

// tableSet has the counts of some time.
type tableSet [tableCount]table

func newTableSet() tableSet { return tableSet{{}, {}, {}} }

func (s *tableSet) add(other *tableSet) {
	for i, t := range other {
		for l, row := range t {
			s[i].add(l, row)
		}
		if names := tableLimits[i].names; len(s[i]) > openFactor*names {
			s[i] = s.notable(i).folded(names)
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

// regroup applies new wildcards.
func (s *tableSet) regroup(w wildcards) {
	for i, t := range *s {
		s[i] = table{}
		for l, row := range t {
			l[patternLabel] = w.patternOf(l.patternID())
			s[i].add(l, row)
		}
	}
}

// pack encodes a table within its limits. A row is its labels and its sums.
func (t table) pack(names, bytes int) []byte {
	for ; ; names = names * 2 / 3 {
		t = t.folded(names)
		var w packed.Writer
		for l, s := range t {
			w.Names(l[:]...)
			s.pack(&w)
		}
		if len(w.Data) <= bytes || names == 0 {
			return slices.Clone(w.Data)
		}
	}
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
