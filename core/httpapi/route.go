package httpapi

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// leaderAge is how long the last look-up of the leader is used.
	leaderAge = 10 * time.Millisecond
	// electionTime is how long an acquire with a wait looks for a leader, every retryPause. So it returns to its
	// place within service.Regroup. Other requests fail at once, because another node may know more.
	electionTime = 2 * time.Second
	retryPause   = 20 * time.Millisecond
)

// Leader is a cluster's leader. The zero value means that it is unknown.
type Leader struct {
	ID, Addr string
	Self     bool
	Term     uint64 // differs if a node leads again
}

// Cluster leads to the other nodes.
type Cluster interface {
	// Leader must not block.
	Leader() Leader
	// LeaderChanged returns a channel that is closed when the result of Leader may have changed.
	LeaderChanged() <-chan struct{}
	// Dial opens a stream that the leader passes to ServeNodes. It has its own timeout.
	Dial(context.Context, Leader) (net.Conn, error)
}

// router has the way to the leader.
type router struct {
	mu     sync.Mutex
	leader Leader
	looked time.Time
	since  time.Time // when leader was first found
	uplink *uplink   // the latest; may be nil
}

func (s *Server) leader() Leader {
	r := &s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leader == (Leader{}) || time.Since(r.looked) >= leaderAge {
		found := s.findLeader()
		r.looked = time.Now()
		if found != r.leader {
			r.leader, r.since = found, r.looked
		}
	}
	return r.leader
}

// awaitOtherLeader waits until the leader is not the known one, or ctx ends.
func (s *Server) awaitOtherLeader(ctx context.Context, known Leader) {
	for {
		changed := s.Cluster.LeaderChanged()
		if s.Cluster.Leader() != known {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// watchLeader notices a new leader also while no request arrives, so that leadingFor is not much too short.
// Noticing it late is safe: leadingFor is then shorter, and a repeated release has an unknown result.
func (s *Server) watchLeader() {
	for pause(s.running, leaderAge) { // the last look-up is too old then
		s.awaitOtherLeader(s.running, s.leader())
	}
}

// leadingFor returns a time for which this node has certainly been the leader.
func (s *Server) leadingFor() time.Duration {
	s.leader()
	r := &s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.leader.Self {
		return 0
	}
	return time.Since(r.since)
}

// findLeader returns a zero Leader if there is none. A single server that drains still accepts releases.
func (s *Server) findLeader() Leader {
	if s.Cluster != nil {
		return s.Cluster.Leader()
	}
	return Leader{Self: !s.Durable || s.Node.Ready() == nil || s.Node.Draining()}
}

// outOfService is the answer of a node without a leader.
func (s *Server) outOfService() problem {
	reason := "no leader"
	if err := s.Node.Ready(); err != nil {
		reason = err.Error()
	}
	return problem{Code: codeNoLeader, Message: "this node is out of service (" + reason + "): repeat the request, at another node if possible"}
}

// uplinkTo returns the stream to a leader. It replaces one that has failed, but at most once in retryPause.
func (s *Server) uplinkTo(leader Leader) *uplink {
	r := &s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if u := r.uplink; u == nil || u.leader != leader || u.ctx.Err() != nil && time.Since(u.started) >= retryPause {
		r.uplink = s.newUplink(leader)
	}
	return r.uplink
}

// turnsAway reports whether this node refuses a request because it is draining.
func (s *Server) turnsAway(r *request) bool {
	return s.Node.Draining() && (r.op == wire.OpAcquire || r.op == wire.OpObserve)
}

// route has the leader answer a task. It repeats the task only if that certainly had no effect.
func (s *Server) route(ctx context.Context, t *task) reply {
	var giveUp time.Duration
	for {
		if t.begun == nil && s.turnsAway(&t.request) {
			return draining.stamped(t.Stamp)
		}
		a := s.askLeader(ctx, t)
		if a.Code != codeNoLeader || t.request.op != wire.OpAcquire || t.Crowded {
			return a
		}
		now := time.Since(t.arrived)
		if giveUp == 0 || now-t.Delay > electionTime { // it had found a leader since the last failure
			giveUp = min(now+electionTime, t.request.open())
		}
		if now >= giveUp || !pause(ctx, retryPause) {
			return a
		}
		t.Delay = time.Since(t.arrived)
		if a.Stamp != nil {
			t.Stamp = a.Stamp
		}
	}
}

// askLeader makes one attempt at a task, or completes the attempt that the fast path has begun.
func (s *Server) askLeader(ctx context.Context, t *task) reply {
	if e := t.begun; e != nil {
		t.begun = nil
		return s.conclude(t, e, e.await(ctx, t.attempted.poll))
	}
	switch leader := s.leader(); {
	case leader.Self:
		return s.decide(ctx, t)
	case leader.ID != "":
		a := s.forward(ctx, t, s.uplinkTo(leader))
		a.forwarded = true
		return a
	}
	return s.outOfService().stamped(t.Stamp)
}

// forward returns the reply of another node that leads. This node counts the memory of a batch meanwhile.
func (s *Server) forward(ctx context.Context, t *task, u *uplink) reply {
	if t.request.isBatch {
		memory := s.openAccount(t.request.op)
		defer memory.close()
		hasRoom := memory.add(t.batchSize())
		if !hasRoom {
			return noMemory.reply()
		}
	}
	return u.forward(ctx, t.call)
}
