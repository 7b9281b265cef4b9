package rollout

import (
	"context"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// An empty node that may have served before waits for its earlier locks to expire. That takes longer than any
// timeout here, but the node says when it ends.

// firstStart is such a wait.
type firstStart struct {
	node   string
	reason string
	end    time.Time
}

// Error returns the remaining time, the reason and the way out.
func (f *firstStart) Error() string {
	return fmt.Sprintf("node %s starts in %v: %s", f.node, max(time.Until(f.end), 0).Round(time.Second), f.reason)
}

// firstStartOf returns the longest wait of nodes that have just answered, or nil.
func firstStartOf(nodes ...Node) (longest *firstStart) {
	for _, n := range nodes {
		wait := n.State.FirstStart
		if wait == nil {
			continue
		}
		end := time.Now().Add(time.Duration(wait.Remaining) * time.Millisecond)
		if longest == nil || end.After(longest.end) {
			longest = &firstStart{n.ID, wait.Reason, end}
		}
	}
	return longest
}

// outwait says why it waits. It returns when isOver reports true, as after a waiver, or else soon after the wait's end.
func (r *Rollout) outwait(ctx context.Context, wait *firstStart, isOver func() bool) {
	r.Waiting(wait.Error())
	limit := wait.end.Add(patience)
	for time.Now().Before(limit) && !isOver() {
		select {
		case <-time.After(poll):
		case <-ctx.Done():
			return
		}
	}
}

// outwaitCluster waits until a cluster has its first leader.
func (r *Rollout) outwaitCluster(ctx context.Context, wait *firstStart) {
	r.outwait(ctx, wait, func() bool {
		_, err := r.Cluster.Members(ctx)
		return err == nil
	})
}

// outwaitNode waits until a new node may join a running cluster.
func (r *Rollout) outwaitNode(ctx context.Context, m config.Member) {
	ask := func() *firstStart {
		state, _ := r.Cluster.State(ctx, m.ID) // the next step reports a node that doesn't answer
		return firstStartOf(Node{Member: m, State: state})
	}
	if wait := ask(); wait != nil {
		r.outwait(ctx, wait, func() bool { return ask() == nil })
	}
}
