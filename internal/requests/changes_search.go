package requests

import (
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/internal/grouping"
)

const (
	// maxWatched is how many programs are searched for changes, and how many pairs of a pattern and a program.
	maxWatched = 128
	// maxParts is how many patterns of a program can have the same change before it is listed for the whole program.
	maxParts = 3
	// mostOfTotal is how much of the change in a program's total its patterns must explain to be listed instead.
	mostOfTotal = 0.75
)

// watch has the series in which a reading looks for changes.
type watch struct {
	*reading
	server   series
	rows     map[labels]*watchedRow // including the totals
	programs map[string]*watchedProgram
	related  map[labels][]*watchedRow // remembers relatedTo
}

type watchedRow struct {
	labels
	cells     series
	elsewhere []int64 // the requests of each step in other rows that may have counted this row's keys
}

type watchedProgram struct {
	total      *watchedRow
	patterns   []*watchedRow
	withStars  []*watchedRow // of patterns
	isSelected bool
	fleet
}

func totalOf(l labels) labels { return labels{programLabel: l[programLabel]} }

// watch reads the series of the heaviest programs and of the heaviest patterns of those.
func (r *reading) watch() *watch {
	w := &watch{
		reading: r, server: newSeries(r.around),
		rows: map[labels]*watchedRow{}, programs: map[string]*watchedProgram{}, related: map[labels][]*watchedRow{},
	}
	totals := map[labels]int64{}
	for l, weight := range r.weights {
		totals[totalOf(l)] += weight
	}
	delete(totals, labels{})
	for _, l := range heaviestFirst(totals)[:min(len(totals), maxWatched)] {
		w.programs[l[programLabel]] = &watchedProgram{total: w.addRow(l)}
	}
	for _, l := range heaviestFirst(r.weights) {
		p := w.programs[l[programLabel]]
		hasRoom := len(w.rows)-len(w.programs) < maxWatched
		if p != nil && hasRoom && !l.isRest() {
			p.patterns = append(p.patterns, w.addRow(l))
			if grouping.IsPattern(l[patternLabel]) {
				p.withStars = append(p.withStars, w.rows[l])
			}
		}
	}
	for _, b := range r.context {
		r.each(b, clientsTable, func(l labels, s *sums) { w.add(b, l, s) })
	}
	return w
}

func (w *watch) addRow(l labels) *watchedRow {
	w.rows[l] = &watchedRow{l, newSeries(w.around), make([]int64, w.around.length())}
	return w.rows[l]
}

func (w *watch) add(b *bucket, l labels, s *sums) {
	step := w.around.index(b)
	id := l.first(programLabel + 1)
	w.server[step].add(s)
	for _, row := range w.relatedTo(id) {
		row.elsewhere[step] += s.Requests
	}
	p := w.programs[l[programLabel]]
	if p == nil {
		return
	}
	p.total.cells[step].add(s)
	p.see(l[clientLabel], b.Span)
	p.isSelected = p.isSelected || w.selects(l)
	if row := w.rows[id]; row != nil && row != p.total {
		row.cells[step].add(s)
	}
}

// relatedTo returns the watched rows whose requests a new wildcard or a full table can move into a row, or out of it.
func (w *watch) relatedTo(id labels) []*watchedRow {
	list, known := w.related[id]
	if known {
		return list
	}
	for _, row := range w.candidatesFor(id) {
		if row.isRelatedTo(id) {
			list = append(list, row)
		}
	}
	if len(w.related) < maxSumRows {
		w.related[id] = list
	}
	return list
}

// candidatesFor returns the watched rows that can be related to a row. A full table has thousands of single keys, which need few comparisons.
func (w *watch) candidatesFor(id labels) []*watchedRow {
	p := w.programs[id[programLabel]]
	switch {
	case id.isRest():
		return slices.Collect(maps.Values(w.rows))
	case p == nil:
		return nil
	case grouping.IsPattern(id[patternLabel]):
		return p.patterns
	}
	return p.withStars
}

func (row *watchedRow) isRelatedTo(other labels) bool {
	pattern := row.labels[patternLabel]
	switch {
	case pattern == "":
		return other[programLabel] == ""
	case other.isRest():
		return other.mayHold(row.labels)
	case other == row.labels, other[programLabel] != row.labels[programLabel]:
		return false
	}
	return grouping.Match(pattern, other[patternLabel]) || grouping.Match(other[patternLabel], pattern)
}

