package forward

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// withLeader adds the leader to an error.
func withLeader(p *answer.Problem, leader replica.Member) *answer.Problem {
	p.Leader = &answer.Peer{ID: leader.ID, Client: leader.Client, Admin: leader.Admin}
	return p
}

// refuse answers with an error.
func refuse(w http.ResponseWriter, p *answer.Problem) {
	if p.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	answer.Refuse(w, p)
}

// noLeader is the error if no leader is known.
func noLeader(st node.State) *answer.Problem {
	p := &answer.Problem{
		Status: http.StatusServiceUnavailable, Code: answer.NoLeader,
		Message: "no leader known to node " + st.ID,
		Hint:    "An election takes about a second. If there is still no leader, most voters are down or cannot reach each other: start them, or check the network.",
	}
	if st.ReasonCode == replica.ReasonSlowElection {
		p.Hint = `The election is waiting for a slow disk, and can take a minute. "ticketing status" names the node.`
		return p
	}
	if st.Reason != "" && st.ReasonCode != replica.ReasonNoLeader { // the others may have a leader
		p.Code, p.Message = answer.Unavailable, st.Outage().Error()
		p.Hint = `Use another node. "ticketing status" says what to do about this one.`
	}
	return p
}

// leaderHint says how to reach the leader directly.
func leaderHint(leader replica.Member) string {
	if leader.Admin == "" {
		return "Use node " + leader.ID + " directly. Its console address is not configured."
	}
	return "Use node " + leader.ID + " directly: its console is at " + leader.Admin + "."
}
