package notify

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"github.com/ticketing-io/ticketing/core/replica"
)

// A cluster's ID keeps its incidents apart from those of a cluster with the same name. It may change at any time,
// because all events of a problem have the ID of the first one. A stored problem may have none.

// randomClusterID returns the ID for a server that has no identity. It has the same form as the others.
func randomClusterID() string {
	var id [8]byte
	rand.Read(id[:])
	return hex.EncodeToString(id[:])
}

// identify chooses the ID for new problems. The leader does that, and the other nodes take it from its ledger.
func (s *sender) identify(v *view) {
	id := s.notifier.fallbackID
	life := v.state.Identity.Life // unlike the origin, it differs in a copy that was restored from a backup
	if life != 0 {
		id = fmt.Sprintf("%016x", life)
	}
	isNewLedger := s.cluster.Version == 0

	if s.leads {
		// Other nodes may have reported an outage with the previous leader's random ID. Its post must be the same incident.
		isCalm := s.cluster.differences.lasted(subject{topicOutage, "calm"}, !s.cluster.reportsOutage(v), v.now, outageTime)
		if life == 0 && !isCalm {
			id = cmp.Or(s.cluster.ClusterID, id)
		}
		s.cluster.changed = s.cluster.changed || s.cluster.ClusterID != id
		s.cluster.ClusterID = id
	}

	s.own.ClusterID = s.cluster.ClusterID
	if isNewLedger {
		s.own.ClusterID = id
	}
}

// memberIDs returns the cluster's ID as each member knows it. One that is cut off keeps the ID that it has copied last.
func (f *finder) memberIDs() map[string]string {
	ids := map[string]string{}
	for _, m := range f.view.members {
		ids[m.ID] = f.MemberIDs[m.ID]
		if m.Health == replica.Healthy {
			ids[m.ID] = f.ClusterID
		}
	}
	return ids
}
