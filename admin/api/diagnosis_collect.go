package api

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/backups"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/runs"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// collectServer reads what the health depends on. It counts the lock table and looks for backups only if a problem will name them.
func (a *API) collectServer(stats *Stats, members []replica.MemberState) *diagnosis.Server {
	s := &diagnosis.Server{
		Now:             time.Now(),
		State:           a.Node.State(),
		Ready:           stats.Node.Ready,
		Why:             stats.Node.Why,
		Draining:        stats.Node.Draining,
		Members:         members,
		Strangers:       a.optional().strangers(),
		Limits:          convertAll(stats.Limits, func(l limitForm) diagnosis.Limit { return diagnosis.Limit(l) }),
		Deadlocks:       a.optional().deadlocks(),
		CertificateTime: certs.Now(),
		Backup:          a.backupStatus(),
		BackupDir:       a.backupDir,
		IsAppliance:     a.Appliance != nil,
	}
	s.State.Role, s.State.Leader.ID = replica.Role(stats.Node.Role), stats.Node.Leader.ID // of the same moment as Why
	if a.Expiring != nil {
		s.Expiring = a.Expiring()
	}
	s.Undone = recentUndone(&s.State, members)
	if s.State.Role == replica.Leader { // only the leader asks the voters often enough to know
		s.Cuts = a.optional().cuts()
	}
	if a.Disagreement != nil {
		s.Disagreeing, s.DisagreedFor = a.Disagreement()
	}
	if failure := a.auditFailure.Load(); failure != nil {
		s.AuditFailure = *failure
	}
	if slices.ContainsFunc(s.Limits, diagnosis.Limit.NeedsUsage) {
		s.Usage = diagnosis.Usage(a.currentUsage())
	}
	if s.HasLostRecords() {
		newest, err := backups.Newest(a.backupDir)
		if err == nil {
			s.NewestBackup = &newest[0]
		}
	}
	return s
}

// collectShownServer also reads what only diagnosis.ShownHealthOf needs.
func (a *API) collectShownServer(stats *Stats, members []replica.MemberState) *diagnosis.Server {
	s := a.collectServer(stats, members)
	s.LostGrants = recentLostGrants(&s.State, members)
	if a.WebhookError != nil {
		s.WebhookError = a.WebhookError()
	}
	if a.ExportFailure != nil {
		s.ExportFailure = a.ExportFailure()
	}
	return s
}

// recentUndone returns the first recent report of a return to older data, or nil.
func recentUndone(own *node.State, members []replica.MemberState) *replica.Undone {
	if own.Records.Undone.Recent() {
		return own.Records.Undone
	}
	for _, m := range members {
		if m.Undone.Recent() {
			return m.Undone
		}
	}
	return nil
}

// recentLostGrants leaves out old reports, because the last status of an unreachable member never changes.
func recentLostGrants(own *node.State, members []replica.MemberState) (reports []*replica.LostGrants) {
	if own.LostGrants.Recent() {
		reports = append(reports, own.LostGrants)
	}
	for _, m := range members {
		if m.ID != own.ID && m.LostGrants.Recent() {
			reports = append(reports, m.LostGrants)
		}
	}
	return reports
}

// collectPresent completes what an overview has already read. The result serves all scopes.
func (a *API) collectPresent(stats *Stats, s *diagnosis.Server, h diagnosis.Health, statuses []*jobs.Status) *diagnosis.Present {
	p := &diagnosis.Present{
		Now:         time.Now(),
		Health:      h,
		Clustered:   stats.Node.Clustered,
		KnowsLocks:  stats.Node.Outage == "",
		Deadlocks:   s.Deadlocks,
		Jobs:        statuses,
		Limits:      s.Limits,
		Connections: diagnosis.Quota{Use: stats.Connections.Open, Limit: stats.Connections.Limit},
		Key:         a.Locks.Key,
		IsJob:       a.isJob,
		Causes:      a.Memory.History.Causes(),
	}
	if p.KnowsLocks {
		p.Waits = a.longestWaits(maxExamined, mayNeedAttention)
		p.Namespaces = convertAll(a.allNamespaces(), func(n Namespace) diagnosis.Namespace {
			return diagnosis.Namespace{Prefix: n.Prefix, Locks: n.Locks.collected(), Waiters: n.Waiters.collected()}
		})
	}
	return p
}

// collectPast reads the records of a time range.
func (a *API) collectPast(within scope.Scope, from, to, now time.Time) *diagnosis.Past {
	store := a.Memory.History
	p := &diagnosis.Past{
		From:        a.recordedSince(from),
		To:          min(to.UnixMilli(), now.UnixMilli()),
		Now:         now.UnixMilli(),
		Nodes:       a.nodeIDs(),
		LockQuotas:  map[string]int{},
		Slots:       a.optional().measurements.Slots(),
		Leaderships: store.Terms(),
		Requests:    a.requestsWithJobs(requests.Query{From: from, To: to, Within: within, Trim: true}),
		Jobs:        map[string]*jobs.Status{},
		IncidentsOf: a.incidentsOf,
		TurnedAway:  a.turnedAway,
		SkipsOf:     store.Skips,
		TimelineOf:  store.Timeline,
		EarlierRuns: func(j *lock.Job) []lock.Run { return runs.Earlier(a.Runs, j) },
	}
	if a.checkServing() == nil {
		p.HoldersOf = a.holdingsOf
	}
	if p.From > p.To { // nothing is known about the range
		p.From = min(from.UnixMilli(), p.To)
	}
	for _, n := range a.allNamespaces() {
		p.Namespaces = append(p.Namespaces, n.Prefix)
		p.LockQuotas[n.Prefix] = n.Locks.collected().Limit
	}
	for _, j := range a.jobStatuses() {
		if within.Contains(j.Key) {
			p.Jobs[j.Key] = j
		}
	}
	lost, others := p.HistoryQueries(history.ActivityQuery{Within: within, Holders: a.holdingsOf})
	p.Lost = store.Unusual(lost)
	if p.Lost.More > 0 {
		p.EarlierOverlaps = a.overlapsIn(within, lost.From, lost.To)
	}
	p.Others = store.Unusual(others)
	p.Holds, p.HoldsSince = store.Holds(within.Contains, p.From-diagnosis.HoldsLead.Milliseconds(), p.To, diagnosis.MaxReviewedHolds)
	p.Outages = store.Outages(1000 * p.From)
	p.HistoryBegan, _ = store.Reach()
	return p
}

// maxOverlapSearches limits the calls of history.Store.Overlaps for one review. The review marks their whole range as a gap anyway.
const maxOverlapSearches = 4

// overlapsIn returns the locks with a possible overlap that ended between two Unix times in µs, the newest first.
func (a *API) overlapsIn(within scope.Scope, from, to int64) (list []history.Event) {
	searched, now := from, time.Now().UnixMicro() // the request that reveals an overlap can come much later
	for i := 0; i < maxOverlapSearches && searched < now; i++ {
		var found []history.Event
		found, searched = a.Memory.History.Overlaps(searched, now, a.holdingsOf)
		for _, e := range found {
			e.At = 1000 * (e.Late.At - e.Late.By) // when the lock ended, as in other events
			if within.Contains(e.Key) && from <= e.At && e.At <= to {
				list = append(list, e)
			}
		}
	}
	slices.Reverse(list)
	return list
}

func (a *API) incidentsOf(key string) []*jobs.Incident {
	board := a.optional().jobBoard
	if board == nil {
		return nil
	}
	return board.Past(key).Incidents
}

func (a *API) isJob(key string) bool { return a.jobOf(key) != nil }
