package requests

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

const (
	// maxRows limits a Report's rows and clients, and maxDetails its keys and blockers.
	maxRows    = 200
	maxDetails = 20
	// maxChanges limits its changes.
	maxChanges = 60
	// maxSumRows limits a table while a report is summed.
	maxSumRows = 4096
	// leadSteps is how many steps before a range show its rollouts and patterns: 15 minutes of the finest.
	leadSteps = 90
)

// Query selects requests.
type Query struct {
	From, To time.Time
	Trim     bool // leaves out the time before the oldest counts
	Within   scope.Scope
	// Pattern and Program select the series, the total, the programs and the details. The rows and the changes are always complete.
	// A Pattern without a "*" is a key.
	Pattern, Program string
}

// reading is a Query that is being answered.
type reading struct {
	Query
	window
	now, knownSince units.Millis
	buckets         []*bucket // of the window
	around          window    // the window and the steps around it
	context         []*bucket // of around

	wildcards grouping.Wildcards
	filter    grouping.Filter
	standIn   string // the pattern that has counted the selected key
}

func (s *Store) newReading(q Query) *reading {
	r := &reading{Query: q, now: s.collect(true)}
	asked := units.Span{From: max(units.UnixMillis(q.From), r.now-levels[hours].kept), To: units.UnixMillis(q.To)}
	r.knownSince = s.knownSince(r.now)
	if q.Trim && r.knownSince <= asked.To {
		asked.From = max(asked.From, r.knownSince)
	}
	if asked.To >= r.now { // the current bucket may have begun just now
		asked.To = r.now + 1
	}
	asked.From = min(asked.From, asked.To)
	r.window = s.window(asked)
	if units.UnixMillis(q.From) > r.now {
		r.Span = units.Span{From: r.now, To: r.now}
	}
	r.around = r.window
	r.around.From -= leadSteps * r.step
	r.around.To = min(r.Span.To+leadSteps*r.step, r.now+1)
	r.context = s.read(r.around)
	r.buckets = slices.DeleteFunc(slices.Clone(r.context), func(b *bucket) bool { return !r.HasHalfOpen(b.start) })
	r.learnWildcards()
	r.resolvePattern()
	return r
}

// Wildcards returns the learned patterns with which a report on a range of time groups its keys.
func (s *Store) Wildcards(from, to time.Time) grouping.Wildcards {
	s.reading.Lock()
	defer s.reading.Unlock()
	return s.newReading(Query{From: from, To: to}).wildcards
}

// learnWildcards applies what any leader has learned to the whole context, so that no request seems to move from one pattern to another.
// It also groups the names that no single leader saw enough of.
func (r *reading) learnWildcards() {
	var learner grouping.Learner
	for _, b := range r.context {
		b.each(clientsTable, func(l labels, s *sums) {
			if !r.Within.Contains(l[namespaceLabel]) {
				return
			}
			g := l.group()
			learner.See(g, s.Requests)
			if g.IsLearnedFrom(s.times.hold.maxKey) {
				learner.Adopt(g)
			}
		})
	}
	learner.Learn()
	r.wildcards = learner.Wildcards
}

// resolvePattern finds the rows that may have some of the selected keys.
func (r *reading) resolvePattern() {
	r.filter = grouping.Filter{Text: r.Pattern, Wildcards: r.wildcards}
	if r.Pattern == "" {
		return
	}
	for _, b := range r.buckets {
		r.each(b, clientsTable, func(l labels, _ *sums) {
			if r.selectsProgram(l) {
				r.filter.See(l.group())
			}
		})
	}
	r.standIn = r.filter.StandIn()
}

// each calls f for the rows of a bucket's table that are in the scope. A key has a program only if no other one used its pattern.
func (r *reading) each(b *bucket, which int, f func(labels, *sums)) {
	var users map[labels][]string
	if which == keysTable && len(b.tables[which]) > 0 {
		users = b.programsByPattern()
	}
	b.each(which, func(l labels, s *sums) {
		if !r.Within.Contains(l[namespaceLabel]) {
			return
		}
		if which != keysTable {
			l[patternLabel] = r.wildcards.Apply(l.group())
			f(l, s)
			return
		}
		programs := users[l.first(programLabel)]
		for _, program := range programs {
			l[programLabel] = program
			l[patternLabel] = r.wildcards.Apply(l.group())
		}
		if len(programs) > 1 {
			l[programLabel] = ""
		}
		f(l, s)
	})
}

