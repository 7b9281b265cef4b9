package requests

import (
	"math"
	"slices"
)

// rule says when a figure has changed.
type rule struct {
	kind   string
	factor float64 // by which it must differ from the usual value
	least  float64 // the difference that a whole episode must add up to, as a count or in µs
	margin float64 // only for durations: the least difference of the means, in µs
	warmUp int     // how many steps it takes to know the usual value
	basis  float64 // and how many durations
	fall   float64 // the factor by which it must be lower; 0 if decreases aren't reported
	slight float64 // a lower mean, in µs, is a change only if the usual value has a solidBasis
}

var rules = [figureCount]rule{
	expiredFigure:   {kind: "expired", factor: 3, least: 0.5, warmUp: 6},
	failedFigure:    {kind: "failed", factor: 3, least: 5, warmUp: 6},
	cancelledFigure: {kind: "cancelled", factor: 3, least: 10, warmUp: 6},
	rateFigure:      {kind: "rate", factor: 1.6, least: 30, warmUp: 6, fall: 1.6},
	commitFigure:    {kind: "commit", factor: 3, least: 2e6, margin: 50e3, warmUp: 3},
	holdFigure:      {kind: "hold", factor: 2, least: 2e6, margin: 20e3, warmUp: 3, basis: 6, fall: 4},
	waitFigure:      {kind: "wait", factor: 3, least: 5e6, margin: 20e3, warmUp: 3, slight: 250e3},
}

// mildCommits finds smaller slowdowns than the rule for commitFigure. A busy machine causes those too, so they are never harmful.
var mildCommits = rule{factor: 3, least: 0.5e6, margin: 10e3, warmUp: 3}

func (r *rule) isDuration() bool { return r.margin > 0 }

const (
	// memory is the weight that the earlier steps keep in the usual value with each new one.
	memory = 0.97
	// solidBasis is how many requests show that a program usually doesn't wait. A new program has none, and a few can be lucky.
	solidBasis = 100
	// maxLull is how many ordinary steps an episode can contain in a row.
	maxLull = 2
	// deviations is how many standard deviations of a random process an episode must be away from the usual value.
	deviations = 6
	// habit is how many similar episodes make each of them ordinary, if there is also one for every habitSteps.
	habit      = 5
	habitSteps = 36
	// similarFactor is how much two similar episodes can differ in size.
	similarFactor = 3.0
	// calmPauses is how many of its longest pauses must fit into the calm before a habit for it to be new.
	calmPauses = 3

	// Durations have shrunk if at least minShrunk of them were shrinkFactor times shorter than usual, and if fewer than one in
	// rarelyShort earlier steps had short ones. A program that mostly finds nothing to do has such steps all the time.
	minShrunk    = 15
	shrinkFactor = 10
	rarelyShort  = 20
)

// episode is a run of steps, from first until before end, in which a figure was unusual.
type episode struct {
	first, end int
	ratio
	usual float64
	basis float64 // the time or the count behind usual
}

func (e *episode) excess() float64 { return e.sum - e.usual*e.per }

func (e *episode) fell() bool { return e.excess() < 0 }

// direction is 1 for a value far above the usual one, -1 for one far below, and otherwise 0.
func (r *rule) direction(v ratio, usual float64) int {
	switch {
	case v.per == 0:
		return 0
	case v.value() > max(r.factor*usual, usual+r.margin):
		return 1
	case r.fall > 0 && r.fall*v.value() < usual:
		return -1
	}
	return 0
}

// find returns the episodes from a step on. Each step is compared with the ordinary ones before it.
func (r *rule) find(values []ratio, from int) (found []episode) {
	var usual ratio
	var ordinary []ratio
	for i := from; i < len(values); i++ {
		if values[i].per == 0 {
			continue
		}
		knowsUsual := len(ordinary) >= r.warmUp && usual.per >= r.basis
		if knowsUsual && r.direction(values[i], usual.value()) != 0 {
			e := r.follow(values, i, usual.value())
			e.basis = usual.per
			e, beginsLater := r.withoutFringes(e, values)
			if !beginsLater && r.isChange(&e, ordinary) {
				// A lasting change must not hide a later one, but the way back to normal is none.
				later := r.find(values[:e.end-1], i+1)
				found = append(found, e)
				found = append(found, slices.DeleteFunc(later, func(l episode) bool { return l.fell() != e.fell() })...)
				i = e.end - 1
				continue
			}
		}
		usual = ratio{memory * usual.sum, memory * usual.per}.plus(values[i])
		ordinary = append(ordinary, values[i])
	}
	return found
}

// follow returns the episode that begins with an unusual step. It can be empty.
func (r *rule) follow(values []ratio, first int, usual float64) episode {
	e := episode{first: first, end: first, usual: usual}
	direction := r.direction(values[first], usual)
	var sum ratio
	for i := first; i < len(values) && i-e.end <= maxLull; i++ {
		sum = sum.plus(values[i])
		if r.direction(values[i], usual) == direction {
			e.end, e.ratio = i+1, sum
		}
	}
	onlyPauses := direction < 0 && r.direction(e.ratio, usual) >= 0 // batches in between have made up for them
	if onlyPauses {
		return episode{}
	}
	if direction < 0 && r.isDuration() {
		e.trimToShrunk(values)
	}
	return e
}

