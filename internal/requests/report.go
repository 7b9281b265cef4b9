package requests

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
)

const (
	// maxRows limits the names of a Report's rows and clients, and maxDetails its keys and blockers.
	maxRows    = 200
	maxDetails = 20
	// maxSumRows limits a table while a report is summed.
	maxSumRows = 4096
	// leadSteps is how many steps before a range show what is usual: 15 minutes of the finest.
	leadSteps = 90
)

// Query selects requests.
type Query struct {
	From, To time.Time
	Trim     bool // leaves out the time before the oldest counts
	Within   scope.Scope
	// Pattern, and Program within it, select the series, the total and the details. The rows and the changes are always complete.
	Pattern, Program string
}

// reading is a Query that is being answered.
type reading struct {
	Query
	window
	now, knownSince int64
	buckets         []*bucket // of the window
	around          window    // the window and the steps around it
	context         []*bucket // of around

	weights   map[labels]int64 // of each pattern and program in context
	wildcards wildcards
	patterns  map[patternID]string
	adopts    bool // no row has the selected pattern, so it stands for those that it covers
}

func (s *Store) newReading(q Query) *reading {
	r := &reading{Query: q, now: s.collect(true), patterns: map[patternID]string{}, weights: map[labels]int64{}}
	asked := Span{max(q.From.UnixMilli(), r.now-levels[hours].kept), q.To.UnixMilli()}
	r.knownSince = s.knownSince(r.now)
	if q.Trim && r.knownSince <= asked.To {
		asked.From = max(asked.From, r.knownSince)
	}
	if asked.To >= r.now { // the current bucket may have begun just now
		asked.To = r.now + 1
	}
	asked.From = min(asked.From, asked.To)
	r.window = s.window(asked)
	if q.From.UnixMilli() > r.now {
		r.Span = Span{r.now, r.now}
	}
	r.around = r.window
	r.around.From -= leadSteps * r.step
	r.around.To = min(r.Span.To+leadSteps*r.step, r.now+1)
	r.context = s.read(r.around)
	r.buckets = slices.DeleteFunc(slices.Clone(r.context), func(b *bucket) bool { return !r.has(b.start) })
	r.learnWildcards()
	return r
}

// learnWildcards groups the names that were stored before a leader recognized them, or that came too slowly for that.
func (r *reading) learnWildcards() {
	uses := map[patternID]int64{}
	for _, b := range r.context {
		b.each(clientsTable, func(l labels, s *sums) {
			row := l.first(programLabel + 1)
			_, known := r.weights[row]
			fits := known || len(r.weights) < maxSumRows
			if fits && r.Within.Contains(l[namespaceLabel]) {
				r.weights[row] += s.weight()
				uses[l.patternID()] += s.Requests
			}
		})
	}
	r.wildcards, _ = r.wildcards.learn(uses)
	if r.Pattern != "" {
		r.resolvePattern(uses)
	}
	stored := r.weights
	r.weights = map[labels]int64{}
	for l, weight := range stored {
		l[patternLabel] = r.patternOf(l.patternID())
		r.weights[l] += weight
	}
}

// resolvePattern handles a selected pattern that no row has. It may be a key, or from a range whose names were grouped differently.
func (r *reading) resolvePattern(uses map[patternID]int64) {
	wider, hasNarrower := "", false
	for id := range uses {
		pattern := r.wildcards.patternOf(id)
		switch {
		case pattern == r.Pattern:
			return
		case covers(pattern, r.Pattern) && len(pattern) > len(wider):
			wider = pattern
		case covers(r.Pattern, pattern):
			hasNarrower = true
		}
	}
	r.adopts = hasNarrower
	if !hasNarrower && wider != "" {
		r.Pattern = wider
	}
}

func (r *reading) patternOf(id patternID) string {
	pattern, known := r.patterns[id]
	if known {
		return pattern
	}
	pattern = r.wildcards.patternOf(id)
	if r.adopts && covers(r.Pattern, id.pattern) {
		pattern = r.Pattern
	}
	if len(r.patterns) < maxSumRows {
		r.patterns[id] = pattern
	}
	return pattern
}

// each calls f for the rows of a bucket's table that are in the scope.
func (r *reading) each(b *bucket, which int, f func(labels, *sums)) {
	b.each(which, func(l labels, s *sums) {
		if r.Within.Contains(l[namespaceLabel]) {
			l[patternLabel] = r.patternOf(l.patternID())
			f(l, s)
		}
	})
}

func (r *reading) selects(l labels) bool {
	return r.Pattern == "" || l[patternLabel] == r.Pattern && (r.Program == "" || l[programLabel] == r.Program)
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
			sum = sum.folded(maxSumRows / openFactor)
		}
	}
	return sum
}

