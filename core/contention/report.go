package contention

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

const (
	// MaxReportRows limits the rows of a Report.
	MaxReportRows = 1500
	// maxReportKeys limits its keys.
	maxReportKeys = 50
	// maxSumRows limits the rows of a Report while it is summed.
	maxSumRows = 1 << 15
	// maxSteps is the longest Series. A longer range has longer steps.
	maxSteps = 180
)

// Report is the waiting in a range of time.
type Report struct {
	// From and To are the range that was asked for, widened to whole buckets and cut to what is kept.
	From, To time.Time
	// KnownSince is when the profile began: at its oldest bucket, or at the start of this node.
	KnownSince time.Time
	Rows       []Row // the largest first
	// Series has the waiting in each Step in µs, without standbys. It starts at From.
	Series []int64
	Step   time.Duration
	// Keys are the measured keys with the most waiting. They cover only the part of the range from KeysFrom on.
	Keys     []*KeyUse
	KeysFrom time.Time
}

// window is a range of whole buckets, in Unix µs. It uses hours where they fit, if its step allows that.
type window struct{ from, to, step int64 }

func newWindow(from, to, now time.Time) window {
	w := window{from: from.UnixMicro(), to: min(to.UnixMicro(), now.UnixMicro()), step: minute}
	if w.from > w.to { // it is in the future
		w.to = floor(w.to, minute)
		w.from = w.to
	}
	if w.from < oldest(minute, now) {
		w.from, w.step = max(w.from, oldest(hour, now)), hour
	}
	w.from = floor(w.from, w.step)
	w.to = max(w.from, floor(w.to+w.step-1, w.step))
	return w
}

// has reports whether a bucket is one of those that cover the window exactly once.
func (w window) has(b *bucket) bool { return b.Step == w.step && w.from <= b.Start && b.Start < w.to }

// hasHourOf reports whether the rows of a bucket's hour can stand for those of its minutes. Reading a day by the
// minute would take too long.
func (w window) hasHourOf(b *bucket) bool {
	start := floor(b.Start, hour)
	return w.to-w.from > maxSteps*minute && w.from <= start && start+hour <= w.to
}

// Report returns the waiting between two times, for the keys in a scope. A row that has lost its namespace in a full
// table counts as one of the keys without a namespace.
func (p *Profile) Report(from, to time.Time, within scope.Scope) Report {
	return Select(p, from, to, within, new(grouping.Filter))
}

// Select is like Profile.Report, but only for the keys that a filter selects. It groups them with the filter's wildcards. The request counts
// know those better than the profile, which sees only the keys that somebody waited for.
func Select(p *Profile, from, to time.Time, within scope.Scope, filter *grouping.Filter) Report {
	p.collect(freshTime)
	r := p.store.report(from, to, time.Now(), within, filter)
	r.KnownSince = time.UnixMicro(min(p.store.first(), p.started.UnixMicro()))
	return r
}

// Totals returns the sums of all rows.
func (r *Report) Totals() (waiting, standbys Counts) {
	for _, row := range r.Rows {
		if row.Standby {
			standbys.Add(row.Counts)
		} else {
			waiting.Add(row.Counts)
		}
	}
	return waiting, standbys
}

// Top returns the cause of the most waiting on one pattern, summed over its waiters. It ignores standbys.
func (r *Report) Top() (top Row) {
	sums := table{}
	for _, row := range r.Rows {
		row.Waiter = ""
		sums.add(row.Labels, row.Counts)
	}
	for _, row := range sums.ranked() {
		if !row.Standby && row.Wait > top.Wait {
			top = row
		}
	}
	return top
}

