package rollout

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// Connection is an open connection of a client.
type Connection struct {
	Token   string `json:"client_token"` // its name
	Client  string `json:"client"`
	Address string `json:"address"`
}

// validated returns the members that have said what their files would change.
func (p *Plan) validated() []Node {
	return slices.DeleteFunc(slices.Clone(p.Nodes), func(n Node) bool { return n.Err != nil || p.IsNew(n.ID) })
}

// revokedOnAll returns the names of the client tokens that each of the nodes would lose.
func revokedOnAll(nodes []Node) (names []string) {
	if len(nodes) == 0 {
		return nil
	}
	for _, c := range nodes[0].Changes.Revoked {
		spares := func(n Node) bool { return !slices.Contains(n.Changes.Revoked, c) }
		if c.Kind == apitypes.ClientCredential && !slices.ContainsFunc(nodes, spares) {
			names = append(names, c.Name)
		}
	}
	return names
}

// unintendedRevocations returns a refusal for each client token that MayRevoke forbids. If a member has lost the
// token already, an earlier rollout has made that decision, and the others catch up.
func (r *Rollout) unintendedRevocations(p *Plan) (refusals []Problem) {
	if r.MayRevoke == nil {
		return nil
	}
	for _, name := range revokedOnAll(p.validated()) {
		if r.MayRevoke(name) {
			continue
		}
		refusals = append(refusals, Problem{
			Message: "this would also revoke the client token " + name + ", because of an earlier change that was not applied",
			Hint: "Jobs that still have that token would lose their locks.\n" +
				"When the client's hosts have their new files, or no longer need access, run: ticketing apply " + r.Bundle.Dir,
		})
	}
	return refusals
}
