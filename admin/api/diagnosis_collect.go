package api

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// collectServer reads what the health depends on. It counts the lock table and looks for backups only if a problem will name them.
func (a *statusRoutes) collectServer(stats *apitypes.Stats, members []replica.MemberState) *diagnosis.Server {
	s := &diagnosis.Server{
		Now:             time.Now(),
		State:           a.Node.State(),
		Ready:           stats.Node.Ready,
		Why:             stats.Node.Why,
		Draining:        stats.Node.Draining,
		Members:         members,
		Strangers:       a.Node.Strangers(),
		Limits:          stats.Limits,
		Deadlocks:       a.Locks.Deadlocks(),
		CertificateTime: certs.Now(),
		Backup:          a.cluster.backupStatus(),
		BackupDir:       a.BackupDir,
		IsAppliance:     a.Appliance != nil,
	}
	s.State.Role, s.State.Leader.ID = replica.Role(stats.Node.Role), stats.Node.Leader.ID // of the same moment as Why
	s.State.ReasonCode = stats.Node.WhyCode
	s.Undone = recentUndone(&s.State, members)
	if s.State.Role == replica.Leader { // only the leader asks the voters often enough to know
		s.Cuts = a.Node.Cuts()
	}
	s.Disagreeing, s.DisagreedFor = a.Disagreement()
	if failure := a.actions.auditFailure.Load(); failure != nil {
		s.AuditFailure = *failure
	}
	if slices.ContainsFunc(s.Limits, apitypes.Limit.NeedsUsage) {
		s.Usage = a.locks.currentUsage()
	}
	if s.HasLostRecords() {
		newest, err := backups.Newest(a.BackupDir)
		if err == nil {
			s.NewestBackup = &newest[0]
		}
	}
	return s
}

// collectShownServer also reads what no alert depends on.
func (a *statusRoutes) collectShownServer(stats *apitypes.Stats, members []replica.MemberState) *diagnosis.Server {
	s := a.collectServer(stats, members)
	s.LostGrants = recentLostGrants(&s.State, members)
	s.WebhookError = a.WebhookError()
	s.ExportFailure = a.ExportFailure()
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
func (a *statusRoutes) collectPresent(
	stats *apitypes.Stats, s *diagnosis.Server, ofServer finding.List, statuses []*jobs.Status,
) *diagnosis.Present {
	p := &diagnosis.Present{
		Now:         time.Now(),
		OfServer:    ofServer,
		Clustered:   stats.Node.Clustered,
		KnowsLocks:  stats.Node.Outage == "",
		Deadlocks:   s.Deadlocks,
		Jobs:        statuses,
		Limits:      s.Limits,
		Connections: apitypes.Quota{Use: stats.Connections.Open, Limit: stats.Connections.Limit},
		Key:         a.Locks.Key,
		IsJob:       a.reader.isJob,
		Causes:      a.Memory.History.Causes(),
	}
	if p.KnowsLocks {
		p.Stuck = a.Stuck.Report().Locks
		p.Waits = *a.Locks.WaitGraph(problems.LongWait.Duration())
		p.Namespaces = a.permits.allNamespaces()
	}
	return p
}

func (a *reader) isJob(key string) bool { return a.Locks.Job(key) != nil }
