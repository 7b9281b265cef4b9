package requests

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/grouping"
)

const (
	// maxWatched is how many pairs of a pattern and a program are searched for changes.
	maxWatched = 128
	// maxChanges limits the changes of a range. Each kind keeps its newest ones.
	maxChanges = 60
	// routineFactor is how much the failed tries of a scheduled task can differ from one hour to the next.
	routineFactor = 1.5
)

// Recent returns the changes since a time, the newest first, and the times whose requests are unknown. It leaves out the failed
// tries of scheduled tasks.
func (s *Store) Recent(from time.Time, within scope.Scope) (changes []Change, gaps []Span) {
	s.reading.Lock()
	defer s.reading.Unlock()
	r := s.newReading(Query{From: from, To: time.Now(), Within: within})
	changes = slices.DeleteFunc(r.changes(), func(c Change) bool { return s.isRoutine(r, &c) })
	return changes, r.period().Gaps
}

// isRoutine reports whether a program had about as many failed tries an hour before a burst of failures. Tasks that run every 10 to
// 60 minutes are too rare to be seen as a habit.
func (s *Store) isRoutine(r *reading, c *Change) bool {
	isBurst := c.Kind == rules[failedFigure].kind && c.To-c.From <= minute
	if !isBurst {
		return false
	}
	row := labels{namespaceLabel: c.Namespace, patternLabel: c.Pattern, programLabel: c.Program}
	then := s.window(Span{c.From - hour - r.step, c.To - hour + r.step})
	var tries int64
	for _, b := range s.read(then) {
		r.each(b, clientsTable, func(l labels, s *sums) {
			if l.first(programLabel+1) == row {
				tries += s.FailedTries
			}
		})
	}
	return isWithin(routineFactor, float64(tries), float64(c.Count))
}

// finding is an episode of one row, with what explains it.
type finding struct {
	episode
	Span
	figure figure
	row    labels
	rank   int // among those of its figure

	total                  sums
	ofPattern              int64 // the figure's sum for all programs
	clients, keys, holders shares
}

// changes returns the changes that overlap the window, the newest first.
func (r *reading) changes() []Change {
	found := r.findings()
	slices.SortFunc(found, func(a, b *finding) int {
		return cmp.Or(cmp.Compare(a.figure, b.figure), cmp.Compare(b.From, a.From), slices.Compare(a.row[:], b.row[:]))
	})
	for i := 1; i < len(found); i++ {
		if found[i].figure == found[i-1].figure {
			found[i].rank = found[i-1].rank + 1
		}
	}
	slices.SortStableFunc(found, func(a, b *finding) int { return cmp.Compare(a.rank, b.rank) })
	found = found[:min(len(found), maxChanges)]
	for _, b := range r.context {
		r.explain(b, slices.DeleteFunc(slices.Clone(found), func(f *finding) bool { return !f.has(b.start) }))
	}
	slices.SortStableFunc(found, func(a, b *finding) int { return cmp.Or(cmp.Compare(b.From, a.From), cmp.Compare(a.figure, b.figure)) })
	gaps := periodOf(Span{max(r.around.From, r.knownSince), min(r.around.To, r.now)}, r.context).Gaps
	changes := []Change{}
	for _, f := range found {
		c := f.change()
		c.Text += f.caveat(gaps, found, r.step)
		c.To, c.Ongoing = min(c.To, r.now), c.To > r.now-r.step
		changes = append(changes, c)
	}
	return changes
}