func (b *bucket) programsByPattern() map[labels][]string {
	programs := map[labels][]string{}
	b.each(clientsTable, func(l labels, _ *sums) {
		pattern := l.first(programLabel)
		if !slices.Contains(programs[pattern], l[programLabel]) {
			programs[pattern] = append(programs[pattern], l[programLabel])
		}
	})
	return programs
}

func (r *reading) hasSelection() bool { return r.Pattern != "" || r.Program != "" }

func (r *reading) selects(l labels) bool { return r.selectsProgram(l) && r.selectsPattern(l) }

func (r *reading) selectsProgram(l labels) bool {
	return r.Program == "" || l[programLabel] == r.Program
}

func (r *reading) selectsPattern(l labels) bool {
	if r.standIn != "" {
		return l[patternLabel] == r.standIn
	}
	return r.filter.Selects(l[patternLabel])
}

// rollouts returns the rollouts of the selected programs in the window.
func (r *reading) rollouts() []rollouts.Rollout {
	var finder rollouts.Finder
	isSelected := map[string]bool{}
	for _, b := range r.context {
		r.each(b, clientsTable, func(l labels, _ *sums) {
			program := l[programLabel]
			finder.See(program, l[clientLabel], b.From, b.To)
			isSelected[program] = isSelected[program] || r.selects(l)
		})
	}
	isOther := func(o rollouts.Rollout) bool { return !r.HasHalfOpen(o.At) || !isSelected[o.Program] }
	return slices.DeleteFunc(finder.Rollouts(), isOther)
}

// SetChanges adds the changes to the report for a query, and marks those that may be about the selected requests.
// They must come with the gravest first, because only the first ones fit. The report has the newest first.
func (r *Report) SetChanges(changes []Change, q Query) {
	var selected, others []Change
	for _, c := range changes {
		isCovered := func(row Row) bool { return row.Selected && grouping.Match(c.Pattern, row.Pattern) }
		hasPattern := q.Pattern == "" || grouping.Match(q.Pattern, c.Pattern) || slices.ContainsFunc(r.Rows, isCovered)
		hasProgram := q.Program == "" || q.Program == c.Program
		hasSelection := q.Pattern != "" || q.Program != ""
		c.Selected = hasSelection && (c.Kind == "commit" || hasPattern && hasProgram)
		if c.Selected {
			selected = append(selected, c)
		} else {
			others = append(others, c)
		}
	}
	r.Changes = append([]Change{}, slices.Concat(selected, others)[:min(len(changes), maxChanges)]...)
	slices.SortStableFunc(r.Changes, func(a, b Change) int { return cmp.Compare(b.From, a.From) })
}

// sum adds up those rows of a table for which keep is true.
func (r *reading) sum(list []*bucket, which int, keep func(*bucket, labels, *sums) bool) table {
	sum := table{}
	for _, b := range list {
		r.each(b, which, func(l labels, s *sums) {
			if keep(b, l, s) {
				sum.add(l, s)
			}
		})
		if len(sum) > maxSumRows {
			sum = sum.folded(maxSumRows/2, MaxPrograms)
		}
	}
	return sum
}

// period returns the window until now.
func (r *reading) period() Period {
	return periodOf(units.Span{From: r.Span.From, To: max(r.Span.From, min(r.Span.To, r.now))}, r.buckets)
}

// Report returns the requests that ended in a range of time, beside those of the period before it.
func (s *Store) Report(q Query) *Report {
	s.reading.Lock()
	defer s.reading.Unlock()
	r := s.newReading(q)
	report := &Report{
		Period: r.period(), Pattern: cmp.Or(r.standIn, r.Pattern), KnownSince: r.knownSince, Step: r.step,
		Wider: []string{}, Merged: []units.Span{}, Clients: []Row{}, Keys: []Key{}, Blockers: []Blocker{},
	}
	report.Changes, report.Rollouts = []Change{}, r.rollouts()
	before := s.windowBefore(r.window)
	earlier := s.read(before)
	var chosen comparison
	chosen.previous = r.sum(earlier, clientsTable, func(b *bucket, l labels, _ *sums) bool {
		report.noteMerged(b, l)
		return r.selects(l)
	})
	report.Previous = periodOf(before.Span, earlier)

	var total sums
	selected := newSeries(r.window)
	chosen.current = r.sum(r.buckets, clientsTable, func(b *bucket, l labels, s *sums) bool {
		report.noteMerged(b, l)
		if r.selects(l) {
			total.add(s)
			selected[r.index(b)].add(s)
		}
		return r.selects(l)
	})
	report.Total, report.Series = figuresOf(&total), selected.points(r.counted(r.buckets))

	report.Rows = chosen.rows(programLabel + 1)
	report.Programs = chosen.programs(report.Rows)
	if r.hasSelection() {
		r.addDetails(report, chosen, earlier)
	}
	report.Rows = byPattern(report.Rows)
	return report
}

