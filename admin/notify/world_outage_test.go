package notify

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// stopServing begins an outage. The nodes go on running.
func (w *world) stopServing() {
	sinceLastTerm, _ := w.history.OutageUntil(time.Now())
	w.history.Served(history.Term{Node: w.leader, From: sinceLastTerm.From, Until: units.UnixMicros(time.Now())})
	w.leader = ""
}

// serve ends an outage, and returns it. It is zero if it was too short for the history.
func (w *world) serve(leader string) (o history.Outage) {
	now := units.UnixMicros(time.Now())
	w.leader = leader
	w.history.Served(history.Term{Node: leader, From: now, Until: now, First: true})
	if ended := w.history.Outages(now); len(ended) > 0 {
		o = ended[0]
	}
	return o
}

// recordExpiry adds to the history that a run has lost its lock, because it has not renewed since before the last outage.
func (w *world) recordExpiry(key string, r lock.Run, lease time.Duration) {
	w.history.Add([]events.Event{{
		At: time.Now(), Kind: events.Expired, Key: key, Token: r.Token, Holder: lock.Holder{Name: r.Holder},
		Held: 2 * lease, Lease: lease, Unusual: true,
	}}, 0)
}

// expire ends the current run of a job, whose holder has not renewed its lease since the last outage.
func (w *world) expire(key string) {
	j := w.edit(key)
	r := j.Running
	r.Ending, r.End = lock.Lost, unix(time.Now())
	j.Runs, j.LastFailure, j.Running = slices.Concat(j.Runs, []lock.Run{r}), r, lock.Run{}
	w.recordExpiry(key, r, testLease)
}
