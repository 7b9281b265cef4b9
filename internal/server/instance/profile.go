package instance

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/internal/contention"
)

// profiler is the contention profile with the goroutine that collects it.
type profiler struct {
	store contention.Store
	*contention.Profile
	cancel context.CancelFunc // nil before start
	done   chan struct{}
}

func (i *Instance) startProfile() {
	p := &i.profile
	p.Profile = contention.New(&p.store, i.node.Service(), i.lastLeader)
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel, p.done = cancel, make(chan struct{})
	go func() {
		defer close(p.done)
		p.Run(ctx)
	}()
}

// lastLeader returns when a leader was last seen serving before a term of this node, or zero.
//
// The history owns the outages. Raft's last contact is more exact, but unknown after a restart, and a vote renews it too.
func (i *Instance) lastLeader(term time.Time) time.Time {
	heard := i.node.ReplicaStats().HeardLeader
	outage, found := i.history.OutageUntil(term)
	if ended := i.history.Outages(term.Add(-time.Second).UnixMicro()); len(ended) > 0 {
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
		<-p.done
	}
}
