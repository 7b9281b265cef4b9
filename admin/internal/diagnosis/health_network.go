package diagnosis

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

// cutSettles is how long after a member's return the others may still report it as unreachable: a status
// request that times out, the next one, and the leader's.
const cutSettles = 5 * time.Second

const cutHint = "Check DNS and the firewall between these nodes. The log of the first one has the error."

// addCuts adds a problem for each cut with which one more stopped node can stop the cluster. Other cuts are
// warnings, so that they delay no restart.
func (s *Server) addCuts(h *apitypes.Health) {
	for _, cut := range s.Cuts {
		hasJustReturned := func(m replica.MemberState) bool {
			return m.ID == cut.To && !m.Leader && m.For < cutSettles
		}
		if slices.ContainsFunc(s.Members, hasJustReturned) {
			continue
		}

		n := apitypes.Notice{Name: causeNetwork, Message: cut.String(), Hint: cutHint, Topic: explain.Reach}
		needed := slices.IndexFunc(s.Members, func(m replica.MemberState) bool { return m.Needed != "" && m.ID != cut.From && m.ID != cut.To })
		if needed < 0 {
			h.Warnings = append(h.Warnings, n)
			continue
		}
		n.Message += ": if node " + s.Members[needed].ID + " stops, the others may elect no leader"
		h.AddProblem(apitypes.StateDegraded, n)
	}
}
