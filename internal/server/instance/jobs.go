package instance

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// lookPause is how often a leader looks at its board. Incidents open and close then, also if nobody reads them.
const lookPause = time.Second

// startBoard starts the board that the webhook, the metrics and the admin API share.
func (i *Instance) startBoard() {
	s := i.node.Service()
	leader := func() jobs.Leader {
		follows := !s.Serves() // first, so that Since is not that of an earlier leadership
		waiters := s.JobWaiters()
		l := jobs.Leader{Waiting: waiters.Keys, Since: waiters.Since, Follows: follows}
		for _, o := range i.history.Outages(0) {
			l.Outages = append(l.Outages, lock.Outage{From: time.Duration(o.From) * time.Microsecond, To: time.Duration(o.To) * time.Microsecond})
		}
		return l
	}
	prefixes := func() []string { return prefixesOf(i.config.Load()) }
	i.jobs = board.New(board.Source{Leader: leader, Changes: s.JobsSince, Prefixes: prefixes, Incidents: i.incidents})

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { i.keepLooking(ctx) })
	i.stopBoard = func() {
		cancel()
		running.Wait()
	}
}

func (i *Instance) keepLooking(ctx context.Context) {
	ticker := wakeup.NewTicker(lookPause)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if i.node.Service().Serves() {
			i.jobs.Look()
		}
	}
}

// locksWithBoard is the api.Locks of a server.
type locksWithBoard struct {
	*service.Service
	*board.Board
}

func (i *Instance) jobMetrics() metrics.Jobs {
	cfg := i.config.Load()
	m := metrics.Jobs{Prefixes: prefixesOf(cfg), MaxKeys: cfg.Metrics.MaxJobKeys, Receivers: i.notifier.Receivers()}
	m.Delivered, m.Dropped = i.notifier.Messages()
	if i.node.State().Outage() != nil {
		return m
	}
	m.Evaluated, m.Deadlocks = i.jobs.Look(), len(i.node.Service().Deadlocks())
	m.Known = i.node.State().Outage() == nil // a service that has just stopped looks empty
	return m
}

func prefixesOf(cfg *config.Config) (prefixes []string) {
	for _, n := range cfg.Namespaces {
		prefixes = append(prefixes, n.Prefix)
	}
	return prefixes
}