// withoutFringes ends a rise with its peak, unless the time after the peak is a change by itself. It judges the time before the peak
// in the same way. If the usual value is low by chance, ordinary steps would otherwise prolong a real surge indefinitely.
func (r *rule) withoutFringes(e episode, values []ratio) (_ episode, beginsLater bool) {
	if r.fall == 0 || e.excess() <= 0 { // every failure or wait counts, because there are usually none
		return e, false
	}
	peak := e.peak(values)
	isFringe := func(part episode) bool {
		return part.end-part.first > maxLull && peak.value() > similarFactor*part.value() && !r.isClear(&part)
	}
	if isFringe(e.part(values, peak.end, e.end)) {
		e = e.part(values, e.first, peak.end)
	}
	return e, isFringe(e.part(values, e.first, peak.first))
}

func (e *episode) part(values []ratio, first, end int) episode {
	return episode{first, end, sumOf(values[first:end]), e.usual, e.basis}
}

// peak returns the run of steps that exceeds the episode's mean by the most.
func (e *episode) peak(values []ratio) episode {
	first, end, start := e.first, e.end, e.first
	var most, excess float64
	for i := e.first; i < e.end; i++ {
		excess += values[i].sum - e.value()*values[i].per
		switch {
		case excess <= 0:
			start, excess = i+1, 0
		case excess > most:
			first, end, most = start, i+1, excess
		}
	}
	return e.part(values, first, end)
}

// trimToShrunk leaves out the steps at both ends in which only some durations had shrunk. The others would dominate the mean.
func (e *episode) trimToShrunk(values []ratio) {
	isMixed := func(v ratio) bool { return shrinkFactor*v.value() > e.usual }
	for e.first < e.end && isMixed(values[e.first]) {
		e.first++
	}
	for e.first < e.end && isMixed(values[e.end-1]) {
		e.end--
	}
	e.ratio = sumOf(values[e.first:e.end])
}

// isChange reports whether an episode stands out from the ordinary steps before it.
func (r *rule) isChange(e *episode, ordinary []ratio) bool {
	if !e.fell() {
		mayBeUsual := e.basis < solidBasis && e.value() < r.slight
		return !mayBeUsual && r.isClear(e)
	}
	low := 0
	for _, v := range ordinary {
		if r.direction(v, e.usual) < 0 {
			low++
		}
	}
	if !r.isDuration() {
		return 2*low < len(ordinary) && r.isClear(e) // otherwise a batch has raised the usual rate
	}
	hasShrunk := e.per >= minShrunk && shrinkFactor*e.value() <= e.usual && e.usual-e.value() >= r.margin
	return hasShrunk && rarelyShort*low < len(ordinary)
}

// isClear reports whether an episode is too large to be chance. It assumes Poisson arrivals and exponential durations, and that
// the usual value can itself be low by chance.
func (r *rule) isClear(e *episode) bool {
	deviation := math.Sqrt(e.usual * e.per)
	if r.isDuration() {
		deviation = e.usual * (math.Sqrt(e.per) + 1) // the sum of a few durations has a long tail
	}
	deviation *= math.Sqrt(1 + e.per/max(1, e.basis))
	return math.Abs(e.excess()) >= max(r.least, r.least/2+deviations*deviation)
}

// splitHabits separates the episodes that happen all the time, such as the burst of a task that runs every minute.
func splitHabits(all []episode, steps int) (rare, habits []episode) {
	for _, e := range all {
		similar := 0
		for _, other := range all {
			if isWithin(similarFactor, other.excess(), e.excess()) {
				similar++
			}
		}
		if similar >= max(habit, steps/habitSteps) {
			habits = append(habits, e)
		} else {
			rare = append(rare, e)
		}
	}
	return rare, habits
}

// isWithin reports whether two numbers have the same sign, and differ by less than a factor.
func isWithin(factor, a, b float64) bool { return 1/factor < a/b && a/b < factor }

// join returns one episode that spans several, and the longest pause between them.
func join(episodes []episode, values []ratio) (joined episode, longestPause int) {
	joined = episodes[0]
	for _, e := range episodes {
		longestPause = max(longestPause, e.first-joined.end)
		joined.end = max(joined.end, e.end)
	}
	joined.ratio = sumOf(values[joined.first:joined.end])
	return joined, longestPause
}

// episodesOf returns the episodes of a figure that are worth listing. A habit is listed as one episode if its failures or waits
// began after a long calm, or from when it got much worse.
func episodesOf(f figure, values []ratio) []episode {
	all := rules[f].find(values, 0)
	rare, habits := splitHabits(all, len(values))
	alwaysMatters := f == expiredFigure || f == commitFigure
	if alwaysMatters || len(habits) == 0 {
		return all
	}
	joined, longestPause := join(habits, values)
	doesHarm := f == failedFigure || f == waitFigure
	if doesHarm && isLongCalm(values[:joined.first], longestPause) {
		return append(rare, joined)
	}
	if worse := worsened(habits); len(worse) >= habit && f != rateFigure {
		joined, _ = join(worse, values)
		rare = append(rare, joined)
	}
	if rules[f].isDuration() {
		rules[f].compareWithHabits(rare, habits)
	}
	return rare
}

// timeoutPause is the longest time between two timeouts that keep occurring. It allows for waits of a few minutes.
const timeoutPause = 3 * minute

// sustainedTimeouts returns the episodes in which timeouts kept occurring, whatever was usual before.
func sustainedTimeouts(timeouts []ratio, step int64) (found []episode) {
	for i, v := range timeouts {
		if v.value()*timeoutPause < 1 {
			continue
		}
		continues := len(found) > 0 && int64(i-found[len(found)-1].end)*step < timeoutPause
		if !continues {
			found = append(found, episode{first: i})
		}
		last := &found[len(found)-1]
		last.end = i + 1
		last.ratio = last.plus(v)
	}
	return slices.DeleteFunc(found, func(e episode) bool {
		return e.sum < rules[failedFigure].least || int64(e.end-e.first)*step < lastingTime
	})
}
