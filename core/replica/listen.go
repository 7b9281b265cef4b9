package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/loopback"
)

// A node asks only the members in its list whether a cluster runs, and nobody if it lists only itself. But the
// list may be older than the cluster, which has grown since. If the listed nodes have lost their data, they
// would start a second cluster. The first one keeps calling its voters, so a node listens before it prepares.
//
// No raft request belongs to a first start until all members are prepared. Requests for the status do.

// redialGap is the longest time in which a caller doesn't notice that a machine is back. Within rpcTimeout,
// TCP repeats its first packet after one and after three seconds.
const redialGap = 2 * time.Second

var errCalled = errors.New("another cluster keeps calling this address, with other certificates or for another node. " +
	"If that is this node's cluster, install its newest files; otherwise stop it or remove the address from it")

// listenTime covers the longest pause between the requests of a leader or a candidate, and redialGap.
func (o *Options) listenTime() time.Duration {
	pause := 2 * max(o.Timers.Heartbeat, o.Timers.Election)
	if loopback.Is(o.Self.Raft) { // no packet gets lost there
		return pause
	}
	return pause + redialGap
}

// listenForCluster returns when nobody has called for listenTime.
//
// After a raft request it returns ErrEmptied, and records that this node had state. The calls end when an
// operator removes the node, and a supervisor may still restart it then.
//
// A caller whose handshake fails may be its cluster too, with a new CA or a successor at this address. But it
// is not authenticated, so it only makes the node wait.
func (g *generation) listenForCluster() (err error) {
	r := g.r
	if r.opts.Single {
		return nil
	}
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
		case <-time.After(r.opts.listenTime()):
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