// addDetails completes a report that has the rows of a selection.
func (r *reading) addDetails(report *Report, chosen comparison, earlier []*bucket) {
	report.Clients, report.Keys, report.Blockers = chosen.clients(), r.keys(chosen.current), r.blockers()
	report.Wider = slices.DeleteFunc(r.filter.Wider(), func(pattern string) bool { return pattern == report.Pattern })
	for i := range report.Rows {
		report.Rows[i].Selected = true
	}
	isOther := func(_ *bucket, l labels, _ *sums) bool { return !r.selects(l) }
	others := comparison{r.sum(r.buckets, clientsTable, isOther), r.sum(earlier, clientsTable, isOther)}
	report.Rows = append(report.Rows, others.rows(programLabel+1)...)

	mayHaveProgram := false
	for l := range others.current {
		mayHaveProgram = mayHaveProgram || r.Program != "" && l[programLabel] == ""
	}
	if mayHaveProgram && !slices.Contains(report.Wider, "") {
		report.Wider = append(report.Wider, "")
	}
}

// noteMerged adds the time of a bucket to Merged if its row has lost a name. Buckets must come in the order of time.
func (r *Report) noteMerged(b *bucket, l labels) {
	if l.group().IsRest() || l[clientLabel] == "" {
		r.Merged = appendSpan(r.Merged, b.Span)
	}
}

// windowBefore returns the previous period. It is longer or earlier if only coarser buckets are left of it.
func (s *bucketStore) windowBefore(w window) window {
	before := s.window(units.Span{From: 2*w.From - w.To, To: w.From})
	if length := levels[before.level].step; before.To > w.From {
		before.To -= length
		before.From = min(before.From, before.To-length)
	}
	return before
}

// keys returns the busiest keys of the selected rows' patterns, with the requests of all programs.
func (r *reading) keys(selected table) []Key {
	patterns := map[string]bool{}
	for l := range selected {
		patterns[l[patternLabel]] = l[patternLabel] != ""
	}
	isSelected := func(_ *bucket, l labels, _ *sums) bool {
		matches := r.Pattern != "" && r.filter.Selects(l[keyLabel])
		return matches || patterns[l[patternLabel]]
	}
	sum := table{}
	for l, s := range r.sum(r.buckets, keysTable, isSelected) {
		sum.add(labels{keyLabel: l[keyLabel]}, s)
	}
	keys := []Key{}
	for _, l := range sum.ranked() {
		s := sum[l]
		if l[keyLabel] != "" && len(keys) < maxDetails {
			keys = append(keys, Key{l[keyLabel], s.Requests, s.Failed(), s.Expired, millis(s.waited), s.FailedTries})
		}
	}
	return keys
}

// blockers returns what has made the selected requests fail.
func (r *reading) blockers() []Blocker {
	holders, keys := table{}, map[string]shares{}
	for l, s := range r.sum(r.buckets, blockersTable, func(_ *bucket, l labels, _ *sums) bool { return r.selects(l) }) {
		holder := l[holderLabel]
		holders.add(labels{holderLabel: holder}, s)
		keys[holder] = keys[holder].with(l[keyLabel], s.Failed())
	}
	holders = holders.folded(maxDetails, 0)
	blockers := []Blocker{}
	for _, l := range holders.ranked() {
		s, holder := holders[l], l[holderLabel]
		b := Blocker{"holder", holder, keys[holder].above(s.Failed() / 2), s.FailedTries, s.Timeouts}
		if cause, isOther := strings.CutPrefix(holder, "\t"); isOther {
			b.Cause, b.Holder = cause, ""
		}
		blockers = append(blockers, b)
	}
	return blockers
}

// maxShares limits the names in shares.
const maxShares = 512

// shares say how much of a sum each name explains.
type shares map[string]int64

func (s shares) with(name string, n int64) shares {
	if s == nil {
		s = shares{}
	}
	if s[name] > 0 || n > 0 && len(s) < maxShares {
		s[name] += n
	}
	return s
}

// above returns the name with the largest share, if that is more than least.
func (s shares) above(least int64) (largest string) {
	for name, n := range s {
		if n > least {
			largest, least = name, n
		}
	}
	return largest
}
