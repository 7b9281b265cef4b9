package instance

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/observe/contention"
)

// profiler is the contention profile with the goroutines that collect it and the request counts.
type profiler struct {
	store contention.Store
	*contention.Profile
	cancel  context.CancelFunc // nil before start
	running sync.WaitGroup
}

func (i *Instance) startProfile() {
	p := &i.profile
	p.Profile = contention.New(&p.store, i.node.Service(), i.lastLeader)
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	p.running.Go(func() { p.Run(ctx) })
	p.running.Go(func() { i.requests.Run(ctx, func() bool { return i.node.State().Outage() == nil }) })
}

// lastLeader returns when a leader was last seen serving before a leadership of this node, or zero.
//
// The history owns the outages. Raft's last contact is more exact, but unknown after a restart, and a vote renews it too.
func (i *Instance) lastLeader(leadership time.Time) time.Time {
	heard := i.node.ReplicaStats().HeardLeader
	outage, found := i.history.OutageUntil(leadership)
	if ended := i.history.Outages(leadership.Add(-time.Second).UnixMicro()); len(ended) > 0 {
		outage, found = ended[0], true
	}
	began := time.UnixMicro(outage.From)
	confirmed := heard.Sub(began).Abs() < contention.Frozen
	if !found || confirmed {
		return heard
	}
	return began
}

// stop collects for the last time.
func (p *profiler) stop() {
	if p.cancel != nil {
		p.cancel()
		p.running.Wait()
	}
}
