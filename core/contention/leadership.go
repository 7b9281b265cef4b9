package contention

import (
	"maps"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// maxOpenRows limits the rows of the current minute, and those of the current hour.
const maxOpenRows = 4096

// leadership writes the buckets of a time in which this node serves without a break.
//
// Invariant: hour has the rows of the earlier minutes of its hour, and minute the rest. So the stored hour is always
// the sum of its minutes. Adding whole minutes lets a new row compete with those that have grown for an hour.
type leadership struct {
	store   *Store
	began   time.Duration // by the clock of the service
	id      int64         // the same as Unix time in µs
	version int64

	minute, hour openBucket
	keys         map[string]*KeyUse // of the minute
	changed      bool               // since publish

	learner grouping.Learner
	outage  outage
}

// openBucket is a bucket that still grows.
type openBucket struct {
	bucket
	rows table
}

// add adds a batch. If that crosses the end of a minute, each minute gets its share of the waiting.
func (t *leadership) add(b *Batch, unix time.Duration) {
	rows := b.Rows
	for _, r := range b.Returns {
		if r.At > b.Term {
			rows = append(rows, Row{r.inElection(), Counts{Wait: microseconds(r.At - b.Term)}})
		}
		t.outage.add(r.Labels, (r.Began + unix).Microseconds())
	}
	if len(rows) == 0 && len(b.Keys) == 0 {
		return
	}

	for i := range rows {
		g := rows[i].group()
		g.Pattern = t.learner.Wildcards.Apply(g)
		rows[i].Pattern = g.Pattern
		t.learner.See(g, rows[i].Waits)
	}

	to := (b.To + unix).Microseconds()
	from := min(to, max((b.From+unix).Microseconds(), t.minute.Start))
	for end := floor(from, minute) + minute; end < to; from, end = end, end+minute {
		share := takeShare(rows, float64(end-from)/float64(to-from))
		t.addToMinute(from, end, share)
	}
	t.addToMinute(from, to, rows)
	for i := range b.Keys {
		t.addKey(&b.Keys[i])
	}
}

// takeShare moves a part of each count of the rows into new rows.
func takeShare(rows []Row, part float64) []Row {
	share := make([]Row, len(rows))
	for i := range rows {
		share[i] = Row{rows[i].Labels, rows[i].times(part)}
		rows[i].Add(share[i].times(-1))
	}
	return share
}

// addToMinute adds rows of a time within one minute.
func (t *leadership) addToMinute(from, to int64, rows []Row) {
	if floor(from, minute) != t.minute.Start {
		t.publish()
		t.hour.rows.addRows(t.minute.rows.rows(), maxOpenRows)
		t.minute, t.keys = t.open(minute, from), map[string]*KeyUse{}
	}
	if floor(from, hour) != t.hour.Start {
		t.hour = t.open(hour, from)
	}
	t.minute.To = max(t.minute.To, to)
	t.hour.To = max(t.hour.To, to)
	t.minute.rows.addRows(rows, maxOpenRows)
	t.changed = true
}

func (t *leadership) open(step, from int64) openBucket {
	id := bucketID{Step: step, Start: floor(from, step), Term: t.id}
	return openBucket{bucket{bucketID: id, From: from}, table{}}
}

// addKey adds the use of a key. With too many different keys in a minute, those without much waiting are forgotten.
func (t *leadership) addKey(use *KeyUse) {
	if t.keys[use.Key] == nil {
		if len(t.keys) >= 4*maxMeters {
			t.forgetKeys()
		}
		t.keys[use.Key] = new(KeyUse)
	}
	t.keys[use.Key].add(use)
}

// publish stores the current minute and hour.
func (t *leadership) publish() {
	if !t.changed {
		return
	}
	t.changed = false
	t.version++
	learned := t.learner.Learn()
	if learned {
		t.minute.rows = t.minute.rows.regrouped(t.learner.Wildcards)
		t.hour.rows = t.hour.rows.regrouped(t.learner.Wildcards)
	}

	b := t.minute.bucket
	b.Version, b.Rows, b.Keys = t.version, packRows(t.minute.rows, maxRowBytes), packKeys(t.keys)
	t.store.write(b)

	whole := maps.Clone(t.hour.rows)
	for l, c := range t.minute.rows {
		whole.add(l, c)
	}
	b = t.hour.bucket
	b.Version, b.Rows = t.version, packRows(whole, maxRowBytes)
	t.store.write(b)
}

// forgetKeys halves the keys of the minute.
func (t *leadership) forgetKeys() {
	for _, k := range rankKeys(t.keys)[len(t.keys)/2:] {
		delete(t.keys, k.Key)
	}
}
