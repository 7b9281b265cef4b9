package requests

import (
	"math"
	"slices"
)

const (
	// lookBack is how much earlier time shows whether a new rate or hold is really new.
	lookBack = 6 * hour
	// firstPart is the divisor for the time that a row's first level must have had. A slow start isn't what is normal.
	firstPart = 8
	// routineFactor is how much the failed tries of a scheduled task can differ from one hour to the next.
	routineFactor = 1.5
	// unseenTries is how many more failed tries the time before a change could have had by chance.
	unseenTries = 2
	// starvedShare is how many of its tries must fail for a program to be locked out.
	starvedShare = 0.8
	// startUpTime is how long after the counts begin a program's first requests may only mean that it has started too.
	startUpTime = 3 * minute
)

// withoutOrdinary drops the batches and the returns to normal, and marks what may be such a return. The steps around the range
// aren't enough for that, because they can begin in the middle of an incident.
func (s *Store) withoutOrdinary(r *reading, found []*finding) (kept []*finding) {
	found = slices.DeleteFunc(found, (*finding).isBlip)
	past := s.window(Span{r.around.From - lookBack, r.around.From})
	buckets := slices.DeleteFunc(s.read(past), func(b *bucket) bool { return b.To > r.around.From })
	rows := r.earlierSeries(past, buckets, found)
	counted := past.counted(buckets)
	for _, f := range found {
		earlier := rows[f.row].ratios(f.figure, counted, past.step)
		if f.hasUsualWaits(earlier) || f.mayBeStartUp(r.knownSince) {
			continue
		}
		f.recurs = f.canRecur() && f.continuesBursts(earlier, past, r.around)
		if f.canReturn() {
			wasUsual, wasFirst := f.compareLevel(earlier, past.step, r.step)
			if wasUsual || f.isBatch(earlier) {
				continue
			}
			f.isReturn = wasFirst
		}
		kept = append(kept, f)
	}
	return kept
}

// mayBeStartUp reports whether requests rose from none so soon after the counts began that the rise lasted longer than the silence.
func (f *finding) mayBeStartUp(countsBegan int64) bool {
	return f.figure == rateFigure && f.usual == 0 && f.From-countsBegan < min(startUpTime, f.To-f.From)
}

// canReturn reports whether the finding's figure changes in both directions.
func (f *finding) canReturn() bool { return rules[f.figure].fall > 0 }

// isBlip reports whether a finding is a small burst of requests, or a moment of short holds.
func (f *finding) isBlip() bool {
	if f.fell() {
		return f.figure == holdFigure && f.To-f.From < lastingTime
	}
	return f.figure == rateFigure && !f.isLasting() && !f.isLarge()
}

// earlierSeries reads the rows of the findings that can be a return or a regular burst.
func (r *reading) earlierSeries(past window, buckets []*bucket, found []*finding) map[labels]series {
	rows := map[labels]series{}
	for _, f := range found {
		needsPast := f.canReturn() || f.canRecur()
		if needsPast && rows[f.row] == nil {
			rows[f.row] = newSeries(past)
		}
	}
	if len(rows) == 0 {
		return nil
	}
	for _, b := range buckets {
		r.each(b, clientsTable, func(l labels, s *sums) {
			if cells := rows[totalOf(l)]; cells != nil {
				cells[past.index(b)].add(s)
			}
			if cells := rows[l.first(programLabel+1)]; cells != nil && !l.isRest() {
				cells[past.index(b)].add(s)
			}
		})
	}
	return rows
}

// compareLevel reports whether the figure had the finding's level for most of the time since its row appeared, and whether it had that
// level first.
func (f *finding) compareLevel(earlier []ratio, earlierStep, step int64) (wasUsual, wasFirst bool) {
	var known, alike int64
	for i, v := range slices.Concat(earlier, f.values[:f.first]) {
		hasAppeared := known > 0 || v.sum > 0
		if v.per == 0 || !hasAppeared {
			continue
		}
		length := step
		if i < len(earlier) {
			length = earlierStep
		}
		known += length
		if f.hasLevel(v) {
			alike += length
		}
		if alike == known && known > minute {
			wasFirst = true
		}
		if i < len(earlier) {
			wasUsual = 2*alike > known
		}
	}
	return wasUsual && 2*alike > known, wasFirst && firstPart*alike >= known
}

// hasLevel reports whether a value is closer to the finding's than to the usual one, and the finding wouldn't stand out from it.
func (f *finding) hasLevel(v ratio) bool {
	isCloser := math.Abs(v.value()-f.value()) < math.Abs(v.value()-f.usual)
	return isCloser && rules[f.figure].direction(f.ratio, v.value()) == 0
}

// isBatch reports whether a rise in requests has happened at another time too.
func (f *finding) isBatch(earlier []ratio) bool {
	if f.figure != rateFigure || f.fell() {
		return false
	}
	rule := &rules[rateFigure]
	others := slices.DeleteFunc(rule.find(f.values, 0), func(e episode) bool { return e.first < f.end && f.first < e.end })
	others = append(others, rule.find(earlier, 0)...)
	return slices.ContainsFunc(others, f.resembles)
}

func (f *finding) hasOnlyTries() bool {
	return f.figure == failedFigure && f.total.FailedTries == f.total.Failed()
}

// mayBeUsualTries reports whether failed tries stand out only because the time before them happened to have few.
func (f *finding) mayBeUsualTries() bool {
	isStarved := f.usual == 0 && f.To-f.From > minute && f.sum >= starvedShare*float64(f.total.Requests)
	if !f.hasOnlyTries() || isStarved {
		return false
	}
	e := f.episode
	e.usual += unseenTries / e.basis
	return e.fell() || !rules[failedFigure].isClear(&e)
}

// isRoutine reports whether a program had about as many failed tries an hour before a burst of them. Tasks that run every 10 to
// 60 minutes are too rare to be seen as a habit.
func (s *Store) isRoutine(r *reading, f *finding) bool {
	isBurst := f.hasOnlyTries() && f.To-f.From <= max(minute, r.step)
	if !isBurst || r.step >= hour {
		return false
	}
	slack := min(r.step, minute)
	var extraTries float64
	for _, b := range s.read(s.window(Span{f.From - hour - slack, f.To - hour + slack})) {
		extraTries -= f.usual * float64(b.To-b.From)
		r.each(b, clientsTable, func(l labels, s *sums) {
			if f.concerns(&l) && l[programLabel] == f.row[programLabel] {
				extraTries += float64(s.FailedTries)
			}
		})
	}
	return isWithin(routineFactor, extraTries, f.excess())
}
