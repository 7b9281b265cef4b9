package diagnosis

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

// Server is what a node knows about itself and its cluster at one moment.
type Server struct {
	Now      time.Time
	State    node.State
	Ready    bool
	Why      string // why it isn't ready
	Draining bool

	Members      []replica.MemberState // empty on a single server
	Cuts         []replica.Cut         // only on the leader
	Strangers    []replica.Stranger
	Disagreeing  []string // the members whose credentials differ from this node's
	DisagreedFor time.Duration

	Limits    []apitypes.Limit
	Usage     apitypes.Usage // only if a limit NeedsUsage
	Deadlocks []service.Deadlock

	CertificateTime time.Time // certs.Now

	Undone       *replica.Undone // nil unless a member has recently gone back to older data
	Backup       *backups.Status // nil if the locks are only in memory
	AuditFailure error
	BackupDir    string
	NewestBackup *backups.Backup // only if the server HasLostRecords; nil if none was found
	IsAppliance  bool

	// No alert depends on these.
	WebhookError  error
	ExportFailure string                // why the last traces didn't reach the collector
	LostGrants    []*replica.LostGrants // the members' recent reports
}

// nodeFacts are the facts of one node.
type nodeFacts struct {
	id string // empty for a single server
	*facts.Facts
}

// knownFacts returns the facts of this node, and then the last known facts of the other members. It leaves out members
// that this node has not reached since its start.
func (s *Server) knownFacts() (list []nodeFacts) {
	own := &s.State
	if own.Facts != nil {
		list = append(list, nodeFacts{own.ID, own.Facts})
	}
	for _, m := range s.Members {
		if m.Facts != nil && m.ID != own.ID {
			list = append(list, nodeFacts{m.ID, m.Facts})
		}
	}
	return list
}
