package requests

import (
	"cmp"
	"math"
	"slices"
)

const (
	// maxChanges limits the changes of a range, and maxCandidates the findings that are examined for them.
	maxChanges    = 60
	maxCandidates = 4 * maxChanges

	// A change is lasting if it has lastingSteps of the finest steps. A busy machine causes shorter ones.
	lastingSteps = 3
	lastingTime  = lastingSteps * 10 * second
	// largeFactor is how many times a rule's least difference makes a change large.
	largeFactor = 5

	// emptyHold is the longest mean hold that may be only a round trip, and harmfulCommit the shortest mean commit that is a
	// problem. Both are in µs.
	emptyHold     = 20e3
	harmfulCommit = 250e3
)

// finding is an episode of one row, with what explains it.
type finding struct {
	episode
	Span
	figure    figure
	row       labels  // a program's total has no pattern, and the server has no labels
	values    []ratio // of all steps around the range
	sustained bool
	isMild    bool // found by mildCommits
	isReturn  bool
	recurs    bool
	explanation
}

func (f *finding) isTotal() bool { return f.row[programLabel] != "" && f.row[patternLabel] == "" }

// addChanges adds the changes that overlap a reading's window, the newest first, and the rollouts of its selected programs.
func (s *Store) addChanges(report *Report, r *reading) {
	w := r.watch()
	found := s.withoutOrdinary(r, w.findings())
	found = report.mostImportant(withoutDuplicates(found), maxCandidates, (*finding).isSubstantial)
	r.explain(found)
	found = slices.DeleteFunc(found, func(f *finding) bool { return f.isUsualBurst() || f.mayBeUsualTries() || s.isRoutine(r, f) })
	found = report.mostImportant(found, maxChanges, (*finding).isHarmful)
	slices.SortFunc(found, newestFirst)

	rollouts := w.rollouts()
	counted := r.around.counted(r.context)
	report.Changes = []Change{}
	for _, f := range found {
		c := f.change()
		c.Ongoing = c.To > r.now-r.step
		c.To = min(c.To, r.now)
		c.Step = r.step
		if row := w.rows[f.row]; row != nil && f.figure != rateFigure {
			c.Traffic = f.trafficText(row.ratios(rateFigure, counted, r.step))
		}
		if row := w.rows[f.row]; row != nil && f.figure == rateFigure && !f.fell() {
			c.Holds = f.holdsText(row.cells)
		}
		c.Rollout = rolloutBefore(&c, rollouts)
		report.Changes = append(report.Changes, c)
	}
	report.Rollouts = slices.DeleteFunc(rollouts, func(o Rollout) bool { return !r.has(o.At) || !w.programs[o.Program].isSelected })
}

func newestFirst(a, b *finding) int {
	return cmp.Or(cmp.Compare(b.From, a.From), cmp.Compare(a.figure, b.figure), slices.Compare(a.row[:], b.row[:]))
}

// mostImportant returns at most limit findings. The preferred ones come first, and each figure keeps its newest ones.
// It notes the time of the preferred ones that it leaves out.
func (r *Report) mostImportant(found []*finding, limit int, isPreferred func(*finding) bool) []*finding {
	slices.SortFunc(found, newestFirst)
	ranks := map[*finding]int{}
	var newer [figureCount]int
	for _, f := range found {
		ranks[f] = newer[f.figure]
		newer[f.figure]++
		if !isPreferred(f) {
			ranks[f] += len(found)
		}
	}
	slices.SortStableFunc(found, func(a, b *finding) int { return ranks[a] - ranks[b] })
	limit = min(limit, len(found))
	for _, f := range found[limit:] {
		if isPreferred(f) {
			r.Unlisted = Span{min(cmp.Or(r.Unlisted.From, f.From), f.From), max(r.Unlisted.To, f.To)}
		}
	}
	return found[:limit]
}

func (f *finding) change() Change {
	c := Change{
		Span: f.Span, Kind: rules[f.figure].kind, Program: f.row[programLabel], Text: f.text() + f.remark(),
		Harmful: f.isHarmful(), Fell: f.fell(), Sustained: f.sustained, WholeProgram: f.isTotal(),
		Single: f.outlier() != nil, OnlyTries: f.hasOnlyTries(), Mild: f.isMild,
		OnlyRejected: f.figure == failedFigure && f.total.Rejected == f.total.Failed(),
	}
	c.Namespace, c.Pattern = f.place()
	for _, v := range f.values[f.first:f.end] {
		count := int64(v.sum)
		if rules[f.figure].isDuration() {
			count = int64(v.per)
		}
		c.Steps = append(c.Steps, count)
		c.Count += count
	}
	if !f.fell() { // those that remain aren't the cause of a fall
		f.blame(&c)
	}
	return c
}

// isHarmful reports whether requests have failed, locks have expired or protected nothing, or a program was slowed down for long.
func (f *finding) isHarmful() bool {
	switch {
	case f.isFailure():
		return true
	case f.figure == rateFigure, f.isMild, f.isReturn, f.duringGap, f.duringSlowCommits:
		return false
	case f.fell():
		return f.holdsVanished()
	case f.figure == holdFigure && f.outlier() != nil: // if one long hold harms anybody, their waits or failures say so
		return false
	case f.figure == commitFigure && f.value() < harmfulCommit:
		return false
	}
	return f.isLasting()
}

func (f *finding) isFailure() bool { return f.figure == failedFigure || f.figure == expiredFigure }

func (f *finding) isSubstantial() bool { return f.isFailure() || f.isLasting() }

func (f *finding) holdsVanished() bool {
	return f.figure == holdFigure && f.fell() && f.value() <= emptyHold
}

// isLasting reports whether a finding is more than a hiccup. The steps of a long range hide how long it took, so its size decides there.
func (f *finding) isLasting() bool {
	if f.end-f.first >= lastingSteps {
		return true
	}
	return f.To-f.From >= lastingTime && f.isLarge() && f.outlier() == nil
}

func (f *finding) isLarge() bool { return math.Abs(f.excess()) >= largeFactor*rules[f.figure].least }