// ratios returns a figure in each step, except those in which too many of the row's requests may have been counted elsewhere.
func (row *watchedRow) ratios(f figure, counted []int64, step int64) []ratio {
	values := row.cells.ratios(f, counted, step)
	for i, elsewhere := range row.elsewhere {
		mayBeMissing := elsewhere > 0 && row.cells[i] == cell{}
		mayBeTooLow := f == rateFigure && 2*elsewhere > row.cells[i][rateFigure].sum
		if mayBeMissing || mayBeTooLow {
			values[i] = ratio{}
		}
	}
	return values
}

// findings returns the episodes of all series that overlap the range.
func (w *watch) findings() []*finding {
	counted := w.around.counted(w.context)
	if w.knownSince > w.around.From { // a new server's silence before its first client says nothing about what is usual
		firstUsed := slices.IndexFunc(w.server, func(c cell) bool { return c != cell{} })
		clear(counted[:max(0, firstUsed)])
	}
	found := w.searchCommits(w.server.ratios(commitFigure, counted, w.step))
	for l, row := range w.rows {
		for _, f := range []figure{expiredFigure, holdFigure, waitFigure, cancelledFigure, rateFigure} {
			found = append(found, w.search(l, f, row.ratios(f, counted, w.step))...)
		}
		failures := w.search(l, failedFigure, row.ratios(failedFigure, counted, w.step))
		found = append(found, failures...)
		found = append(found, w.searchTimeouts(l, row.ratios(longTimeoutsFigure, counted, w.step), failures)...)
	}
	return slices.DeleteFunc(found, func(f *finding) bool { return f.hasTypicalHolds() || w.isOtherWork(f) })
}

// Two steps are comparable if their numbers of holds differ by less than the factor similarVolume.
const similarVolume = 4

// hasTypicalHolds reports whether longer holds are like those of the typical earlier step with a similar number of holds.
// A flood of short holds can lower the mean of a quiet key for a long time.
func (f *finding) hasTypicalHolds() bool {
	if f.figure != holdFigure || f.fell() {
		return false
	}
	rule, perStep := &rules[holdFigure], max(1, f.per/float64(f.end-f.first))
	similar := slices.DeleteFunc(slices.Clone(f.values[:f.first]), func(v ratio) bool { return !isWithin(similarVolume, v.per, perStep) })
	typical, isKnown := medianOf(similar, 2*rule.warmUp)
	hadFlood := slices.ContainsFunc(f.values[:f.first], func(v ratio) bool { return v.per > similarVolume*perStep })
	return hadFlood && isKnown && rule.direction(f.ratio, typical) == 0
}

func (w *watch) search(row labels, f figure, values []ratio) (found []*finding) {
	episodes := episodesOf(f, values)
	if f == failedFigure {
		addStrayFailures(episodes, values, int(minute/w.step))
	}
	for _, e := range episodes {
		if span := w.spanOf(&e); span.overlaps(w.Span) {
			found = append(found, &finding{episode: e, Span: span, figure: f, row: row, values: values})
		}
	}
	return found
}

// searchCommits returns the times with slow commits. A mild slowdown counts if it lasted for lastingTime, not counting the severe ones.
func (w *watch) searchCommits(values []ratio) []*finding {
	found := w.search(labels{}, commitFigure, values)
	for _, e := range mildCommits.find(values, 0) {
		var unlisted int64
		for i := e.first; i < e.end; i++ {
			if mildCommits.direction(values[i], e.usual) > 0 && !anyHasStep(found, i) {
				unlisted += w.step
			}
		}
		if span := w.spanOf(&e); unlisted >= lastingTime && span.overlaps(w.Span) {
			found = append(found, &finding{episode: e, Span: span, figure: commitFigure, values: values, isMild: true})
		}
	}
	return found
}

func anyHasStep(found []*finding, step int) bool {
	return slices.ContainsFunc(found, func(f *finding) bool { return f.first <= step && step < f.end })
}

// addStrayFailures extends each episode over the failures at most reach steps apart from it, if there is usually less than one a minute.
// On a rarely used key, an incident's first and last failures are too sparse to stand out by themselves.
func addStrayFailures(episodes []episode, values []ratio, reach int) {
	isFree := func(step int) bool {
		isTaken := slices.ContainsFunc(episodes, func(e episode) bool { return e.first <= step && step < e.end })
		return 0 <= step && step < len(values) && !isTaken
	}
	for i := range episodes {
		e := &episodes[i]
		if e.usual*minute >= 1 {
			continue
		}
		for step := e.first - 1; e.first-step <= reach && isFree(step); step-- {
			if values[step].sum > 0 {
				e.first = step
			}
		}
		for step := e.end; step-e.end < reach && isFree(step); step++ {
			if values[step].sum > 0 {
				e.end = step + 1
			}
		}
		e.ratio = sumOf(values[e.first:e.end])
	}
}

