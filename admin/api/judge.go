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
)

// maxOldestHolds is how many of the oldest current holds a judgment examines.
const maxOldestHolds = 200

// problemSources reads what the judge needs to find problems.
type problemSources struct {
	*Common
	helpers
}

func (a *problemSources) newJudge() *judge.Judge {
	sources := &listing.Sources{
		Store:   a.Problems,
		History: a.Memory.History, Past: a.collectPast, Wildcards: a.Requests.Wildcards, Holdings: a.reader.holdingsOf,
		Oldest: func() []service.Key { return a.Locks.LongestHeld(maxOldestHolds) },
		Grants: func(key string) []service.Key { return a.reader.grantsOf(new(a.Locks.Key(key)), 0) },
		Waits:  func() []service.LongWait { return a.reader.longestWaits(maxExamined) },
		Stuck:  a.Stuck.Report,
		HasOutput: func(key string, token uint64) bool {
			run, _ := a.Runs.Find(key, token)
			return len(run.Output) > 0
		},
	}
	return &judge.Judge{Sources: sources, Logger: a.Logger, Serves: func() bool { return checkServing(a.Node) == nil }}
}

// listing returns the problems of a range, including those of the last seconds.
func (a *statusRoutes) listing(ctx context.Context, from, to time.Time, within scope.Scope) *listing.Listing {
	a.judge.Refresh(ctx)
	asked := units.Span{From: units.UnixMillis(from), To: units.UnixMillis(to)}
	return a.judge.Listing(asked, within, units.UnixMillis(time.Now()))
}

// collectPast reads what the detectors need of a range of Unix times.
func (a *problemSources) collectPast(from, to units.Millis) *listing.Past {
	store := a.Memory.History
	p := &listing.Past{
		From: min(a.reader.recordedSince(from.Time()), to), To: to, Now: units.UnixMillis(time.Now()),
		Nodes: a.reader.nodeIDs(), Slots: a.Vitals.Slots(), Leaderships: store.Terms(),
		Jobs: map[string]*jobs.Status{}, WasInUse: store.WasInUse,
		IncidentsOf: func(key string) []*jobs.Incident { return a.Board.Past(key).Incidents },
	}
	for _, n := range a.permits.allNamespaces() {
		p.Namespaces = append(p.Namespaces, n.Prefix)
	}
	for _, j := range a.Board.Look() {
		p.Jobs[j.Key] = j
	}
	p.Events = store.Unusual(p.HistoryQuery()).Events
	p.Outages = store.Outages(p.From.Micros())
	p.HistoryBegan, _ = store.Reach()
	return p
}
