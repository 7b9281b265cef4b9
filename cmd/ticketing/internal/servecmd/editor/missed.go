package editor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// This file keeps a node that has missed an apply from blocking a change, and reports revocations without effect.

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
		if newest.Revision.Descends(e.ask(ctx, id).CredentialRevision()) {
			ids = append(ids, id)
		}
	}
	return ids
}

// ask returns a node with its current state, which is empty if the node doesn't answer.
func (e *Editor) ask(ctx context.Context, id string) *rollout.Node {
	state, err := e.stateOf(ctx, id)
	if err != nil {
		return &rollout.Node{Err: err}
	}
	return &rollout.Node{State: state}
}

// awaitCatchUp returns a problem unless the nodes use the credentials of a revision within catchUpTime.
func (e *Editor) awaitCatchUp(ctx context.Context, ids []string, wanted revision.Revision) *edit.Problem {
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	for _, id := range ids {
		n := e.ask(ctx, id)
		for !n.CredentialRevision().Descends(wanted) {
			select {
			case <-time.After(catchUpPoll):
			case <-ctx.Done():
				return notTakenProblem(id)
			}
			n = e.ask(ctx, id)
		}
		if len(n.State.UnusedFiles) > 0 {
			return unusedFilesProblem(id, n.State.UnusedFiles)
		}
	}
	return nil
}

// revocationProblems returns a problem for each reachable node that may still accept revoked tokens.
func (c cluster) revocationProblems() (problems []edit.Problem) {
	for _, n := range c {
		switch {
		case n.Err != nil:
		case len(n.State.UnusedFiles) > 0:
			problems = append(problems, *unusedFilesProblem(n.ID, n.State.UnusedFiles))
		case credentialNumber(&n) < c.newest():
			problems = append(problems, *notTakenProblem(n.ID))
		}
	}
	return problems
}

func notTakenProblem(id string) *edit.Problem {
	return &edit.Problem{
		Message: fmt.Sprintf("node %s hasn't taken the new tokens and users, and may accept revoked ones", id),
		Hint:    "If this lasts, correct the errors in that node's log, or shut it down. " + applyHint,
	}
}

func unusedFilesProblem(id string, files []string) *edit.Problem {
	const text = "node %s may accept revoked tokens, because it doesn't use the bundle's file %s"
	return &edit.Problem{
		Message: fmt.Sprintf(text, id, strings.Join(files, " or ")),
		Hint: "On that node, undo the change of client_tokens_file or admin.credentials_file, " +
			"and reload it. Until then, remove each revoked token from its own files too.",
	}
}

// applyProblem returns a problem if a node needs an apply, or else nil.
func (o opened) applyProblem() *edit.Problem {
	if len(o.needsApply) == 0 {
		return nil
	}
	return &edit.Problem{Message: "node " + o.needsApply[0] + " " + missedApply, Hint: applyHint}
}

func (o opened) withoutNeedingApply(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(o.needsApply, id) })
}

// leftOut returns the nodes to which the console sends no change.
func (o opened) leftOut() []string { return slices.Concat(o.needsApply, o.unreachable()) }

// applyWarnings says what the nodes that need an apply will lack. The other nodes report that in their receipts.
func (o opened) applyWarnings() (warnings []string) {
	for _, n := range o.cluster {
		if !slices.Contains(o.needsApply, n.ID) {
			continue
		}
		const text = "Node %s gets only the tokens and users for now, because it %s. %s"
		warnings = append(warnings, fmt.Sprintf(text, n.ID, missedApply, applyHint))
		if len(n.State.UnusedFiles) > 0 {
			p := unusedFilesProblem(n.ID, n.State.UnusedFiles)
			warnings = append(warnings, "Even after this change, "+p.Message+". "+p.Hint)
		}
	}
	return warnings
}