func (r *reading) findings() (found []*finding) {
	w := r.around
	rows, server := r.watchedRows(), newSeries(w)
	merged := map[labels][]int{} // the steps in which a row "other" may have the requests of a watched row
	for _, b := range r.context {
		r.each(b, clientsTable, func(l labels, s *sums) {
			server[w.index(b)].add(s)
			switch row := l.first(programLabel + 1); {
			case rows[row] != nil:
				rows[row][w.index(b)].add(s)
			case l[patternLabel] == "":
				merged[labels{}] = append(merged[labels{}], w.index(b))
			case l[programLabel] == "":
				merged[row] = append(merged[row], w.index(b))
			}
		})
	}

	search := func(row labels, f figure, values []ratio) {
		for _, e := range episodesOf(f, values) {
			span := Span{w.From + int64(e.first)*w.step, w.From + int64(e.end)*w.step}
			if span.overlaps(r.Span) {
				found = append(found, &finding{episode: e, Span: span, figure: f, row: row})
			}
		}
	}
	counted := w.counted(r.context)
	if r.knownSince > w.From { // a new server's silence before its first client says nothing about what is usual
		firstUsed := slices.IndexFunc(server, func(c cell) bool { return c != cell{} })
		clear(counted[:max(0, firstUsed)])
	}
	search(labels{}, commitFigure, server.ratios(commitFigure, counted, w.step))
	for row, cells := range rows {
		known := slices.Clone(counted)
		for _, i := range slices.Concat(merged[labels{}], merged[row.first(programLabel)]) {
			if cells[i] == (cell{}) {
				known[i] = 0
			}
		}
		for f := range figureCount {
			if f != commitFigure {
				search(row, f, cells.ratios(f, known, w.step))
			}
		}
	}
	return found
}

// episodesOf returns the episodes of a figure that are worth listing.
func episodesOf(f figure, values []ratio) []episode {
	all := rules[f].find(values, 0)
	rare, habits := splitHabits(all, len(values))
	switch f {
	case expiredFigure, commitFigure: // these matter however often they recur
		return all
	case failedFigure:
		return append(rare, newHabit(habits, values)...)
	}
	return rare
}

// watchedRows returns an empty series for the heaviest pairs of a pattern and a program.
func (r *reading) watchedRows() map[labels]series {
	weights := maps.Clone(r.weights)
	maps.DeleteFunc(weights, func(l labels, _ int64) bool {
		return l[patternLabel] == "" || l[programLabel] == ""
	})
	rows := map[labels]series{}
	for _, l := range heaviestFirst(weights)[:min(len(weights), maxWatched)] {
		rows[l] = newSeries(r.around)
	}
	return rows
}

// explain adds a bucket to the findings of its time.
func (r *reading) explain(b *bucket, found []*finding) {
	if len(found) == 0 {
		return
	}
	for which := range tableCount {
		r.each(b, which, func(l labels, s *sums) {
			for _, f := range found {
				if f.figure != commitFigure && f.row.patternID() == l.patternID() {
					f.add(which, l, s)
				}
			}
		})
	}
}

// add adds a row of the finding's pattern.
func (f *finding) add(which int, l labels, s *sums) {
	amount, isOwn := amountOf(s, f.figure), l[programLabel] == f.row[programLabel]
	if which == clientsTable {
		f.ofPattern += amount
	}
	switch {
	case which == clientsTable && isOwn:
		f.total.add(s)
		f.clients = f.clients.with(l[clientLabel], amount)
	case which == keysTable && f.figure != failedFigure:
		f.keys = f.keys.with(l[keyLabel], amount)
	case which == blockersTable && isOwn && f.figure == failedFigure:
		f.keys = f.keys.with(l[keyLabel], amount)
		f.holders = f.holders.with(l[holderLabel], amount)
	}
}

func (f *finding) change() Change {
	sum := int64(f.sum)
	c := Change{
		Span: f.Span, Kind: rules[f.figure].kind, Text: f.text(), Count: sum,
		Namespace: f.row[namespaceLabel], Pattern: f.row[patternLabel], Program: f.row[programLabel],
	}
	if rules[f.figure].isDuration() {
		c.Count = int64(f.per)
	}
	if f.excess() < 0 { // those that remain aren't the cause of a fall
		return c
	}
	nearlyAll := sum * 4 / 5 // one of two equal pods always has more than half
	c.Client, c.Key = f.clients.above(nearlyAll), f.keys.above(f.ofPattern-(sum+1)/2)
	if h := f.outlier(); h != nil {
		c.Key = h.maxKey
	}
	if f.figure == failedFigure {
		var programs shares
		maps.DeleteFunc(f.holders, func(holder string, _ int64) bool { return strings.HasPrefix(holder, "\t") })
		for holder, n := range f.holders {
			programs = programs.with(grouping.Program(holder), n)
		}
		c.Key, c.Holder = f.keys.above(sum/2), cmp.Or(f.holders.above(nearlyAll), programs.above(sum/2))
	}
	return c
}

