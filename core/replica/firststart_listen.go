package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/internal/base/loopback"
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

// listenForCluster returns nil when this node may prepare: nobody has called for listenTime, and the grace period
// is over if there is a sign of an earlier life. It returns errMembersChanged if the node must decide again.
//
// After a raft request it returns ErrEmptied, and records that this node had state. The calls end when an
// operator removes the node, and a supervisor may still restart it then.
//
// A caller whose handshake fails may be its cluster too, with a new CA or a successor at this address. But it
// is not authenticated, so it only makes the node wait.
func (ri *raftInstance) listenForCluster() (err error) {
	r := ri.r
	quietSince := time.Now() // all members are empty, and no other cluster has called
	defer func() {
		if err == nil {
			r.countWait(quietSince)
		}
	}()

	var wait *delay
	if sign := r.signOfEarlierLife(); sign != "" {
		wait = r.beginDelay(sign, time.Now())
	}
	if r.opts.Single {
		return ri.outwait(wait)
	}
	transport, err := ri.openTransport(listener{})
	if err != nil {
		return fmt.Errorf("open raft transport: %w", err)
	}
	defer func() { err = errors.Join(err, transport.Close()) }()

	for warned := false; ; {
		refused := r.refusedCalls()
		caller, err := ri.nextCaller(transport, ErrEmptied)
		if err != nil {
			return err
		}
		if caller != nil {
			return errors.Join(r.emptied(caller.ID), r.recordState())
		}

		wasCalled := r.refusedCalls() != refused
		if wasCalled {
			quietSince = time.Now()
		}
		why := r.checkDelay(wait)
		if why == nil && wasCalled {
			why = errCalled
		}
		if why == nil || errors.Is(why, errMembersChanged) {
			return why
		}
		r.setWaiting(why)
		if wasCalled && !warned {
			warned = true
			r.log.Warn("cluster not started yet", "reason", errCalled)
		}
	}
}

var errMembersChanged = errors.New("a member is in a cluster again")

// checkDelay returns why a wait goes on, or nil. It asks the members again, because one of them may have got the
// waiver, or its data back. A node that prepared on outdated answers could rejoin that member's cluster as a voter.
func (r *Replica) checkDelay(wait *delay) error {
	if wait == nil {
		return nil
	}
	answers := r.askMembers(nil)
	step, why := r.decide(answers)
	hasCluster := slices.ContainsFunc(answers, func(a answer) bool { return len(a.status.Voters) > 0 })
	if hasCluster || errors.Is(why, ErrRemoved) {
		return errMembersChanged
	}
	if step != stepPrepare {
		return why
	}

	r.learnFromFounders(answers)
	switch {
	case r.isOver(wait):
		r.leasesEnded.Store(true)
	case r.mayDeferWait(answers):
		r.learnFounding(Founding{OwesWait: true})
	default:
		return wait
	}
	return nil
}

// outwait returns when a wait is over, without listening. The wait may be nil. A single server can defer it, but a
// node that joins a running cluster has no first epoch to leave it to.
func (ri *raftInstance) outwait(wait *delay) error {
	if wait == nil {
		return nil
	}
	for !ri.r.isOver(wait) {
		if ri.r.opts.Single && ri.r.mayDeferWait(nil) {
			ri.r.learnFounding(Founding{OwesWait: true})
			ri.r.setWaiting(nil)
			return nil
		}
		select {
		case <-time.After(min(time.Until(wait.end), askPause)):
		case <-ri.stop:
			return errStopped
		}
	}
	ri.r.leasesEnded.Store(true)
	ri.r.setWaiting(nil)
	return nil
}

// nextCaller rejects the next raft request with an error, and returns its sender. It returns nil after listenTime.
func (ri *raftInstance) nextCaller(transport Transport, rejection error) (*Member, error) {
	select {
	case rpc := <-transport.Consumer():
		rpc.Respond(nil, rejection)
		header := rpc.Command.(raft.WithRPCHeader).GetRPCHeader()
		return &Member{ID: string(header.ID), Raft: string(header.Addr)}, nil
	case <-ri.stop:
		return nil, errStopped
	case <-time.After(ri.r.opts.listenTime()):
		return nil, nil
	}
}

var errNotCalled = errors.New("cluster.members is empty, so this node waits to be added (ticketing members add)")

// awaitCaller returns the first node that sends a raft request. A node without a list of members has nobody else
// to ask whether it is being added, or is a voter that has lost its data.
func (ri *raftInstance) awaitCaller() (caller *Member, err error) {
	transport, err := ri.openTransport(listener{})
	if err != nil {
		return nil, fmt.Errorf("open raft transport: %w", err)
	}
	defer func() { err = errors.Join(err, transport.Close()) }()

	for caller == nil && err == nil {
		caller, err = ri.nextCaller(transport, errNotStarted)
	}
	return caller, err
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