func (w *watch) spanOf(e *episode) Span {
	return Span{w.around.From + int64(e.first)*w.step, w.around.From + int64(e.end)*w.step}
}

// searchTimeouts returns the sustained timeouts within the range, unless most of them belong to a rise in failures.
func (w *watch) searchTimeouts(row labels, values []ratio, rises []*finding) (found []*finding) {
	for _, e := range sustainedTimeouts(values, w.step) {
		e.first = max(e.first, leadSteps)
		e.end = min(e.end, leadSteps+int(w.length()))
		e.ratio = ratio{}
		listed := 0.0
		for i := e.first; i < e.end; i++ {
			e.ratio = e.plus(values[i])
			if anyHasStep(rises, i) {
				listed += values[i].sum
			}
		}
		if 2*listed < e.sum {
			found = append(found, &finding{episode: e, Span: w.spanOf(&e), figure: failedFigure, row: row, values: values, sustained: true})
		}
	}
	return found
}

// isOtherWork reports whether a program's mean hold has changed only because it has used other keys, as during a batch. It compares
// the holds with what each pattern's earlier ones would predict, and with the typical step, which an earlier batch doesn't move.
func (w *watch) isOtherWork(f *finding) bool {
	if !f.isTotal() || f.figure != holdFigure {
		return false
	}
	rule := &rules[holdFigure]
	expected := ratio{f.usual * f.per, f.per}
	for _, row := range w.programs[f.row[programLabel]].patterns {
		before := row.cells[:f.first].holds()
		during := row.cells[f.first:f.end].holds()
		isNewWork := during.per >= rule.basis || 2*during.sum > f.sum
		switch {
		case before.per > 0:
			expected.sum += (before.value() - f.usual) * during.per
		case isNewWork:
			expected.sum += during.sum - f.usual*during.per
		}
	}
	differsFrom := func(mean float64) bool { return rule.direction(f.ratio, mean) == rule.direction(f.ratio, f.usual) }
	typical, isKnown := medianOf(f.values[:f.first], 2*rule.warmUp)
	isReal := isKnown && f.isLasting() && differsFrom(expected.value()) && differsFrom(typical)
	return !isReal
}

// medianOf returns the value of the typical step, if enough steps have one.
func medianOf(values []ratio, enough int) (median float64, isKnown bool) {
	var known []float64
	for _, v := range values {
		if v.per > 0 {
			known = append(known, v.value())
		}
	}
	if len(known) < enough {
		return 0, false
	}
	slices.Sort(known)
	return known[len(known)/2], true
}

func (s series) holds() (sum ratio) {
	for i := range s {
		sum = sum.plus(ratio{float64(s[i][holdFigure].sum), float64(s[i][holdFigure].count)})
	}
	return sum
}

// withoutDuplicates lists each incident once: for its patterns if a few of them explain it, and otherwise for its program.
func withoutDuplicates(found []*finding) []*finding {
	ofPatterns := map[labels][]*finding{}
	for _, f := range found {
		if !f.isTotal() {
			ofPatterns[totalOf(f.row)] = append(ofPatterns[totalOf(f.row)], f)
		}
	}
	isDuplicate := map[*finding]bool{}
	for _, total := range found {
		if !total.isTotal() {
			continue
		}
		parts := total.partsAmong(ofPatterns[total.row])
		if total.isExplainedBy(parts) {
			isDuplicate[total] = true
			continue
		}
		for _, f := range parts {
			common := min(f.end, total.end) - max(f.first, total.first)
			if 2*common >= f.end-f.first {
				isDuplicate[f] = true
			}
		}
	}
	return slices.DeleteFunc(found, func(f *finding) bool { return isDuplicate[f] })
}

// partsAmong returns the findings that say the same as f about some of its time.
func (f *finding) partsAmong(all []*finding) (parts []*finding) {
	for _, other := range all {
		if other.figure == f.figure && other.fell() == f.fell() && other.overlaps(f.Span) {
			parts = append(parts, other)
		}
	}
	return parts
}

func (f *finding) isExplainedBy(parts []*finding) bool {
	patterns := map[labels]bool{}
	explained := 0.0
	for _, part := range parts {
		if patterns[part.row] {
			continue
		}
		patterns[part.row] = true
		during := sumOf(part.values[f.first:f.end])
		explained += (during.sum - part.usual*during.per) / f.excess()
	}
	return len(patterns) <= maxParts && explained >= mostOfTotal
}
