package notify

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// grant is the lock of a run whose holder has stopped renewing in an outage.
type grant struct {
	lease    time.Duration
	deadline time.Time
}

// stopServing begins an outage. The nodes go on running.
func (w *world) stopServing() {
	sinceLastTerm, _ := w.history.OutageUntil(time.Now())
	w.history.Served(history.Term{Node: w.leader, From: sinceLastTerm.From, Until: time.Now().UnixMicro()})
	w.leader = ""
}

// serve ends an outage, and returns it. It is zero if it was too short for the history.
func (w *world) serve(leader string) (o history.Outage) {
	now := time.Now().UnixMicro()
	w.leader = leader
	w.history.Served(history.Term{Node: leader, From: now, Until: now, First: true})
	if ended := w.history.Outages(now); len(ended) > 0 {
		o = ended[0]
	}
	return o
}

// stopRenewing lets the current run of a job keep its lock for a lease from now. Call expire then.
func (w *world) stopRenewing(key string, lease time.Duration) {
	w.grants[key] = grant{lease: lease, deadline: time.Now().Add(lease)}
}

// grantOf is Config.Key. Other runs than those in grants have always just renewed a long lease.
func (w *world) grantOf(key string) service.Key {
	w.mu.Lock()
	defer w.mu.Unlock()
	g, isSilent := w.grants[key]
	if !isSilent {
		return service.Key{HeldFor: time.Hour, Lease: time.Hour, Left: time.Hour}
	}
	return service.Key{HeldFor: 2*g.lease - time.Until(g.deadline), Lease: g.lease, Left: time.Until(g.deadline)}
}

// recordExpiry adds to the history that a run has lost its lock, because it has not renewed since before the last outage.
func (w *world) recordExpiry(key string, r lock.Run, lease time.Duration) {
	w.history.Add([]events.Event{{
		At: time.Now(), Kind: events.Expired, Key: key, Token: r.Token, Holder: lock.Holder{Name: r.Holder},
		Held: 2 * lease, Lease: lease, Unusual: true,
	}}, 0)
}

// expire ends a run after stopRenewing.
func (w *world) expire(key string) {
	j := w.edit(key)
	r := j.Running
	r.Ending, r.End = lock.Lost, unix(time.Now())
	j.Runs, j.LastFailure, j.Running = slices.Concat(j.Runs, []lock.Run{r}), r, lock.Run{}
	w.recordExpiry(key, r, w.grants[key].lease)
	delete(w.grants, key)
}
