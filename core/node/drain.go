package node

import (
	"context"
	"errors"
	"time"
)

// Only tests change these.
var (
	// releasesIdle is how long no lock must be released before Drain stops waiting for
	// releases. It is about a round trip to another data center.
	releasesIdle = 50 * time.Millisecond
	// maxReleasesWait limits that wait, because the node rejects acquires meanwhile.
	maxReleasesWait = 500 * time.Millisecond
)

// releasesPoll is how often Drain checks for releases.
const releasesPoll = 5 * time.Millisecond

// ErrDraining means that the node is draining. Only a restart makes it serve again.
var ErrDraining = errors.New("node is draining: restart it to serve again")

// Drain takes the node out of service until it is restarted. The process keeps running:
//
//  1. The node accepts no new connections, so that clients use other nodes.
//  2. It answers all waiting and new acquires with Busy. Proposed ones continue.
//  3. It waits up to maxReleasesWait while clients release short locks. If a release got no
//     answer, its key could stay locked until the lease expires.
//  4. A leader commits the entry in flight, transfers the leadership, and refers its
//     clients to the new leader. It ends sessions that still have unanswered requests with
//     not_active.
//
// A drained cluster node continues to vote and to replicate the log. If it is elected
// again, it transfers the leadership again. A drained single server still accepts releases.
//
// Drain returns when this is done or ctx ends. A second call waits for the first one.
func (n *Node) Drain(ctx context.Context) {
	serving := n.State().Serving
	if !n.draining.CompareAndSwap(false, true) {
		select {
		case <-n.drained:
		case <-ctx.Done():
		}
		return
	}
	defer close(n.drained)
	defer n.http.EndWaits()
	select {
	case <-n.closed:
	default:
		n.log.Info("draining: this node stops serving until it is restarted", "connections", n.server.Connections())
	}
	n.server.StopAccepting()
	n.service.Drain()
	if serving {
		n.awaitReleases(ctx)
	}
	if n.cluster != nil && !n.cluster.single {
		close(n.cluster.drain)
		n.cluster.handOver(ctx)
		n.service.Retire()
	}
}

// awaitReleases waits until no lock is held, or none has been released for a while.
func (n *Node) awaitReleases(ctx context.Context) {
	start := time.Now()
	last, held := start, 0 // last is when held changed or a request was in flight
	for now := start; now.Sub(last) < releasesIdle && now.Sub(start) < maxReleasesWait && ctx.Err() == nil; now = time.Now() {
		st := n.service.Stats()
		inFlight := st.Acquires + st.Releases + st.Renewals
		if st.Held+inFlight == 0 {
			return
		}
		if inFlight > 0 || st.Held != held {
			last, held = now, st.Held
		}
		time.Sleep(releasesPoll)
	}
}

// Draining reports whether Drain or Close was called.
func (n *Node) Draining() bool { return n.draining.Load() }
