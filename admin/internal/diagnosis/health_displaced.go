package diagnosis

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

const hintDataIsBack = "If that is the missing data, mount it on all nodes, stop them all, and then start them. " +
	"They continue with the earlier records after a grace period of 250 s. Runs since the empty start are forgotten, so those jobs can run again."

// addDisplaced adds a problem for each node whose data directory is gone. They come first, because the advice
// for other problems can be a restart.
func (s *Server) addDisplaced(h *apitypes.Health) {
	st := &s.State
	members := s.Members
	if !st.Clustered {
		members = []replica.MemberState{{Displacement: st.Displacement}}
	}
	hasIntactVoter := false
	for _, m := range members {
		hasIntactVoter = hasIntactVoter || m.Voter && m.Displacement.Dir == ""
	}

	others := h.Problems
	h.Problems = []apitypes.Notice{}
	for _, m := range members {
		if m.Displacement.Dir == "" {
			continue
		}
		who := "the server"
		if st.Clustered {
			who = "node " + m.ID
		}
		lostDataIsBack := m.Displacement.Covered && !st.Records.LostAt.IsZero()
		if lostDataIsBack {
			h.AddProblemf(apitypes.StateDegraded, causeDataIsBack, explain.LostRecords, hintDataIsBack,
				"%s started without its data, and its data directory %s now has data again", who, m.Displacement.Dir)
			continue
		}
		name := causeDisplaced // without an intact voter, one backup and one restore repair all nodes
		if hasIntactVoter {
			name = noticeName(causeDisplaced, m.ID)
		}
		h.AddProblemf(apitypes.StateDegraded, name, explain.Displaced, displacedHint(m.ID, hasIntactVoter),
			"the data directory %s of %s was deleted, emptied or replaced: a restart loses its locks and records", m.Displacement.Dir, who)
	}
	h.Problems = append(h.Problems, others...)
}

func displacedHint(id string, hasIntactVoter bool) string {
	const save = "Don't stop it yet. First save the state to a FILE outside that directory: ticketing snapshot save FILE. " +
		"If the directory was only moved or mounted over, put it back. "
	if hasIntactVoter {
		return save + "Otherwise " + replacementHint(id)
	}
	return save + "Otherwise stop each server, move all but .granted and .displaced out of its directory, start it, and run: ticketing snapshot restore FILE"
}
