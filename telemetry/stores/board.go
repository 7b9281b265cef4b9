package stores

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

// lookPause is how often a leader looks at its board. Incidents open and close then, also if nobody reads them.
const lookPause = time.Second

// StartBoard starts the board that the webhook, the metrics and the admin API share. prefixes returns those of the
// namespaces.
func (s *Stores) StartBoard(locks *service.Service, prefixes func() []string) (b *board.Board, stop func()) {
	leader := func() jobs.Leader { return s.leaderOfJobs(locks) }
	b = board.New(board.Source{Leader: leader, Changes: locks.JobsSince, Prefixes: prefixes, Incidents: s.Incidents})

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { keepLooking(ctx, b, locks) })
	return b, func() {
		cancel()
		running.Wait()
	}
}

func (s *Stores) leaderOfJobs(locks *service.Service) jobs.Leader {
	follows := !locks.Serves() // first, so that Since is not that of an earlier leadership
	waiters := locks.JobWaiters()
	l := jobs.Leader{Waiting: waiters.Keys, Since: waiters.Since, Follows: follows}
	for _, o := range s.History.Outages(0) {
		from, to := o.From.Duration(), o.To.Duration()
		l.Outages = append(l.Outages, lock.Outage{From: from, To: to})
	}
	return l
}

func keepLooking(ctx context.Context, b *board.Board, locks *service.Service) {
	ticker := wakeup.NewTicker(lookPause)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if locks.Serves() {
			b.Look()
		}
	}
}
