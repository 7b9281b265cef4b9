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

var errListening = errors.New("checking that no running cluster has this node as a member")

// listenTime covers redialGap, and the longest pause between the requests of a leader or a candidate.
func (t Timers) listenTime() time.Duration { return redialGap + 2*max(t.Heartbeat, t.Election) }

// listenForCluster returns ErrEmptied if another node sends a raft request within listenTime.
//
// It records that this node had state. The calls end when an operator removes the node, and a supervisor
// may still restart it then.
func (g *generation) listenForCluster() error {
	r := g.r
	transport, err := g.openTransport(listener{})
	if err != nil {
		return fmt.Errorf("open raft transport: %w", err)
	}
	r.setWaiting(errListening)
	defer r.setWaiting(nil)

	select {
	case rpc := <-transport.Consumer():
		rpc.Respond(nil, ErrEmptied)
		caller := rpc.Command.(raft.WithRPCHeader).GetRPCHeader().ID
		errNote := r.updateNote(func(n *note) { n.HadState = true })
		return errors.Join(r.emptied(string(caller)), errNote, transport.Close())
	case <-time.After(r.opts.Timers.listenTime()):
		return transport.Close()
	case <-g.stop:
		return errors.Join(errStopped, transport.Close())
	}
}

// listener is the Guard of listenForCluster. It lets all requests through, and none of them reaches raft.
type listener struct{}

func (listener) MayVote() bool           { return true }
func (listener) Heartbeat(raft.RPC) bool { return false }
func (listener) Removed()                {}
