package api

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/admin/internal/judge"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxOldestHolds is how many of the oldest current holds a judgment examines.
const maxOldestHolds = 200

// Judge finds problems as they happen, until the context ends. Without it, each reader of the list has to.
func (a *API) Judge(ctx context.Context) { a.optional().judge.Run(ctx) }

func (a *API) newJudge(p *optionalParts, store *problems.Store) *judge.Judge {
	sources := &listing.Sources{
		Store:   store,
		History: a.Memory.History, Past: a.collectPast, Wildcards: p.requests.Wildcards, Holdings: a.holdingsOf,
		Oldest: func() []service.Key { return a.Locks.LongestHeld(maxOldestHolds) },
		Grants: func(key string) []service.Key { return a.grantsOf(new(a.Locks.Key(key)), 0) },
		Waits:  func() []service.LongWait { return a.longestWaits(maxExamined, mayNeedAttention) },
		HasOutput: func(key string, token uint64) bool {
			run, _ := a.Runs.Find(key, token)
			return len(run.Output) > 0
		},
	}
	return &judge.Judge{Sources: sources, Logger: a.Logger, Serves: func() bool { return a.checkServing() == nil }}
}

// listing returns the problems of a range, including those of the last seconds.
func (a *API) listing(ctx context.Context, from, to time.Time, within scope.Scope) *listing.Listing {
	j := a.optional().judge
	j.Refresh(ctx)
	return j.Listing(problems.Span{From: units.UnixMillis(from), To: units.UnixMillis(to)}, within, units.UnixMillis(time.Now()))
}

// collectPast reads what the detectors need of a range of Unix times.
func (a *API) collectPast(from, to units.Millis) *listing.Past {
	store := a.Memory.History
	p := &listing.Past{
		From: min(a.recordedSince(from.Time()), to), To: to, Now: units.UnixMillis(time.Now()),
		Nodes: a.nodeIDs(), Slots: a.optional().measurements.Slots(), Leaderships: store.Terms(),
		Jobs: map[string]*jobs.Status{}, IncidentsOf: a.incidentsOf, WasInUse: store.WasInUse,
	}
	for _, n := range a.allNamespaces() {
		p.Namespaces = append(p.Namespaces, n.Prefix)
	}
	for _, j := range a.jobStatuses() {
		p.Jobs[j.Key] = j
	}
	p.Events = store.Unusual(p.HistoryQuery()).Events
	p.Outages = store.Outages(p.From.Micros())
	p.HistoryBegan, _ = store.Reach()
	return p
}
