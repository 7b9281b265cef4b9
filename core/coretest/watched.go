package coretest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// watchers is the number of machines with a watched job. Two share each key.
	watchers = 3
	// signLease is the lease of their runs. Signs come at random times within it, or a little too late.
	signLease = 3 * time.Second
	// reportTimeout is how long they wait for the answer to a report.
	reportTimeout = 2 * time.Second
)

// watchedRun is a run that holds no lock, as its machine knows it.
type watchedRun struct {
	id           uint64
	key          string
	began, ended time.Time
	outcome      uint64 // 0 while it runs, and if its machine has died
	wasSent      bool   // a result has left the machine

	// The book guards these.
	signs    map[*run]time.Time // when the last sign was sent that a process has answered
	accepted bool               // a leader has confirmed its result
	results  []lock.Run         // the ends with its outcome that the ledger has seen
}

// watchBook has all watched runs of a cluster, by their IDs.
type watchBook struct {
	mu   sync.Mutex
	runs map[uint64]*watchedRun
}

func (b *watchBook) begin(key string) *watchedRun {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.runs == nil {
		b.runs = map[uint64]*watchedRun{}
	}
	r := &watchedRun{id: uint64(len(b.runs) + 1), key: key, began: time.Now(), signs: map[*run]time.Time{}}
	b.runs[r.id] = r
	return r
}

// runWatched runs a watched job again and again, until ctx ends. Its results wait in a store, from which they leave in any order.
func (w Workload) runWatched(ctx context.Context, c *Client, key string) {
	var stored []*watchedRun
	for ctx.Err() == nil {
		r := c.cluster.Ledger.watchBook.begin(key)
		for range c.random.IntN(5) {
			c.report(ctx, r)
			pause(ctx, upTo(c.random, signLease*9/8))
		}
		machineDies := c.random.IntN(8) == 0
		if !machineDies {
			r.ended, r.outcome = time.Now(), pick(c.random, []uint64{wire.OutcomeSucceeded, wire.OutcomeFailed})
			stored = append(stored, r)
		}
		for len(stored) > 0 && ctx.Err() == nil && c.random.IntN(4) > 0 {
			i := c.random.IntN(len(stored))
			isSettled := c.report(ctx, stored[i])
			if isSettled && c.random.IntN(4) > 0 {
				stored = append(stored[:i], stored[i+1:]...)
			}
		}
		pause(ctx, upTo(c.random, w.MaxPause))
	}
}

// report sends one report on a connection of its own, and returns whether the leader has accepted it or refused it for good.
func (c *Client) report(ctx context.Context, r *watchedRun) (isSettled bool) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	defer c.Leave()
	conn := c.connect(ctx)
	if conn == nil {
		return false
	}

	sentAt := time.Now()
	select {
	case a := <-conn.sendReport(r.key, r.nextReport()):
		return c.cluster.noteAnswer(r, &a, conn.run, sentAt)
	case <-conn.ended:
	case <-ctx.Done():
	}
	return false
}

func (r *watchedRun) nextReport() *wire.Fields {
	x := &wire.Fields{Lease: signLease, Waited: time.Since(r.began), Options: wire.Options{Run: r.id, Outcome: r.outcome}}
	if r.outcome != 0 {
		x.Waited, x.Ago, x.Resent = r.ended.Sub(r.began), time.Since(r.ended), r.wasSent
		r.wasSent = true
	}
	return x
}

// noteAnswer returns the result of report.
func (c *Cluster) noteAnswer(r *watchedRun, a *service.Answer, from *run, sentAt time.Time) bool {
	if a.Outcome != service.Watched {
		return a.Ext.Code == wire.CodeOutdated
	}
	b := &c.Ledger.watchBook
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.outcome == 0 {
		r.signs[from] = sentAt
		c.Network.events.count("signs of life")
	} else {
		r.accepted = true
		c.Network.events.count("results of watched runs")
	}
	return true
}

// checkGiveUps checks that a leader gives up no run within the lease of a sign that it has answered.
func (r *run) checkGiveUps(e *lock.Entry) {
	b := &r.node.cluster.Ledger.watchBook
	for i := range e.Commands {
		if e.Commands[i].Kind != lock.KindGiveUp {
			continue
		}
		id := e.Commands[i].Notice.Watch
		b.mu.Lock()
		silence := time.Since(b.runs[id].signs[r])
		b.mu.Unlock()
		r.node.cluster.Network.events.count("watched runs that were given up")
		if silence < signLease {
			r.node.violation("it gives up the watched run %d after only %v", id, silence)
		}
	}
}

// noteEnds notes the results that an entry has recorded.
func (b *watchBook) noteEnds(ends []lock.RunEnd) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, end := range ends {
		r := b.runs[end.Run.Watch]
		isGivenUp := end.Run.Ending == lock.Lost || end.Run.Ending == lock.Finished
		if r != nil && !isGivenUp {
			r.results = append(r.results, end.Run)
		}
	}
}

// check checks that each result counts at most once, and a confirmed one exactly once, with its outcome and its duration.
// It needs a single history.
func (b *watchBook) check() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.runs {
		if len(r.results) > 1 || r.accepted && len(r.results) == 0 {
			return fmt.Errorf("the result of the watched run %d counts %d times: %+v", r.id, len(r.results), r.results)
		}
		for _, got := range r.results {
			if uint64(got.Ending) != r.outcome || got.End-got.Start != r.ended.Sub(r.began) {
				return fmt.Errorf("the watched run %d took %v with the outcome %d, but is recorded as %+v", r.id, r.ended.Sub(r.began), r.outcome, got)
			}
		}
	}
	return nil
}

// checkNoRunGoesOn checks that the leader has given up all runs whose machines have fallen silent.
func (c *Cluster) checkNoRunGoesOn() error {
	leader, err := c.servingRun()
	if err != nil {
		return err
	}
	for _, j := range leader.service.Jobs() {
		if len(j.Watched) > 0 {
			return fmt.Errorf("%s still has watched runs in progress: %+v", j.Key, j.Watched)
		}
	}
	return nil
}
