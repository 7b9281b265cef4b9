package requests

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/grouping"
)

// explanation says who and what took part in a finding.
type explanation struct {
	total                                        sums
	ofAllPrograms                                int64 // the figure's sum for the finding's pattern
	namespaces, patterns, clients, keys, holders shares
	durations                                    shares // how many each client had

	duringGap, duringSlowCommits bool
}

// explain completes the findings.
func (r *reading) explain(found []*finding) {
	for _, b := range r.context {
		r.addBucket(b, slices.DeleteFunc(slices.Clone(found), func(f *finding) bool { return !f.has(b.start) || f.figure == commitFigure }))
	}
	gaps := periodOf(Span{max(r.around.From, r.knownSince), min(r.around.To, r.now)}, r.context).Gaps
	for _, f := range found {
		f.noteDisruptions(gaps, found, r.step)
	}
}

// addBucket adds a bucket to the findings of its time.
func (r *reading) addBucket(b *bucket, found []*finding) {
	if len(found) == 0 {
		return
	}
	for which := range tableCount {
		r.each(b, which, func(l labels, s *sums) {
			for _, f := range found {
				if f.concerns(&l) {
					f.add(which, l, s)
				}
			}
		})
	}
}

// concerns reports whether a row is of the finding's pattern, or of its program if it is about a total.
func (f *finding) concerns(l *labels) bool {
	if f.isTotal() {
		return l[programLabel] == f.row[programLabel]
	}
	return l[patternLabel] == f.row[patternLabel] && l[namespaceLabel] == f.row[namespaceLabel]
}

func (f *finding) add(which int, l labels, s *sums) {
	amount := amountOf(s, f.figure)
	if f.sustained {
		amount = s.Timeouts
	}
	if f.fell() {
		amount = s.Requests
	}
	if which == clientsTable {
		f.ofAllPrograms += amount
	}
	isOwn := l[programLabel] == f.row[programLabel]
	switch {
	case which == clientsTable && isOwn:
		f.total.add(s)
		f.namespaces = f.namespaces.with(l[namespaceLabel], amount)
		f.patterns = f.patterns.with(l[patternLabel], amount)
		f.clients = f.clients.with(l[clientLabel], amount)
		var c cell
		c.add(s)
		f.durations = f.durations.with(l[clientLabel], c[f.figure].count)
	case which == keysTable && f.figure != failedFigure:
		f.keys = f.keys.with(l[keyLabel], amount)
	case which == blockersTable && isOwn && f.figure == failedFigure:
		f.keys = f.keys.with(l[keyLabel], amount)
		f.holders = f.holders.with(l[holderLabel], amount)
	}
}

// noteDisruptions notes whether the server was slow or down for much of the finding's time, so that its program doesn't get the blame.
func (f *finding) noteDisruptions(gaps []Span, all []*finding, step int64) {
	if f.holdsVanished() { // a slow server can't shorten them
		return
	}
	explains := func(disruption Span) bool {
		disruption.From = floor(disruption.From, step)
		disruption.To += 2 * step // for the clients to return, and their leases to end
		common := min(f.To, disruption.To) - max(f.From, disruption.From)
		return 2*common >= f.To-f.From
	}
	isSlowServer := func(other *finding) bool {
		return other.figure == commitFigure && other.overlaps(f.Span) && explains(other.Span) && other.isSlowEnoughFor(f)
	}
	f.duringGap = slices.ContainsFunc(gaps, explains)
	f.duringSlowCommits = f.figure != commitFigure && slices.ContainsFunc(all, isSlowServer)
}

// commitsPerHold is how many commits a hold or a wait can plausibly include, as when a program acquires several locks in a row.
const commitsPerHold = 16

// isSlowEnoughFor reports whether a finding's commits can account for another finding. Mild ones explain only slightly longer durations.
func (f *finding) isSlowEnoughFor(effect *finding) bool {
	tookLonger := rules[effect.figure].isDuration() && !effect.fell()
	return !f.isMild || tookLonger && effect.value()-effect.usual <= commitsPerHold*(f.value()-f.usual)
}

// place returns a pattern that matches the finding's keys, and their namespace if they share one.
func (f *finding) place() (namespace, pattern string) {
	if !f.isTotal() {
		return f.row[namespaceLabel], f.row[patternLabel]
	}
	hasLostKeys := f.figure == rateFigure && f.fell()
	if hasLostKeys || len(f.patterns) == 0 {
		return "", "*"
	}
	if len(f.namespaces) == 1 {
		namespace = f.namespaces.above(0)
	}
	return namespace, cmp.Or(grouping.Common(slices.Sorted(maps.Keys(f.patterns))), namespace+"*")
}

// blame names the client, the key and the holder that explain most of a rise.
func (f *finding) blame(c *Change) {
	sum := int64(f.sum)
	nearlyAll := sum * 4 / 5 // one of two equal pods always has more than half
	c.Client = f.clients.above(nearlyAll)
	if rule := &rules[f.figure]; c.Client != "" && rule.isDuration() && f.outlier() == nil {
		others := ratio{f.sum - float64(f.clients[c.Client]), f.per - float64(f.durations[c.Client])}
		switch {
		case others.per < 1:
		case rule.direction(others, f.usual) > 0 && similarFactor*others.value() > f.value(): // it only had most of the requests
			c.Client = ""
		default:
			c.OthersAsUsual = true
		}
	}
	c.Key = f.keys.above(f.ofAllPrograms - (sum+1)/2)
	if h := f.outlier(); h != nil {
		c.Key = h.maxKey
	}
	if f.figure != failedFigure {
		return
	}
	var programs shares
	maps.DeleteFunc(f.holders, func(holder string, _ int64) bool { return strings.HasPrefix(holder, "\t") })
	for holder, n := range f.holders {
		programs = programs.with(grouping.Program(holder), n)
	}
	c.Key = f.keys.above(sum / 2)
	c.Holder = cmp.Or(f.holders.above(nearlyAll), programs.above(sum/2))
}

// outlier returns the finding's durations if the longest explains much of it. Their mean would then suggest that all were slow.
func (f *finding) outlier() *histogram {
	var h *histogram
	switch {
	case f.total.times == nil, f.fell():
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
