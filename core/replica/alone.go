package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// A node that lists only itself has nobody to ask at its first start. But its list may be older than the
// cluster, which has grown since and counts it as a voter. If it then started a cluster of its own, both would
// grant the same locks. Such a cluster keeps calling its voters, so the node listens first.
//
// Only raft's requests count. A new node that waits for this one asks for its status too.

// redialGap is the longest time in which a caller doesn't notice that a machine is back. Within rpcTimeout,
// TCP repeats its first packet after one and after three seconds.
const redialGap = 2 * time.Second

var errCalled = errors.New("another cluster keeps calling this address, with other certificates or for another node. " +
	"If that is this node's cluster, install its newest files; otherwise stop it or remove the address from it")

// listenTime covers redialGap, and the longest pause between the requests of a leader or a candidate.
func (t Timers) listenTime() time.Duration { return redialGap + 2*max(t.Heartbeat, t.Election) }

// listenForCluster returns when nobody has called for listenTime.
//
// After a raft request it returns ErrEmptied, and records that this node had state. The calls end when an
// operator removes the node, and a supervisor may still restart it then.
//
// A caller that refuses this node may be its cluster too, with a new CA or a successor at this address. But it
// is not authenticated, so it only makes the node wait.
func (g *generation) listenForCluster() (err error) {
	r := g.r
	transport, err := g.openTransport(listener{})
	if err != nil {
		return fmt.Errorf("open raft transport: %w", err)
	}
	defer func() { err = errors.Join(err, transport.Close()) }()

	for round := 0; ; round++ {
		refused := r.refusedCalls()
		select {
		case rpc := <-transport.Consumer():
			rpc.Respond(nil, ErrEmptied)
			caller := rpc.Command.(raft.WithRPCHeader).GetRPCHeader().ID
			return errors.Join(r.emptied(string(caller)), r.recordState())
		case <-g.stop:
			return errStopped
		case <-time.After(r.opts.Timers.listenTime()):
		}

		if r.refusedCalls() == refused {
			return nil
		}
		r.setWaiting(errCalled)
		if round == 0 {
			r.log.Warn("cluster not started yet", "reason", errCalled)
		}
	}
}

func (r *Replica) refusedCalls() uint64 {
	if r.opts.Link == nil {
		return 0
	}
	return r.opts.Link.Mismatches()
}

// listener is the Guard of listenForCluster. It lets all requests through, and none of them reaches raft.
type listener struct{}

func (listener) MayVote() bool           { return true }
func (listener) Heartbeat(raft.RPC) bool { return false }
func (listener) Removed()                {}
