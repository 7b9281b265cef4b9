package requests

import (
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// MaxPrograms is how many programs always keep exact totals. A program counts once for each namespace that it uses.
const MaxPrograms = 64

// folding gives the rows of a full table coarser labels, so that some of them merge. No count is dropped.
type folding []foldedRow

type foldedRow struct {
	from, to labels
	weight   int64
}

// folded returns a table with the same totals and about limit rows, or a row for each of some programs if that is more. The result can be
// t itself.
func (t table) folded(limit, programs int) table {
	if len(t) <= limit {
		return t
	}
	f := t.folding()
	f.shrink(limit, programs)
	return f.apply(t)
}

func (t table) folding() folding {
	f := make(folding, 0, len(t))
	for l, s := range t {
		f = append(f, foldedRow{l, l, s.weight()})
	}
	return f
}

func (f folding) apply(t table) table {
	result := table{}
	for i := range f {
		result.add(f[i].to, t[f[i].from])
	}
	return result
}

// shrink gives the room to the programs first, then to their patterns, and what is left to holders, keys and clients.
func (f folding) shrink(limit, programs int) {
	if len(f) <= limit {
		return
	}
	f.limitPrograms(max(programs, limit*3/4), limit/8)
	f.setPatterns(f.groups().Fold(limit))
	f.forSurplus(holderLabel, limit/2, func(l *labels) { l[holderLabel] = grouping.Program(l[holderLabel]) })
	for label := holderLabel; label < labelCount; label++ {
		f.forSurplus(label, limit, func(l *labels) { *l = l.first(label) })
	}
}

// weights sums the weights by a part of the labels.
func (f folding) weights(part func(labels) labels) map[labels]int64 {
	weights := map[labels]int64{}
	for i := range f {
		weights[part(f[i].to)] += f[i].weight
	}
	return weights
}

// limitPrograms keeps the heaviest programs, and the heaviest namespaces of the others.
func (f folding) limitPrograms(programs, namespaces int) {
	lightest := func(hasProgram bool, kept int) map[labels]int64 {
		weights := f.weights(labels.owner)
		maps.DeleteFunc(weights, func(l labels, _ int64) bool { return hasProgram != (l[programLabel] != "") })
		for _, l := range heaviestFirst(weights)[:min(kept, len(weights))] {
			delete(weights, l)
		}
		return weights
	}
	cut := func(owners map[labels]int64, label int) {
		for i := range f {
			if _, isLight := owners[f[i].to.owner()]; isLight {
				f[i].to = f[i].to.first(label)
			}
		}
	}
	cut(lightest(true, programs), programLabel)
	cut(lightest(false, namespaces), namespaceLabel)
}

func (f folding) groups() grouping.Weights {
	weights := grouping.Weights{}
	for i := range f {
		weights[f[i].to.group()] += f[i].weight
	}
	return weights
}

func (f folding) setPatterns(merged grouping.Folding) {
	for i := range f {
		f[i].to[patternLabel] = merged.Apply(f[i].to.group())
	}
}

// forSurplus calls change for the rows that must lose a label, so that the labels up to it make at most limit rows.
//
// The room is shared fairly. Each pattern keeps its heaviest name before any keeps a second one. So a pattern with thousands of pods or
// keys loses only its own names.
func (f folding) forSurplus(label, limit int, change func(*labels)) {
	if !slices.ContainsFunc(f, func(r foldedRow) bool { return r.to[label] != "" }) {
		return
	}
	weights := f.weights(func(l labels) labels { return l.first(label + 1) })
	if len(weights) <= limit {
		return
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
	room := limit - len(siblings)
	surplus := map[labels]bool{}
	for _, l := range slices.Concat(rounds...) {
		isLast := siblings[l.first(label)] == 1 // it takes the row that "other" would need
		switch {
		case l[label] == "" || isLast:
		case room > 0:
			room--
			siblings[l.first(label)]--
		default:
			surplus[l] = true
		}
	}
	for i := range f {
		if surplus[f[i].to.first(label+1)] {
			change(&f[i].to)
		}
	}
}