// caveat says if the server was slow or down for much of the finding's time, so that its program doesn't get the blame.
func (f *finding) caveat(gaps []Span, all []*finding, step int64) string {
	explains := func(disruption Span) bool {
		disruption.From = floor(disruption.From, step)
		disruption.To += 2 * step // for the clients to return, and their leases to end
		common := min(f.To, disruption.To) - max(f.From, disruption.From)
		return 2*common >= f.To-f.From
	}
	isSlowServer := func(other *finding) bool {
		return other.figure == commitFigure && other.overlaps(f.Span) && explains(other.Span)
	}
	switch {
	case slices.ContainsFunc(gaps, explains):
		return " A failover or an outage at that time may be the cause."
	case f.figure != commitFigure && slices.ContainsFunc(all, isSlowServer):
		return " The server's slow commits at that time may be the cause."
	}
	return ""
}

// outlier returns the finding's durations if the longest explains much of it. Their mean would then suggest that all were slow.
func (f *finding) outlier() *histogram {
	var h *histogram
	switch {
	case f.total.times == nil:
		return nil
	case f.figure == holdFigure:
		h = &f.total.times.hold
	case f.figure == waitFigure:
		h = &f.total.times.wait
	}
	if h == nil || 4*float64(h.max) < f.excess() {
		return nil
	}
	return h
}

func (f *finding) text() string {
	if h := f.outlier(); h != nil {
		return fmt.Sprintf("A %s ended after %s. The average had been %s.", rules[f.figure].kind, durationText(float64(h.max)), durationText(f.usual))
	}
	slower := func(what string) string {
		return fmt.Sprintf("%s took %s on average, up from %s.", what, durationText(f.value()), durationText(f.usual))
	}
	more := func(verb string) string {
		return fmt.Sprintf("%.0f of %d requests %s, up from %s.", f.sum, f.total.Requests, verb, rateText(f.usual))
	}
	switch f.figure {
	case commitFigure:
		return slower("Committing a grant, including the wait for earlier commits,")
	case holdFigure:
		return slower("Holds")
	case waitFigure:
		return slower("Waits")
	case failedFigure:
		return more(failureVerb(&f.total.Outcomes))
	case cancelledFigure:
		return more("were cancelled")
	case expiredFigure:
		if f.sum == 1 {
			return "A lock expired before it was released."
		}
		return fmt.Sprintf("%.0f locks expired before they were released.", f.sum)
	}
	if f.excess() < 0 {
		return fmt.Sprintf("Requests fell from %s to %s.", rateText(f.usual), rateText(f.value()))
	}
	return fmt.Sprintf("Requests rose from %s to %s.", rateText(f.usual), rateText(f.value()))
}

func failureVerb(o *Outcomes) string {
	switch o.Failed() {
	case o.FailedTries:
		return "found the lock taken"
	case o.Timeouts:
		return "timed out"
	case o.Rejected:
		return "were rejected"
	}
	return "failed"
}

func rateText(perMilli float64) string {
	switch {
	case perMilli == 0:
		return "none"
	case perMilli*minute < 1:
		return "almost none"
	case perMilli*second < 1:
		return numberText(perMilli*minute) + " a minute"
	}
	return numberText(perMilli*second) + " a second"
}

func durationText(micros float64) string {
	switch ms := micros / 1000; {
	case ms < second:
		return numberText(ms) + " ms"
	case ms < 2*minute:
		return numberText(ms/second) + " s"
	case ms < 2*hour:
		return numberText(ms/minute) + " min"
	default:
		return numberText(ms/hour) + " h"
	}
}

// numberText has a decimal only below 10.
func numberText(n float64) string {
	if n >= 10 {
		n = math.Round(n)
	}
	return strconv.FormatFloat(math.Round(10*n)/10, 'f', -1, 64)
}
