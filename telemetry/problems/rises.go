package problems

import (
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// A share has risen if its odds are riseFactor times those of the baseline, and it is leastRise higher.
	riseFactor = 4
	leastRise  = 0.05
	// The marked calls must also be frequentFactor times as frequent, or only the others have become rarer.
	frequentFactor = 1.5
	// certainty is the log-likelihood ratio that rules out chance, beyond the logarithm of the number of calls.
	// That second part grows because more calls give chance more opportunities.
	certainty = 5
	// leastBaseline is how many calls it takes to know what is usual. It also takes a minute.
	leastBaseline = 5
)

// tally counts the calls of some time, and those among them that have a property.
type tally struct{ marked, all, steps float64 }

func (t tally) plus(other tally) tally {
	return tally{t.marked + other.marked, t.all + other.all, t.steps + other.steps}
}

func (t tally) share() float64 { return min(1, t.marked/t.all) }

// likelihood returns the log-likelihood of the tally under its own share.
func (t tally) likelihood() float64 {
	p := t.share()
	if p == 0 || p == 1 {
		return 0
	}
	return t.all * (p*math.Log(p) + (1-p)*math.Log(1-p))
}

// evidenceOfRise returns how unlikely it is that a higher share is chance, or 0 if it isn't clearly higher.
func evidenceOfRise(before, during tally, least float64) float64 {
	if during.all == 0 || during.marked < sustained {
		return 0
	}
	was, is := before.share(), during.share()
	isHigher := is >= was+least && is*(1-was) >= riseFactor*was*(1-is)
	usualPerStep := (before.marked + math.Sqrt(before.marked)) / before.steps // a short baseline can be low by chance
	isMoreFrequent := during.marked/during.steps >= frequentFactor*usualPerStep
	if !isHigher || !isMoreFrequent {
		return 0
	}
	return before.likelihood() + during.likelihood() - before.plus(during).likelihood()
}

// rises returns the times in which the marked calls were a much larger share of all calls than before.
// Errors, failed tries, short waits, hold times and settings all use it.
func (j *judgment) rises(marked, all []*Call, least float64) (times []units.Span) {
	first := int64((j.Now - Lookback) / Step)
	steps := make([]tally, int64(Lookback/Step)+1)
	window := units.Span{From: j.Now - Lookback, To: j.Now}
	for _, c := range endedIn(marked, window) {
		steps[int64(c.To/Step)-first].marked += c.Weight
	}
	for _, c := range endedIn(all, window) {
		steps[int64(c.To/Step)-first].all += c.Weight
	}

	began := slices.IndexFunc(steps, func(s tally) bool { return s.all > 0 })
	for i := max(0, began); i < len(steps); i++ {
		steps[i].steps = 1
	}

	for {
		from, to, isFound := strongestRise(steps, least)
		if !isFound {
			return times
		}
		whole := units.Span{From: units.Millis(first+int64(from)) * Step, To: units.Millis(first+int64(to)+1)*Step - 1}
		times = append(times, spanOf(endedIn(marked, whole)))
		clear(steps[from : to+1]) // keep it out of later baselines
	}
}

// strongestRise returns the run of steps that differs most from all steps before it.
func strongestRise(steps []tally, least float64) (from, to int, isFound bool) {
	var total, before tally
	for _, s := range steps {
		total = total.plus(s)
	}
	best := certainty + math.Log(max(1, total.all))
	for start, s := range steps {
		var during tally
		canStart := s.marked > 0 && before.all >= leastBaseline && before.steps >= float64(minute/Step)
		for end := start; canStart && end < len(steps); end++ {
			during = during.plus(steps[end])
			if steps[end].marked == 0 {
				continue
			}
			if evidence := evidenceOfRise(before, during, least); evidence > best {
				best, from, to, isFound = evidence, start, end, true
			}
		}
		before = before.plus(s)
	}
	return from, to, isFound
}
