package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/replica"
)

func (a *clusterRoutes) cluster(w http.ResponseWriter, r *http.Request) error {
	st := a.Node.State()
	c := apitypes.Cluster{
		Clustered: st.Clustered, Self: st.ID, Leader: st.Leader.ID, Term: st.Term,
		Members: []apitypes.Member{}, Indexes: map[string]uint64{},
	}
	if !st.Clustered {
		answer.JSON(w, c)
		return nil
	}
	raft := a.Raft()
	c.Quorum, c.LastContact = raft.Quorum, raft.LastContact.Milliseconds()
	c.Indexes = map[string]uint64{"last_term": st.LastTerm, "last": raft.Last, "commit": raft.Commit, "applied": raft.Applied}
	c.Members = a.members()
	answer.JSON(w, c)
	return nil
}

// members returns the members of the cluster from the point of view of this node. It is empty on a
// single server.
func (a *clusterRoutes) members() []apitypes.Member { return memberForms(a.Node.Members()) }

func memberForms(members []replica.MemberState) []apitypes.Member {
	list := []apitypes.Member{}
	for _, m := range members {
		role := apitypes.RoleNonvoter
		switch {
		case m.Leader:
			role = apitypes.RoleLeader
		case m.Voter:
			role = apitypes.RoleVoter
		}
		list = append(list, apitypes.Member{
			ID: m.ID, Raft: m.Raft, Client: m.Client, Admin: m.Admin, Role: role, Health: string(m.Health), For: m.For.Milliseconds(), Reason: m.Why, Applied: m.Applied, Lag: m.Lag, Level: m.Supports, SaysRemoved: m.SaysRemoved,
			Starting: m.Starting, Empty: m.Empty, Needed: m.Needed,
		})
	}
	return list
}