func (s *Store) report(from, to, now time.Time, within scope.Scope, filter *grouping.Filter) Report {
	w := newWindow(from, to, now)
	step := seriesStep(w)
	r := Report{
		From: time.UnixMicro(w.from), To: time.UnixMicro(max(w.from, min(w.to, now.UnixMicro()))),
		Step: time.Duration(step) * time.Microsecond, Series: make([]int64, (w.to-w.from+step-1)/step),
	}
	sum := table{}
	wanted := func(b *bucket) bool { return w.has(b) || b.Step == hour && w.hasHourOf(b) }
	eachBucket(s.matching(wanted), func(b *bucket, rows []Row) {
		rows = slices.DeleteFunc(rows, func(row Row) bool { return !within.Contains(row.Namespace) })
		isSummed := b.Step == hour || !w.hasHourOf(b)
		if isSummed || filter.Text != "" {
			rows = selectRows(rows, filter)
		}
		if w.has(b) {
			r.Series[(b.Start-w.from)/step] += waitOf(rows)
		}
		if isSummed {
			sum.addRows(rows, maxSumRows)
		}
	})
	r.Rows = sum.folded(MaxReportRows).ranked()

	keys, keysFrom := s.keys(w.from, w.to, now, func(k *KeyUse) bool { return within.Contains(k.Key) && filter.Selects(k.Key) })
	r.Keys = slices.DeleteFunc(rankKeys(keys), func(k *KeyUse) bool { return k.Wait == 0 })
	r.Keys, r.KeysFrom = r.Keys[:min(len(r.Keys), maxReportKeys)], keysFrom
	return r
}

// selectRows gives the rows their learned patterns, and removes those that the filter doesn't select.
func selectRows(rows []Row, filter *grouping.Filter) []Row {
	selected := rows[:0]
	for _, row := range rows {
		g := row.group()
		g.Pattern = filter.Wildcards.Apply(g)
		filter.See(g)
		if filter.Selects(g.Pattern) {
			row.Pattern = g.Pattern
			selected = append(selected, row)
		}
	}
	return selected
}

// seriesSteps are the lengths of a step of a Series.
var seriesSteps = []int64{minute, 2 * minute, 5 * minute, 10 * minute, hour, 2 * hour, 6 * hour}

func seriesStep(w window) int64 {
	i := slices.IndexFunc(seriesSteps, func(step int64) bool { return step >= w.step && step*maxSteps >= w.to-w.from })
	return seriesSteps[i]
}

// eachBucket calls each with the rows of the buckets, without the waiting that an earlier leader has counted too.
// The list is in the order of the IDs.
func eachBucket(list []bucket, each func(*bucket, []Row)) {
	var rows []Row
	var byEarlier, byAll int64 // until when the earlier leaderships, and all so far, have counted in this step
	for i := range list {
		b := &list[i]
		switch {
		case i == 0 || b.Step != list[i-1].Step || b.Start != list[i-1].Start:
			byEarlier, byAll = 0, 0
		case b.Term != list[i-1].Term:
			byEarlier = byAll
		}
		byAll = max(byAll, b.To)

		part := b.newPart(byEarlier)
		if part == 0 {
			continue
		}
		rows = b.appendRows(rows[:0])
		if part < 1 {
			rows = takeShare(rows, part)
		}
		each(b, rows)
	}
}

func waitOf(rows []Row) (wait int64) {
	for i := range rows {
		if !rows[i].Standby {
			wait += rows[i].Wait
		}
	}
	return wait
}

// keys sums the measured keys that match, and returns the start of the first minute that it has looked at.
func (s *Store) keys(from, to int64, now time.Time, match func(*KeyUse) bool) (map[string]*KeyUse, time.Time) {
	from = max(from, floor(now.Add(-KeySpan).UnixMicro(), minute))
	sums := map[string]*KeyUse{}
	for _, b := range s.matching(window{from, to, minute}.has) {
		_ = unpackKeys(b.Keys, func(k *KeyUse) { // Merge has checked them
			if !match(k) {
				return
			}
			if sums[k.Key] == nil {
				sums[k.Key] = new(KeyUse)
			}
			sums[k.Key].add(k)
		})
	}
	return sums, time.UnixMicro(from)
}

// rankKeys returns the keys, those with the most waiting first.
func rankKeys(keys map[string]*KeyUse) []*KeyUse {
	list := make([]*KeyUse, 0, len(keys))
	for _, k := range keys {
		list = append(list, k)
	}
	slices.SortFunc(list, func(a, b *KeyUse) int {
		return cmp.Or(cmp.Compare(b.Wait, a.Wait), cmp.Compare(b.Busy, a.Busy), cmp.Compare(a.Key, b.Key))
	})
	return list
}

// Key returns the use of a key within KeySpan. The key is measured from now on, if it wasn't.
func (p *Profile) Key(key string) *KeyUse {
	p.source.MeasureKey(key)
	p.collect(freshTime)
	now := time.Now()
	sums, _ := p.store.keys(0, now.UnixMicro()+1, now, func(k *KeyUse) bool { return k.Key == key })
	return cmp.Or(sums[key], &KeyUse{Key: key})
}
