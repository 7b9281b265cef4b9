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
	p.Profile = contention.New(&p.store, i.node.Service(), func() time.Time { return i.node.ReplicaStats().HeardLeader })
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel, p.done = cancel, make(chan struct{})
	go func() {
		defer close(p.done)
		p.Run(ctx)
	}()
}

// stop collects for the last time.
func (p *profiler) stop() {
	if p.cancel != nil {
		p.cancel()
		<-p.done
	}
}
