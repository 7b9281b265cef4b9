package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
)

// quietWait is how long a step waits before it says why.
const quietWait = 3 * time.Second

// Run carries out a plan without refusals, and then checks all nodes. It stops at the first step that fails.
// It returns nil if the cluster matches the bundle.
//
// During the first start of a cluster, the nodes get their files at once, so that they never serve a revoked token.
// Run then waits for the leader, and plans the remaining steps. But it doesn't wait with nodes that have lost their data or
// had outdated members, because a backup should be restored before they grant locks.
func (r *Rollout) Run(ctx context.Context, p *Plan) []Problem {
	problems := r.performAll(ctx, p)
	wait, isStarting := errors.AsType[*firstStart](p.noLeader)
	mustWait := isStarting && !p.AwaitsRestore()
	if problems == nil && mustWait {
		r.outwaitCluster(ctx, wait)
	}
	mustPlanAgain := mustWait || errors.Is(p.noLeader, errOutdatedFounders)
	if problems == nil && mustPlanAgain {
		p = r.Prepare(ctx)
		r.Planned(p.Steps)
		problems = r.performAll(ctx, p)
	}

	problems = slices.Concat(problems, p.Refusals, p.Obstacles)
	if len(problems) > 0 {
		return problems
	}
	return r.verify(ctx)
}

// performAll performs the steps of a plan until one fails, and returns its problem.
func (r *Rollout) performAll(ctx context.Context, p *Plan) []Problem {
	for _, step := range p.Steps {
		err := r.perform(ctx, p, step)
		skipped := errors.Is(err, errNoRestartNeeded)
		if err != nil && !skipped {
			return []Problem{stepProblem(step, err)}
		}
		r.Done(step, skipped)
	}
	return nil
}

func (r *Rollout) perform(ctx context.Context, p *Plan, step Step) error {
	switch step.Action {
	case Update:
		return r.update(ctx, step.Node)
	case Restart:
		if p.Members == nil {
			return r.restartFounder(ctx, p.node(step.Node))
		}
		return r.restart(ctx, p.node(step.Node))
	case Add, Move:
		r.outwaitNode(ctx, p.node(step.Node).Member)
		return r.add(ctx, p.node(step.Node).Member)
	case Promote:
		return r.promote(ctx, step.Node)
	}
	return r.remove(ctx, step.Node)
}

// update sends a node its files. Sending them again is harmless, so it retries after an unknown result.
func (r *Rollout) update(ctx context.Context, id string) error {
	return r.retry(ctx, patience, func() error {
		_, err := r.Cluster.Send(ctx, id, false)
		return finalIfRejected(err)
	})
}

// stepProblem explains the error of a step.
func stepProblem(step Step, err error) Problem {
	if p, ok := errors.AsType[*Problem](err); ok {
		return *p
	}

	p := Problem{Node: step.Node, Message: fmt.Sprintf("cannot %s node %s: %v", step.Action, step.Node, err)}
	p.Hint = `Run "ticketing status" on a node, and follow its advice. Then apply again.`
	if refusal, ok := errors.AsType[*answer.Problem](err); ok {
		_, p.Hint = adminclient.HintParts(refusal) // "nothing was changed" holds only for that node
	}
	return p
}

// verify returns a problem for each node that doesn't run with the bundle.
func (r *Rollout) verify(ctx context.Context) (problems []Problem) {
	for _, n := range r.survey(ctx) {
		p := Problem{Node: n.ID, Hint: "Apply again."}
		switch {
		case n.Err != nil:
			p.Message, p.Hint = n.Err.Error(), "Check that the node runs, and apply again."
		case n.State.Returned != "":
			p = *r.Bundle.returned(n.ID, n.State)
		case n.Revision().ID != r.Bundle.Revision.ID:
			p.Message = fmt.Sprintf("node %s now has revision %s", n.ID, n.Revision())
			p.Hint = "Another admin has changed it at the same time. To see how, run: ticketing generate pull " + r.Bundle.Dir
		case len(n.State.NeedRestart) > 0:
			p.Message = fmt.Sprintf("node %s still needs a restart for %s", n.ID, strings.Join(n.State.NeedRestart, ", "))
		default:
			continue
		}
		problems = append(problems, p)
	}
	return problems
}

// final marks an error that another attempt can't cure.
type final struct{ error }

// finalIfRejected marks a node's definite refusal as final.
func finalIfRejected(err error) error {
	p, ok := errors.AsType[*answer.Problem](err)
	if !ok {
		return err
	}
	switch p.Code {
	case answer.NoLeader, answer.Unavailable, answer.Unknown, answer.TooMany, answer.InProgress:
		return err
	}
	return final{err}
}

// retry calls attempt until it succeeds, its error is final, or the limit has passed. It returns the last error.
func (r *Rollout) retry(ctx context.Context, limit time.Duration, attempt func() error) error {
	began := time.Now()
	reported := ""
	for {
		err := attempt()
		if f, ok := errors.AsType[final](err); ok {
			return f.error
		}
		if err == nil || ctx.Err() != nil || time.Since(began) >= limit {
			return err
		}

		if time.Since(began) >= quietWait && err.Error() != reported {
			reported = err.Error()
			r.Waiting(reported)
		}
		select {
		case <-time.After(poll):
		case <-ctx.Done():
			return err
		}
	}
}
