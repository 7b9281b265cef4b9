package editor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/internal/bundle/edit"
	"github.com/ticketing-io/ticketing/internal/bundle/revision"
)

// This file keeps a node that has missed an apply from blocking a change.

const (
	// catchUpTime is how long a change waits until such nodes have its credentials. They ask every two seconds.
	catchUpTime = 6 * time.Second
	// catchUpPoll is the time between two requests for a node's state during that wait.
	catchUpPoll = 200 * time.Millisecond

	missedApply = "has missed a change that only ticketing apply can make"
)

// needingApply returns the reachable nodes that lack the newest description and refuse it. They would refuse any
// change of it too, so they are left out, and take the credentials from the other nodes.
func (e *Editor) needingApply(ctx context.Context, c cluster, newest *rollout.Fetched) (ids []string) {
	for _, id := range c.behind(newest.Revision.Number) {
		_, err := e.offer(ctx, id, edit.Offer{Step: edit.Check, Description: newest.Data})
		if !isRefusal(err) {
			continue
		}
		// A node also refuses if a simultaneous change has just reached it. Leaving it out would fork the revisions.
		if newest.Revision.Descends(e.credentialRevision(ctx, id)) {
			ids = append(ids, id)
		}
	}
	return ids
}

// credentialRevision asks a node for the revision of its credentials. It is zero if the node doesn't answer.
func (e *Editor) credentialRevision(ctx context.Context, id string) revision.Revision {
	state, err := e.stateOf(ctx, id)
	if err != nil {
		return revision.Revision{}
	}
	n := rollout.Node{State: state}
	return n.CredentialRevision()
}

// awaitCatchUp returns a problem unless the nodes take the credentials of a revision within catchUpTime.
func (e *Editor) awaitCatchUp(ctx context.Context, ids []string, wanted revision.Revision) *edit.Problem {
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	for _, id := range ids {
		for !e.credentialRevision(ctx, id).Descends(wanted) {
			select {
			case <-time.After(catchUpPoll):
			case <-ctx.Done():
				message := fmt.Sprintf("node %s hasn't taken the new tokens and users, and may accept revoked ones", id)
				return &edit.Problem{Message: message, Hint: applyHint}
			}
		}
	}
	return nil
}

func (o opened) withoutNeedingApply(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(o.needsApply, id) })
}

// leftOut returns the nodes to which the console sends no change.
func (o opened) leftOut() []string { return slices.Concat(o.needsApply, o.unreachable()) }

func (o opened) applyWarnings() (warnings []string) {
	for _, id := range o.needsApply {
		const text = "Node %s gets only the tokens and users for now, because it %s. " +
			"If it reads them from files of its own, nothing is revoked there. %s"
		warnings = append(warnings, fmt.Sprintf(text, id, missedApply, applyHint))
	}
	return warnings
}
