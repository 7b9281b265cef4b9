package coretest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// stopRequest is an operator's request that a holder stop.
type stopRequest struct {
	token     uint64
	call      moment
	confirmed moment // zero if it has failed, or its outcome is unknown
}

// stop asks a holder to stop, and records that in the history. Unless pause is 0, it also pauses the job.
func (c *Cluster) stop(key string, token uint64, pause time.Duration) error {
	h := c.History
	h.mu.Lock()
	i := len(h.stops)
	h.stops = append(h.stops, stopRequest{token: token, call: h.now()})
	h.mu.Unlock()

	err := c.order(func(s *service.Service, done func(error)) { s.Stop(key, token, "operator", "simulation", pause, done) })
	if err == nil {
		h.mu.Lock()
		h.stops[i].confirmed = h.now()
		h.mu.Unlock()
	}
	return err
}

// watchGrant waits for the stop or the end of a grant.
func (c *Client) watchGrant(ctx context.Context, key string, token uint64, wait time.Duration) *Operation {
	return c.do(ctx, &Operation{Client: c.Number, Key: key, Wait: wait, observes: true, watches: token})
}

// checkStop checks that a result has a stop exactly if an earlier command has stopped this grant.
func (l *Ledger) checkStop(index uint64, t *Grant, r *lock.Result) {
	if told := r.Stop != nil; told != t.stopped {
		l.violation("entry %d says of %s, token %d, that it is stopped: %t, but it is: %t", index, t.Key, t.Token, told, t.stopped)
	}
}

// watched checks that a holder is told of the end of its grant only after that. It would kill its work.
func (l *Ledger) watched(o *Operation, seen wire.Options) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.forked && seen.Count == 0 && l.current(o.Key, o.watches) != nil {
		l.violation("%s tells a holder that %s, token %d, has ended, but it is current", o.Node, o.Key, o.watches)
	}
}

// checkStops checks what holders learn from their renewals and watches. Only a holder that an operator has named
// sees a stop. Unless entries may be lost, it sees one in each request after the operator's confirmation.
func (h *History) checkStops(lossy bool) error {
	operations := h.Operations()
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range operations {
		o := &operations[i]
		requested := func(r stopRequest) bool { return r.token == o.Token && r.call.seq < o.end.seq }
		confirmed := func(r stopRequest) bool {
			return r.token == o.Token && 0 < r.confirmed.seq && r.confirmed.seq < o.call.seq
		}
		canTell := o.Outcome == Renewed && o.options.Stoppable || o.watches != 0 && o.seen.Count == 1
		switch {
		case o.stopped && !slices.ContainsFunc(h.stops, requested):
			return fmt.Errorf("a stop has hit another grant: %v", o)
		case canTell && !o.stopped && !lossy && slices.ContainsFunc(h.stops, confirmed):
			return fmt.Errorf("a stop is lost: %v", o)
		}
	}
	return nil
}
