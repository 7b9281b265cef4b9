package rollout

import (
	"context"
	"fmt"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
)

// withMembers calls attempt with the current members until it succeeds. So each change is decided anew after an
// unknown result, or after a change by another operator.
func (r *Rollout) withMembers(ctx context.Context, attempt func(members) error) error {
	return r.retry(ctx, r.Timeout, func() error {
		list, err := r.Cluster.Members(ctx)
		if err != nil {
			return err
		}
		return attempt(list)
	})
}

// add makes a node a member at its address in the bundle, and waits until it has caught up.
func (r *Rollout) add(ctx context.Context, n config.Member) error {
	return r.withMembers(ctx, func(list members) error {
		m := list.find(n.ID)
		if m != nil && m.Raft == n.Raft {
			return list.checkHealthy(n.ID)
		}

		// The leader may be unable to reach the new address, so the cluster must be able to do without the voter.
		if m != nil && counts(m) && list.voters() > 1 && !list.canSpare(n.ID) {
			return fmt.Errorf("the cluster can't do without node %s now", n.ID)
		}
		fields := map[string]string{"id": n.ID, "raft": n.Raft, "client": n.Client, "admin": n.Admin}
		if err := r.Cluster.Act(ctx, "add-member", fields); err != nil {
			return finalIfRejected(err)
		}
		return fmt.Errorf("node %s has not caught up with the leader", n.ID)
	})
}

// promote gives a member a vote. The leader rejects that until the member knows the current voters.
func (r *Rollout) promote(ctx context.Context, id string) error {
	return r.withMembers(ctx, func(list members) error {
		if list.votes(id) {
			return nil
		}
		if err := list.checkJoined(&r.Bundle); err != nil {
			return err
		}
		return r.Cluster.Act(ctx, "promote-member", map[string]string{"id": id})
	})
}

// remove removes a member for good. One that counts for the majority stays until the bundle's nodes can do without it.
func (r *Rollout) remove(ctx context.Context, id string) error {
	return r.withMembers(ctx, func(list members) error {
		m := list.find(id)
		if m == nil {
			return nil
		}

		check := list.checkJoined
		if counts(m) {
			check = list.checkVoters
		}
		if err := check(&r.Bundle); err != nil {
			return err
		}
		if m.Needed != "" {
			return fmt.Errorf("the cluster can't do without node %s now: %s", id, m.Needed)
		}
		if m.Role == apitypes.RoleLeader {
			return r.handOver(ctx, id)
		}
		return r.Cluster.Act(ctx, "remove-member", map[string]string{"id": id})
	})
}

// handOver moves the leadership to a node that stays, which is quicker than an election after the removal. It
// always returns an error, because the removal is still to do.
func (r *Rollout) handOver(ctx context.Context, from string) error {
	if err := r.Cluster.Act(ctx, "transfer", map[string]string{"to": r.Bundle.Nodes[0].ID}); err != nil {
		return err
	}
	return fmt.Errorf("node %s is handing over its leadership", from)
}
