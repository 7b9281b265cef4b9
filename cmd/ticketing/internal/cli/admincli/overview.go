package admincli

import (
	"context"
	"net/url"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
)

// LocalQuery is the query that asks a node for its own state, instead of the leader's.
var LocalQuery = url.Values{"local": {"1"}}

// Overview returns the leader's overview. Without a leader, it asks each node for its own state. It then
// returns the first answer, and adds the problems of the other nodes.
func Overview(ctx context.Context, r *Remote) (*apitypes.Overview, error) {
	r.Once = true // show problems at once
	var o apitypes.Overview
	err := r.Get(ctx, "/overview", nil, &o)
	if !adminclient.IsNoLeader(err) {
		return &o, err
	}
	views := adminclient.LocalViews[apitypes.Overview](ctx, &r.Client, "/overview")
	if len(views) == 0 {
		return nil, err
	}
	o = views[0]
	if wasRemoved(&o, err) { // its view of the others is outdated, and would blame healthy nodes
		o.Members = nil
		o.Node.Outage = link.ErrRemoved.Error()
		o.Health = apitypes.Health{State: apitypes.StateUnavailable, Problems: []apitypes.Notice{
			{Message: "node " + o.Node.ID + " was removed from the cluster", Hint: RemovedTodo},
		}}
		return &o, nil
	}
	// With an expired certificate, the node can't forward a request although it has a leader. Otherwise it has not
	// yet noticed that its leader failed.
	expired := slices.ContainsFunc(o.Health.Problems, func(p apitypes.Notice) bool { return p.Kind == apitypes.KindCertificateExpired })
	if o.Health.State != apitypes.StateUnavailable && !expired {
		o.Health.State = apitypes.StateUnavailable
		o.Health.Problems = slices.Insert(o.Health.Problems, 0, apitypes.Notice{Message: err.Error(), Hint: "Wait. The nodes elect a new leader within seconds."})
	}
	known := reportedReasons(&o)
	for _, other := range views[1:] {
		if other.Node.Ready || slices.Contains(known, other.Node.Why) {
			continue
		}
		known = append(known, other.Node.Why)
		o.Health.Problems = append(o.Health.Problems, apitypes.Notice{Message: "node " + other.Node.ID + ": " + other.Node.Why, Hint: "Read the log of this node."})
	}
	return &o, nil
}

// reportedReasons returns the reasons of nodes that the problems of a view already name.
func reportedReasons(view *apitypes.Overview) []string {
	reasons := []string{view.Node.Why}
	isSuperseded := slices.ContainsFunc(view.Health.Problems, func(p apitypes.Notice) bool { return p.Kind == apitypes.KindStranger })
	if isSuperseded || view.Node.Role == string(replica.Waiting) { // it reports no problems of members
		return reasons
	}
	for _, m := range view.Members {
		namesReason := m.Health != apitypes.Healthy && m.Health != apitypes.Unheard && m.Health != apitypes.Diverged
		if namesReason {
			reasons = append(reasons, m.Reason)
		}
	}
	return reasons
}

// RemovedTodo is the advice on the machine of a node that was removed.
const RemovedTodo = `Stop this node, and disable its service. To see the cluster, run "ticketing status" on one of its members.`

// wasRemoved reports whether the other nodes reject the node of a local view as removed. forwarding is the error
// of its request to the leader.
func wasRemoved(view *apitypes.Overview, forwarding error) bool {
	rejects := func(m apitypes.Member) bool {
		return m.Health == apitypes.Unreachable && m.SaysRemoved
	}
	return adminclient.IsRemoved(forwarding, view.Node.ID) || slices.ContainsFunc(view.Members, rejects)
}
