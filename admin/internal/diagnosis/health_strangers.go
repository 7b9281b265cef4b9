package diagnosis

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// supersededHint is for a node that has stopped because of a later life of its cluster.
const supersededHint = "Stop this node, and use the restored or recovered cluster. If that was a mistake, stop the other cluster for good. " +
	`Then run "ticketing recover" on all nodes that show this message, and list only those in the peers file. They have kept their data.`

// addStrangers adds what this node knows about other clusters, and other lives of its own.
func (s *Server) addStrangers(h *apitypes.Health) {
	st := &s.State
	if st.Superseded { // its view of the members is outdated, and would blame them
		h.State = apitypes.StateUnavailable
		h.Problems = []apitypes.Notice{{Name: causeSuperseded, Kind: apitypes.KindStranger, Topic: explain.Stranger, Message: st.Reason, Hint: supersededHint}}
		return
	}
	h.Warnings = append(h.Warnings, strangerWarnings(st.Identity, s.Strangers)...)
}

// strangerWarnings returns a warning for each node that the cluster with this identity refuses. It leaves the
// health alone, because the stranger changes nothing here. If it has a member's address, that member is unreachable too.
func strangerWarnings(own lock.Identity, strangers []replica.Stranger) (warnings []apitypes.Notice) {
	for _, s := range strangers {
		hint := "Find out which of the two clusters the clients should use, and stop the other one: both may grant locks. " +
			"Stop a member before you remove it."
		if own.Supersedes(s.Identity) {
			hint = "Stop that node. To use its machine here, add it with a new ID and an empty data directory."
		}
		message := "node " + s.ID + " is refused: it " + s.Relation(own)
		name := noticeName(apitypes.KindStranger, s.ID)
		warnings = append(warnings, apitypes.Notice{Name: name, Kind: apitypes.KindStranger, Topic: explain.Stranger, Message: message, Hint: hint})
	}
	return warnings
}
