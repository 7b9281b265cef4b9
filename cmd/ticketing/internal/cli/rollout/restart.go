package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// noticeTime is how long the leader may take to notice that a member has restarted.
const noticeTime = 1500 * time.Millisecond

var errNoRestartNeeded = errors.New("no setting waits for a restart")

// restart restarts a node if it has settings that wait for that, and returns when it is healthy again.
func (r *Rollout) restart(ctx context.Context, n *Node) error {
	err := r.retry(ctx, r.Timeout, func() error {
		state, err := r.Cluster.State(ctx, n.ID)
		switch {
		case err != nil:
			return err
		case len(state.NeedRestart) > 0:
			n.State.Start = state.Start
			return r.beginRestart(ctx, n.ID, state.Start)
		case state.Start == n.State.Start:
			return final{errNoRestartNeeded}
		}
		return nil // another operator has restarted it, or an earlier attempt whose answer was lost
	})
	if err != nil {
		return err
	}
	return r.awaitRestart(ctx, n)
}

// awaitNewProcess returns when a node runs in a new process with its new settings.
func (r *Rollout) awaitNewProcess(ctx context.Context, n *Node) error {
	return r.retry(ctx, r.Timeout, func() error {
		state, err := r.Cluster.State(ctx, n.ID)
		switch {
		case err != nil:
			return err
		case state.Start == n.State.Start:
			return fmt.Errorf("node %s has not stopped yet", n.ID)
		case state.Returned != "":
			return final{r.Bundle.returned(n.ID, state)}
		}
		return nil
	})
}

// awaitRestart is awaitNewProcess, but also waits until the node has caught up.
func (r *Rollout) awaitRestart(ctx context.Context, n *Node) error {
	if err := r.awaitNewProcess(ctx, n); err != nil {
		return err
	}

	select {
	case <-time.After(noticeTime):
	case <-ctx.Done():
		return ctx.Err()
	}
	return r.withMembers(ctx, func(list members) error { return list.checkHealthy(n.ID) })
}

// beginRestart asks the process with the given Start to restart, if the cluster can do without it now.
func (r *Rollout) beginRestart(ctx context.Context, id, start string) error {
	list, err := r.Cluster.Members(ctx)
	if err != nil {
		return err
	}
	if members(list).voters() == 2 && members(list).votes(id) {
		return final{&Problem{
			Node:    id,
			Message: fmt.Sprintf("node %s needs a restart, but the cluster needs both of its voters", id),
			Hint:    "Add a third node. Or accept a short outage, and restart each node on its machine.",
		}}
	}
	if err := r.Cluster.TakeTurn(ctx, id); err != nil {
		return err
	}

	// Another operator may have restarted the node while this one waited for the turn.
	state, err := r.Cluster.State(ctx, id)
	if err != nil {
		return err
	}
	if state.Start != start {
		return fmt.Errorf("node %s has just restarted", id)
	}
	return r.Cluster.Restart(ctx, id)
}

// returned returns the problem of a node that could not start with its files.
func (b *Bundle) returned(id string, state apitypes.Bundle) *Problem {
	return &Problem{
		Node:    id,
		Message: fmt.Sprintf("node %s could not start with the new settings, and returned to its previous ones: %s", id, state.Returned),
		Hint: fmt.Sprintf("Remove the cause, and apply again. Or correct %[1]s/cluster.toml, and run:\n"+
			"ticketing generate render %[1]s --apply", b.Dir),
	}
}
