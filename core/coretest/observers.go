package coretest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// observe asks for the holders of a key. It waits while they have the given version.
func (c *Client) observe(ctx context.Context, key string, version uint64, wait time.Duration) *Operation {
	return c.do(ctx, &Operation{Client: c.Number, Key: key, Wait: wait, observes: true, options: wire.Options{Version: version}})
}

// watch observes a key until ctx ends.
func (w Workload) watch(ctx context.Context, c *Client, key string) {
	defer c.Close()
	for version := uint64(0); ctx.Err() == nil; pause(ctx, upTo(c.random, w.MaxPause)) {
		if o := c.observe(ctx, key, version, upTo(c.random, w.MaxWait)); o != nil && o.Outcome == Observed {
			version = o.seen.Version
		}
	}
}

// newest returns the index of the last entry that any node has applied.
func (l *Ledger) newest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// observed checks that an observer got the holders after an entry that no node had applied when it asked. So
// the answer is not older than any before the request, and doesn't come from a deposed leader's memory.
func (l *Ledger) observed(o *Operation, seen wire.Options) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.forked {
		return
	}
	same := func(t *Grant, h wire.Holder) bool {
		return t.Token == h.Token && t.slots() == uint64(h.Slots) && t.share.Note == h.Note
	}
	for index := o.applied + 1; index <= l.last; index++ {
		if e := l.entries[index]; e != nil && seen.Count == uint64(len(e.open[o.Key])) && slices.EqualFunc(e.open[o.Key], seen.Holders.List(), same) {
			return
		}
	}
	l.violation("%s tells an observer holders that %s had after no entry since %d: %v", o.Node, o.Key, o.applied, seen.Holders.List())
}

// checkObservers checks that an observer sees every client that held the key from its request to the answer.
// That is true even if entries were lost.
func checkObservers(operations []Operation) error {
	keys := tenures(operations)
	for i := range operations {
		o := &operations[i]
		if o.Outcome != Observed || o.watches != 0 {
			continue
		}
		for _, t := range keys[o.Key] {
			if t.end.seq < o.call.seq && o.end.at < t.until && !slices.ContainsFunc(o.seen.Holders.List(), func(h wire.Holder) bool { return h.Token == t.Token }) {
				return fmt.Errorf("an observer misses a holder:\n%v\n%v", t, o)
			}
		}
	}
	return nil
}
