package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/replica"
)

// The roles of a Member.
const (
	RoleLeader   = "leader"
	RoleVoter    = "voter"
	RoleNonvoter = "nonvoter"
)

// The states of a Member's health (core/replica).
const (
	Healthy      = string(replica.Healthy)
	Behind       = string(replica.Behind)
	Draining     = string(replica.Draining)
	NotJoined    = string(replica.NotJoined)
	OutOfService = string(replica.OutOfService)
	Diverged     = string(replica.Diverged)
	Unreachable  = string(replica.Unreachable)
	Unheard      = string(replica.HealthUnknown)
)

// Member is a member of the cluster from the point of view of the answering node.
type Member struct {
	ID      string `json:"id"`
	Raft    string `json:"raft"`
	Client  string `json:"client"`
	Admin   string `json:"admin"`
	Role    string `json:"role"`
	Health  string `json:"health"`
	For     int64  `json:"health_for_ms"` // how long the health has been the same; 0 if unknown
	Reason  string `json:"reason"`        // why it is not healthy
	Applied uint64 `json:"applied_index"`
	Lag     uint64 `json:"lag"` // missing log entries
	Level   uint32 `json:"supports_level"`
	// SaysRemoved is set if the member rejects the answering node as a removed one.
	SaysRemoved bool `json:"says_removed,omitempty"`
	// Starting and Empty are what the member says about itself: it is opening its data directory, or has found no data there.
	Starting bool `json:"starting,omitempty"`
	Empty    bool `json:"empty,omitempty"`
	// Needed says why the other voters would lack a connected majority without it, although enough of them run.
	Needed string `json:"needed,omitempty"`
}

// Votes reports whether the member counts towards the quorum.
func (m *Member) Votes() bool { return m.Role != RoleNonvoter }

// Cluster is the answer to GET /cluster.
type Cluster struct {
	Clustered   bool              `json:"clustered"`
	Self        string            `json:"self"`
	Leader      string            `json:"leader"`
	Term        uint64            `json:"term"`
	Quorum      int               `json:"quorum"`
	Members     []Member          `json:"members"`
	Indexes     map[string]uint64 `json:"indexes"`
	LastContact int64             `json:"last_contact_ms"`
}

func (a *API) cluster(w http.ResponseWriter, r *http.Request) error {
	st := a.Node.State()
	c := Cluster{
		Clustered: st.Clustered, Self: st.ID, Leader: st.Leader.ID, Term: st.Term,
		Members: []Member{}, Indexes: map[string]uint64{},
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
func (a *API) members() []Member { return memberForms(a.Node.Members()) }

func memberForms(members []replica.MemberState) []Member {
	list := []Member{}
	for _, m := range members {
		role := RoleNonvoter
		switch {
		case m.Leader:
			role = RoleLeader
		case m.Voter:
			role = RoleVoter
		}
		list = append(list, Member{
			m.ID, m.Raft, m.Client, m.Admin, role, string(m.Health), m.For.Milliseconds(), m.Why, m.Applied, m.Lag, m.Supports, m.SaysRemoved,
			m.Starting, m.Empty, m.Needed,
		})
	}
	return list
}
