package contention

import "time"

const (
	// settleTime is how long no bucket must have arrived before a leader charges the time before its leadership.
	settleTime = time.Second
	// loadTime is how long a leader that knows no earlier one waits for buckets from its file.
	loadTime = 5 * time.Second
	// maxUncopied is the longest time before its end for which the counts of a leader can be missing. It bounds the
	// error if the clocks of two nodes differ.
	maxUncopied = 5 * time.Second
)

// outage has the waiters that have returned to a new leader. Times are Unix times in µs.
type outage struct {
	lastLeader int64 // when an earlier leader was last seen serving, or 0
	lastServed int64 // the same, or the end of its counts if that is later
	waiters    []returner
	charged    int // how many of them the store has
}

type returner struct {
	Labels
	began int64
}

func (o *outage) add(l Labels, began int64) {
	if len(o.waiters) < maxReturns {
		o.waiters = append(o.waiters, returner{l, began})
	}
}

// findOutage finds out when the time without a leader began. Files and copies can still add to that while waiters return.
func (t *leadership) findOutage(lastLeader func(leadership time.Time) time.Time) {
	o, began := &t.outage, time.UnixMicro(t.id)
	if time.Since(began) > ReturnTime {
		return
	}
	if seen := lastLeader(began); !seen.IsZero() && !seen.After(began) {
		o.lastLeader = seen.UnixMicro()
	}
	counted, _ := t.store.countedUntil(t.id)
	o.lastServed = max(counted, o.lastLeader)
}

// inElection returns the labels of the same waiter during an election.
func (l Labels) inElection() Labels {
	l.Cause, l.Holder = Election, ""
	return l
}

// chargeOutage stores what the returned waiters have waited between the last counts of the earlier leaders and the
// start of this leadership. Unless it is the last chance, it first lets those counts arrive. If more of them arrive later,
// reports leave out the overlap.
func (t *leadership) chargeOutage(lastChance bool) {
	o := &t.outage
	if o.charged == len(o.waiters) {
		return
	}
	counted, settled := t.store.countedUntil(t.id)
	age := time.Since(time.UnixMicro(t.id))
	unknown := counted == 0 && o.lastLeader == 0
	early := age < settleTime || !settled && age < ReturnTime || unknown && age < loadTime
	if early && !lastChance {
		return
	}
	o.charged = len(o.waiters)
	if unknown { // the waiters may have had a server all the time
		return
	}

	t.version++
	if counted < o.lastLeader {
		from := max(counted, o.lastLeader-maxUncopied.Microseconds())
		t.chargeStretch(beforeOutage, from, o.lastLeader)
	}
	t.chargeStretch(inOutage, max(counted, o.lastLeader), t.id)
}

func (t *leadership) chargeStretch(which stretch, from, to int64) {
	first := to
	for _, w := range t.outage.waiters {
		first = min(first, w.began)
	}
	now := time.Now()
	for _, step := range []int64{minute, hour} {
		from := max(from, first, oldest(step, now))
		for start := floor(from, step); from < to && start < to; start += step {
			b := bucket{bucketID: bucketID{step, start, t.id, which}, Version: t.version}
			b.From, b.To = max(from, start), min(to, start+step)
			b.Rows = packRows(t.outage.rows(&b), maxRowBytes)
			t.store.write(b)
		}
	}
}

// rows returns the waiting in the time of a bucket.
func (o *outage) rows(b *bucket) table {
	rows := table{}
	for _, w := range o.waiters {
		waited := b.To - max(b.From, w.began)
		switch {
		case waited <= 0:
		case b.Stretch == inOutage:
			rows.add(w.inElection(), Counts{Wait: waited})
		default:
			rows.add(w.Labels, Counts{Wait: waited})
		}
	}
	return rows
}

// newPart returns the part of a bucket's time that no earlier leader has counted, if those have counted until then.
func (b *bucket) newPart(counted int64) float64 {
	switch {
	case b.Stretch == inLeadership || counted <= b.From:
		return 1
	case counted >= b.To:
		return 0
	}
	return float64(b.To-counted) / float64(b.To-b.From)
}
