package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// HasLostRecords reports whether the server has served, and has then started on an empty data directory.
func (s *Server) HasLostRecords() bool {
	return s.State.Records.LostData || !s.State.Records.LostAt.IsZero()
}

// addLostRecords adds a finding from the wait of such a start until a restore or a waiver.
func (x *examination) addLostRecords() {
	if !x.HasLostRecords() {
		return
	}
	f := x.add(finding.LostRecords, "", finding.Facts{"at": x.State.Records.LostAt, "backup": x.whereBackupIs()})
	if x.State.Records.LostData {
		f.Case = finding.StillWaiting
	}
}

func (s *Server) whereBackupIs() string {
	st := &s.State
	machine, elsewhere := "this machine", "where you keep your backups"
	if st.Clustered {
		machine, elsewhere = "node "+st.ID, "on the other nodes, or "+elsewhere
	}
	if s.NewestBackup == nil {
		return fmt.Sprintf("found no backup in %s on %s, so look %s", s.BackupDir, machine, elsewhere)
	}

	text := fmt.Sprintf("the newest backup on %s is %s (%s)", machine, s.NewestBackup.File, s.NewestBackup)
	if s.IsAppliance {
		text += `, see "ticketing appliance backups"`
	}
	return text
}

// addDisplaced adds each node whose data directory is gone.
func (x *examination) addDisplaced() {
	members := x.Members
	if !x.State.Clustered {
		members = []replica.MemberState{{Displacement: x.State.Displacement}}
	}
	isIntactVoter := func(m replica.MemberState) bool { return m.Voter && m.Displacement.Dir == "" }
	for _, m := range members {
		facts := finding.Facts{"node": m.ID, "who": problems.NodeName(m.ID), "dir": m.Displacement.Dir}
		switch {
		case m.Displacement.Dir == "":
		case m.Displacement.Covered && !x.State.Records.LostAt.IsZero():
			x.add(finding.DataIsBack, "", facts)
		case slices.ContainsFunc(members, isIntactVoter):
			x.add(finding.Displaced, m.ID, facts).Case = finding.WithIntactVoter
		default: // one backup and one restore repair all nodes
			x.add(finding.Displaced, "", facts)
		}
	}
}

func (x *examination) addUndone() {
	if x.Undone == nil {
		return
	}
	f := x.add(finding.Undone, "", finding.Facts{"at": x.Undone.At})
	switch {
	case x.Undone.Copy:
		f.Case = finding.ByCopy
	case x.Undone.Restore:
		f.Case = finding.OfRestore
	}
}

// addLostGrants adds a finding if clients have recently asked any member for lost grants.
func (x *examination) addLostGrants() {
	sum := sumOfLostGrants(x.LostGrants)
	if sum.Count == 0 {
		return
	}
	f := x.add(finding.LostGrants, "", finding.Facts{
		"count": sum.Count, "first": finding.Clock(sum.First), "last": finding.Clock(sum.Last),
		"client": strconv.Quote(sum.Client),
		"key":    finding.Private{Fact: strconv.Quote(sum.Key), Public: finding.Hidden},
	})
	if sum.Count == 1 {
		f.Case = finding.OneLostGrant
	}
	if !x.State.Clustered && !x.State.Durable {
		f.Case = f.Case.Or(finding.InMemory)
	}
}

func sumOfLostGrants(reports []*replica.LostGrants) (sum replica.LostGrants) {
	for _, r := range reports {
		if sum.Count == 0 || r.First.Before(sum.First) {
			sum.First = r.First
		}
		if r.Last.After(sum.Last) {
			sum.Last, sum.Key, sum.Client = r.Last, r.Key, r.Client
		}
		sum.Count += r.Count
	}
	return sum
}

// maxQuietLead is how far the tokens may be ahead without a finding, because the clocks of members differ a little. It
// is less than the wait before a return to a copy.
const maxQuietLead = time.Minute

func (x *examination) addTokensAhead() {
	if lead := x.State.TokenTime.Sub(x.Now); lead > maxQuietLead {
		who, at := problems.NodeName(x.ownID()), finding.Clock(x.State.TokenTime)
		x.add(finding.TokensAhead, "", finding.Facts{"lead": lead, "who": who, "at": at})
	}
}

// addLowSpace keeps the last finding of an unreachable node, so that an outage doesn't look like a fix.
func (x *examination) addLowSpace() {
	nodes := x.knownFacts()
	// Each leader lists itself first, and another order would be sent as a new notification.
	slices.SortFunc(nodes, func(a, b nodeFacts) int { return cmp.Compare(a.id, b.id) })
	for _, n := range nodes {
		if n.LowSpaceDir != "" {
			x.add(finding.LowSpace, n.id, finding.Facts{
				"who": problems.NodeName(n.id), "free": n.LowSpaceMiB, "dir": n.LowSpaceDir,
				"enough": diskspace.Enough >> 20, "reserve": diskspace.Reserve >> 20,
			})
		}
	}
}

// addBackups adds what keeps backups from being saved.
func (x *examination) addBackups() {
	if x.Backup == nil {
		return
	}
	if x.Backup.Stopped {
		x.add(finding.BackupsStopped, "", finding.Facts{"at": x.Backup.StoredAt})
	}
	if x.AuditFailure != nil {
		failure := finding.Original(x.AuditFailure.Error())
		x.add(finding.AuditFailing, "", finding.Facts{"who": problems.NodeName(x.ownID()), "error": failure})
	}
}
