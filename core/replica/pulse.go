package replica

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/internal/tick"
)

// pulse returns the time between two heartbeats.
//
// That a healthy leader stays in office rests on it. It is the longest pause that raft itself would choose, and the
// lease covers two and a half of them. How soon a dead leader is noticed does not: see watchSilence.
func (t Timers) pulse() time.Duration { return min(t.Heartbeat/5, t.LeaderLease*2/5) }

// pulseTransport sends the heartbeats to all members together, at a shared tick. Raft has a random timer for each
// member, so a leader would wake up for each heartbeat, and again for its answer.
//
// Each heartbeat makes raft start the next one at once, which then waits here. So raft's timers don't fire. If its
// main loop is too busy for that, they do, and that heartbeat still leaves at its tick, or at once if that is over.
//
// Only requests wait, never answers. So the leader's lease counts from a real contact, as it does without this.
type pulseTransport struct {
	Transport
	g *generation

	mu  sync.Mutex
	due map[raft.ServerID]time.Time // the first tick after the last heartbeat to each member
}

func newPulseTransport(t Transport, g *generation) *pulseTransport {
	return &pulseTransport{Transport: t, g: g, due: make(map[raft.ServerID]time.Time)}
}

// AppendEntries sends entries and the commit index at once, and a heartbeat at its tick.
func (t *pulseTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if !IsHeartbeat(args) {
		return t.Transport.AppendEntries(id, a, args, resp)
	}
	if err := t.awaitTick(id); err != nil {
		return err
	}

	// A heartbeat of a leader that has stepped down meanwhile would delay the election.
	leads := t.g.raft.State() == raft.Leader && t.g.raft.CurrentTerm() == args.Term
	if !leads {
		return raft.ErrLeadershipLost
	}
	t.g.checkTimeouts() // starts the next heartbeat
	return t.Transport.AppendEntries(id, a, args, resp)
}

// awaitTick waits until the next heartbeat to a member is due.
func (t *pulseTransport) awaitTick(id raft.ServerID) error {
	<-t.g.ready
	t.mu.Lock()
	due := t.due[id]
	t.mu.Unlock()

	select {
	case <-time.After(time.Until(due)):
	case <-t.g.stop:
		return raft.ErrTransportShutdown
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.due[id] = time.Now().Add(tick.Until(t.g.r.opts.Timers.pulse()))
	return nil
}
