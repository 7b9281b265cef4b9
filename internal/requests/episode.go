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
	falls  bool    // a fall is a change too
}

var rules = [figureCount]rule{
	expiredFigure:   {kind: "expired", factor: 3, least: 0.5},
	failedFigure:    {kind: "failed", factor: 3, least: 5, warmUp: 6},
	cancelledFigure: {kind: "cancelled", factor: 3, least: 10, warmUp: 6},
	rateFigure:      {kind: "rate", factor: 1.6, least: 30, warmUp: 6, falls: true},
	commitFigure:    {kind: "commit", factor: 3, least: 2e6, margin: 50e3, warmUp: 3},
	holdFigure:      {kind: "hold", factor: 2, least: 2e6, margin: 20e3, warmUp: 3},
	waitFigure:      {kind: "wait", factor: 3, least: 5e6, margin: 20e3, warmUp: 3},
}

func (r *rule) isDuration() bool { return r.margin > 0 }

const (
	// memory is the weight that the earlier steps keep in the usual value with each new one.
	memory = 0.97
	// maxLull is how many ordinary steps an episode can contain in a row.
	maxLull = 2
	// deviations is how many standard deviations of a random process an episode must be away from the usual value.
	deviations = 6
	// habit is how many similar episodes make each of them ordinary, if there is also one for every habitSteps.
	habit      = 5
	habitSteps = 36
	// similarFactor is how much two similar episodes can differ in size.
	similarFactor = 3.0
)

// episode is a run of steps, from first until before end, in which a figure was unusual.
type episode struct {
	first, end int
	ratio
	usual float64
}

func (e *episode) excess() float64 { return e.sum - e.usual*e.per }

// direction is 1 for a value far above the usual one, -1 for one far below, and otherwise 0.
func (r *rule) direction(v ratio, usual float64) int {
	switch {
	case v.per == 0:
		return 0
	case v.value() > max(r.factor*usual, usual+r.margin):
		return 1
	case r.falls && r.factor*v.value() < usual:
		return -1
	}
	return 0
}

// find returns the episodes from a step on. Each step is compared with the ordinary ones before it.
func (r *rule) find(values []ratio, from int) (found []episode) {
	var usual ratio
	known := 0
	for i := from; i < len(values); i++ {
		if values[i].per == 0 {
			continue
		}
		if known >= r.warmUp && r.direction(values[i], usual.value()) != 0 {
			e := r.follow(values, i, usual.value())
			if r.isClear(&e) {
				found = append(found, e)
				if r.warmUp > 0 { // a lasting change must not hide a later one
					found = append(found, r.find(values[:e.end-1], i+1)...)
				}
				i = e.end - 1
				continue
			}
		}
		usual = ratio{memory * usual.sum, memory * usual.per}.plus(values[i])
		known++
	}
	return found
}

// follow returns the episode that begins with an unusual step.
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
	return e
}

// isClear reports whether an episode is too large to be chance. It assumes Poisson arrivals and exponential durations.
func (r *rule) isClear(e *episode) bool {
	deviation := math.Sqrt(e.usual * e.per)
	if r.isDuration() {
		deviation = e.usual * math.Sqrt(e.per)
	}
	return math.Abs(e.excess()) >= max(r.least, r.least/2+deviations*deviation)
}

// withoutHabits removes the episodes that happen all the time, such as the burst of a task that runs every minute.
func withoutHabits(all []episode, steps int) []episode {
	return slices.DeleteFunc(slices.Clone(all), func(e episode) bool {
		similar := 0
		for _, other := range all {
			size := other.excess() / e.excess()
			if 1/similarFactor < size && size < similarFactor {
				similar++
			}
		}
		return similar >= max(habit, steps/habitSteps)
	})
}
