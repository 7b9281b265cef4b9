package instance

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// newBoard returns the board that the webhook, the metrics and the admin API share.
func newBoard(s *service.Service, past *history.Store) *board.Board {
	leader := func() jobs.Leader {
		waiters := s.JobWaiters()
		l := jobs.Leader{Waiting: waiters.Keys, Since: waiters.Since}
		for _, o := range past.Outages(0) {
			l.Outages = append(l.Outages, lock.Outage{From: time.Duration(o.From) * time.Microsecond, To: time.Duration(o.To) * time.Microsecond})
		}
		return l
	}
	return board.New(board.Source{Leader: leader, Changes: s.JobsSince})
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
