package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// ReturnTime is how long clients may take to reach a new leader. Until then, its queues and records are incomplete.
const ReturnTime = 15 * time.Second

// Leader is what the leader knows besides the records.
type Leader struct {
	Waiting map[string]bool // the keys of the jobs with a run that waits, and whose period has not ended
	Since   time.Time       // when it began to serve
	Outages []lock.Outage   // those of the history, oldest first
	// Follows means that this node doesn't serve. Its records may be old, so its board changes no incident.
	Follows bool
}

// outages are times without a serving node, by their ends. They don't overlap.
type outages []lock.Outage

// outagesOf returns the outages that end at a Unix time or later.
//
// The history has the exact times, also of short outages. A record only adds those that the history has lost.
// The last change of leader always counts, even if it took no time, because it has broken the connections.
func (l *Leader) outagesOf(j *lock.Job, from time.Duration, now *Clock) outages {
	first, _ := slices.BinarySearchFunc(l.Outages, from, func(o lock.Outage, t time.Duration) int { return cmp.Compare(o.To, t) })
	list := outages(slices.Clone(l.Outages[first:]))
	add := func(o lock.Outage) {
		_, isKnown := outages(l.Outages).lastIn(o.From, o.To)
		_, isAdded := list.lastIn(o.From, o.To)
		if o.To >= from && !isKnown && !isAdded {
			list = append(list, o)
		}
	}
	for _, o := range j.Outages {
		if now.Reached(o.To - lock.MaxSkew) { // a clock that was ahead has recorded a later one
			add(o)
		}
	}
	if !l.Since.IsZero() {
		add(lock.Outage{From: unix(l.Since), To: unix(l.Since)})
	}
	slices.SortFunc(list, func(a, b lock.Outage) int { return cmp.Compare(a.To, b.To) })
	return list
}

// lastIn returns the last outage that overlaps a range of Unix times.
func (list outages) lastIn(from, to time.Duration) (_ lock.Outage, found bool) {
	for _, o := range slices.Backward(list) {
		if o.To >= from && o.From <= to {
			return o, true
		}
	}
	return lock.Outage{}, false
}

// served returns the Unix time at which nodes will have served for d in all since another one.
func (list outages) served(from, d time.Duration) time.Duration {
	end := from + d
	for _, o := range list {
		if o.To > from && o.From < end {
			end += o.To - max(from, o.From)
		}
	}
	return end
}

// clientsReturn reports whether the leader is too new to open an incident of a job.
//
// Leaders that each serve for less than ReturnTime would never open one. A watched job has no waiters that must return,
// so such a series delays it by resultWait of serving time at most.
func (l *Leader) clientsReturn(j *lock.Job, now *Clock) bool {
	if l.Since.IsZero() {
		return false
	}
	since := unix(l.Since)
	isNew := j.Created < since && !now.Reached(since+ReturnTime)
	if !isNew || !j.OnlyWatched {
		return isNew
	}

	served, next := time.Duration(0), since
	for _, o := range slices.Backward(l.Outages) {
		if next-o.To >= ReturnTime {
			break
		}
		served, next = served+max(0, next-o.To), o.From
	}
	return served < resultWait
}
