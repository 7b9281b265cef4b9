package problems

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// The server's faults, deadlocks and admins' actions have detectors of their own, which write their own sentences.
// This file lets a Store keep their facts, and a page explain them.

// EpisodeOf returns the stored form of a detector's fact.
func EpisodeOf(f *recent.Fact) *Episode {
	span := units.Span{From: f.From, To: f.To}
	e := &Episode{Symptom: OfServer, Span: span, Pattern: f.ID(), Fact: f.Stored(), AtLeast: f.AtLeast}
	e.Keys, e.Programs = union(nil, f.Keys...), union(nil, f.Programs...)
	byEnd := func(a, b recent.Occurrence) int { return cmp.Compare(a.To, b.To) }
	for _, o := range slices.SortedFunc(slices.Values(f.Occurrences), byEnd) {
		last := len(e.Counts) - 1
		if last < 0 || e.Counts[last].To/minute != o.To/minute {
			e.Counts, last = append(e.Counts, Count{Span: units.Span{From: o.From, To: o.To}}), last+1
		}
		e.Counts[last].Span = e.Counts[last].Covering(units.Span{From: o.From, To: o.To})
		e.Counts[last].N += o.Count
	}
	e.Noticed, e.Counts = e.Counts[0].To, mergedCounts(e.Counts, nil)
	return e
}

// FactsOf returns the detectors' facts that reach into a span. The repeats of each share the sentences of the last.
func FactsOf(episodes []*Episode, asked units.Span) (facts []recent.Fact) {
	places := map[string]int{}
	for _, e := range episodes { // the last one comes first
		if e.Symptom != OfServer || !e.Overlaps(asked) {
			continue
		}
		at, isListed := places[e.Pattern]
		if !isListed {
			at, places[e.Pattern] = len(facts), len(facts)
			facts = append(facts, e.Fact.Fact())
		}
		f := &facts[at]
		f.Identity, f.Severe = e.Pattern, f.Severe || e.Fact.Severe
		isDescribedInPart := e.Fact.Unit != "" && e.From < e.Fact.Since-margin
		f.IsRepeated, f.AtLeast = isListed || isDescribedInPart, f.AtLeast || e.AtLeast
		f.Keys, f.Programs = union(f.Keys, e.Keys...), union(f.Programs, e.Programs...)
		for _, c := range e.Counts {
			f.Add(recent.Occurrence{From: c.From, To: c.To, Count: c.N})
		}
	}
	return facts
}

// ExplanationOf describes a detector's fact. The first line of its detail says what the detector found, and each
// further line what else happened. kind selects the advice, and may be empty.
func ExplanationOf(f *recent.Fact, kind CauseKind) Explanation {
	lines := strings.Split(f.Detail, "\n")
	x := Explanation{
		Symptom: OfServer, Harm: f.Headline + ".", Cause: cmp.Or(lines[0], f.Summary), Advice: adviceByCause[kind],
		Keys: union(nil, f.Keys...), Counts: EpisodeOf(f).Counts,
	}
	if f.Neutral { // its headline only repeats its title, and its detail may leave out its summary
		x.Harm, x.Cause = "", strings.TrimSpace(f.Summary+" "+strings.TrimPrefix(lines[0]+" ", f.Summary+" "))
	}
	if f.IsRepeated {
		x.Cause = recent.LastTime + x.Cause
	}
	for _, line := range lines[1:] {
		x.Effects = append(x.Effects, Effect{Text: line})
	}
	for _, o := range f.Occurrences {
		x.Times = append(x.Times, units.Span{From: o.From, To: o.To})
	}
	x.Times = units.United(x.Times, margin)
	x.Last, x.Explained = lastOf(x.Times), lastOf(x.Times)
	return x
}
