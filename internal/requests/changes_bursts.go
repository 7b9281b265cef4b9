package requests

import (
	"math"
	"slices"
)

// earlierBursts is how many similar bursts make the next one ordinary. A single one may have been an incident too.
const earlierBursts = 2

// canRecur reports whether the finding may be one of a program's regular bursts.
func (f *finding) canRecur() bool {
	hasBursts := f.figure == waitFigure || f.figure == holdFigure || f.figure == failedFigure
	return hasBursts && !f.fell() && !f.sustained
}

// continuesBursts reports whether similar bursts led up to the finding, unless they have only just begun.
// earlier has the steps of past.
func (f *finding) continuesBursts(earlier []ratio, past, around window) bool {
	starts := append(f.similarBursts(earlier, past), f.similarBursts(f.values[:f.first], around)...)
	if len(starts) < earlierBursts {
		return false
	}
	first, last := starts[0], starts[len(starts)-1]
	period := (last - first) / int64(len(starts)-1)
	hadStopped := f.From-last > calmPauses*period
	stepsBefore := max(0, first-around.From) / around.step
	return !hadStopped && !isLongCalm(f.values[:stepsBefore], int(period/around.step))
}

// similarBursts returns the start of each episode in a window that has about the finding's size.
func (f *finding) similarBursts(values []ratio, w window) (starts []int64) {
	end := 0
	for _, e := range rules[f.figure].find(values, 0) {
		if e.first >= end && f.resembles(e) {
			starts = append(starts, w.From+int64(e.first)*w.step)
			end = e.end
		}
	}
	return starts
}

// resembles reports whether the finding has about an episode's size, or may still reach it.
func (f *finding) resembles(e episode) bool {
	mayGrow := f.end+maxLull >= len(f.values)
	return isWithin(similarFactor, e.excess(), f.excess()) || mayGrow && e.excess() > f.excess()
}

// isUsualBurst reports whether an explained finding is a regular burst. Timeouts and rejections never are.
func (f *finding) isUsualBurst() bool {
	return f.recurs && (f.figure != failedFigure || f.hasOnlyTries())
}

// hasUsualWaits reports whether waits stand out only because the steps just before them were unusually quiet.
func (f *finding) hasUsualWaits(earlier []ratio) bool {
	if f.figure != waitFigure {
		return false
	}
	typical, isKnown := medianOf(slices.DeleteFunc(slices.Clone(earlier), ratio.isEmpty), rules[waitFigure].warmUp)
	return isKnown && rules[waitFigure].direction(f.ratio, typical) == 0
}

// isLongCalm reports whether a row was in use for so long before some bursts that they are new. pause is in steps.
func isLongCalm(before []ratio, pause int) bool {
	calm := 0
	for _, v := range before {
		hasAppeared := calm > 0 || !v.isEmpty()
		if hasAppeared && v.per > 0 {
			calm++
		}
	}
	return calm >= max(habitSteps, calmPauses*pause)
}

// worsened returns the habits that are much larger than the first ones.
func worsened(habits []episode) []episode {
	usual := 0.0
	for _, e := range habits[:min(len(habits), habit)] {
		usual = max(usual, math.Abs(e.excess()))
	}
	return slices.DeleteFunc(slices.Clone(habits), func(e episode) bool { return e.excess() < similarFactor*usual })
}

// compareWithHabits makes the earlier bursts the usual value of each episode that has much longer durations.
func (r *rule) compareWithHabits(rare, habits []episode) {
	for i := range rare {
		var bursts ratio
		for _, h := range habits {
			if h.end <= rare[i].first {
				bursts = bursts.plus(h.ratio)
			}
		}
		if r.direction(rare[i].ratio, bursts.value()) > 0 {
			rare[i].usual = max(rare[i].usual, bursts.value())
		}
	}
}