// period returns the window until now.
func (r *reading) period() Period {
	return periodOf(Span{r.Span.From, max(r.Span.From, min(r.Span.To, r.now))}, r.buckets)
}

// Report returns the requests that ended in a range of time, beside those of the period before it.
func (s *Store) Report(q Query) *Report {
	s.reading.Lock()
	defer s.reading.Unlock()
	r := s.newReading(q)
	report := &Report{
		Period: r.period(), Pattern: r.Pattern, KnownSince: r.knownSince, Step: r.step, Changes: r.changes(),
		Programs: []ProgramRow{}, Wider: []string{}, Merged: []Span{}, Clients: []Row{}, Keys: []Key{}, Blockers: []Blocker{},
	}
	before := s.windowBefore(r.window)
	earlier := s.read(before)
	previous := r.sum(earlier, clientsTable, func(b *bucket, l labels, _ *sums) bool {
		report.noteMerged(b, l)
		return true
	})
	report.Previous = periodOf(before.Span, earlier)

	var total sums
	selected := newSeries(r.window)
	current := r.sum(r.buckets, clientsTable, func(b *bucket, l labels, s *sums) bool {
		report.noteMerged(b, l)
		if r.selects(l) {
			total.add(s)
			selected[r.index(b)].add(s)
		}
		return true
	})
	report.Total, report.Series = figuresOf(&total), selected.points(r.counted(r.buckets))

	report.Rows = rowsOf(current, previous, programLabel+1)
	if q.Pattern != "" {
		isOther := func(l labels, _ *sums) bool { return !r.selects(l) }
		maps.DeleteFunc(current, isOther)
		maps.DeleteFunc(previous, isOther)
		report.Clients, report.Keys, report.Blockers = rowsOf(current, previous, labelCount), r.keys(), r.blockers()
	}
	return report
}

// noteMerged adds the time of a bucket to Merged if its row has lost a name. Buckets must come in the order of time.
func (r *Report) noteMerged(b *bucket, l labels) {
	if l[patternLabel] == "" || l[clientLabel] == "" {
		r.Merged = appendSpan(r.Merged, b.Span)
	}
}

// windowBefore returns the previous period. It is longer or earlier if only coarser buckets are left of it.
func (s *bucketStore) windowBefore(w window) window {
	before := s.window(Span{2*w.From - w.To, w.From})
	if length := levels[before.level].step; before.To > w.From {
		before.To -= length
		before.From = min(before.From, before.To-length)
	}
	return before
}

// rowsOf groups two periods by their first n labels. Both lose the same names, so that they can be compared.
func rowsOf(current, previous table, n int) []Row {
	both := table{}
	for _, t := range []table{current, previous} {
		for l, s := range t {
			both.add(l.first(n), &sums{counts: s.counts})
		}
	}
	both = both.folded(maxRows)
	groupOf := func(l labels) labels {
		kept := n
		for kept > 0 && both[l.first(kept)] == nil {
			kept--
		}
		return l.first(kept)
	}

	now, before, clients := table{}, table{}, map[labels][]string{}
	for l, s := range previous {
		before.add(groupOf(l), s)
		now.add(groupOf(l), &sums{})
	}
	for l, s := range current {
		group := groupOf(l)
		now.add(group, s)
		clients[group] = append(clients[group], l[clientLabel])
	}
	rows := []Row{}
	for _, l := range now.ranked() {
		slices.Sort(clients[l])
		names := slices.Compact(clients[l])
		row := Row{l[namespaceLabel], l[patternLabel], l[programLabel], l[clientLabel], len(names), figuresOf(now[l]), figuresOf(before[l]), false}
		if len(names) == 1 {
			row.Client = names[0]
		}
		rows = append(rows, row)
	}
	return byPattern(rows)
}

// byPattern moves the rows of each pattern up to its first one.
func byPattern(rows []Row) []Row {
	first := map[string]int{}
	for i := range slices.Backward(rows) {
		first[rows[i].Pattern] = i
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return first[a.Pattern] - first[b.Pattern] })
	return rows
}

// keys returns the busiest keys of the selected pattern.
func (r *reading) keys() []Key {
	sum := r.sum(r.buckets, keysTable, func(_ *bucket, l labels, _ *sums) bool { return l[patternLabel] == r.Pattern })
	keys := []Key{}
	for _, l := range sum.ranked() {
		s := sum[l]
		if l[keyLabel] != "" && len(keys) < maxDetails {
			keys = append(keys, Key{l[keyLabel], s.Requests, s.Failed(), s.Expired, millis(s.waited)})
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
	holders = holders.folded(maxDetails)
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
