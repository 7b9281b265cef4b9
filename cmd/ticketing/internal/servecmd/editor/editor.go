// Package editor carries out the changes that admins make on the console's Settings page. See DESIGN.md.
package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

const (
	finishHint  = "Finish the change on the Settings page."
	applyHint   = "To update the nodes, run: ticketing generate pull DIR && ticketing apply DIR"
	refusalHint = "Try again. If the change is urgent, shut that node down and repeat the change, " +
		"as long as a majority keeps running. " + applyHint
)

// Files is the part of nodeconfig.Manager that an Editor uses.
type Files interface {
	Status() apitypes.Bundle
	Description() ([]byte, error)
	MarkCopied(revision int) error
	ApplyFromConsole(ctx context.Context, step edit.Step, render nodeconfig.Render) (apitypes.BundlePlan, error)
}

// Editor implements edit.Editor. It keeps no state.
type Editor struct {
	Self    string // the node's ID
	Version string
	Files   Files
	Call    edit.Call
}

// Preview implements edit.Editor.
func (e *Editor) Preview(ctx context.Context, c edit.Change) (edit.Preview, error) {
	cluster, err := e.open(ctx)
	if err != nil {
		return edit.Preview{}, err
	}
	d, err := e.draft(cluster.base.Data, c)
	if err != nil {
		return edit.Preview{}, err
	}
	targets := cluster.withoutNeedingApply(cluster.reachable())
	kept, err := e.offerToAll(ctx, targets, edit.Offer{Step: edit.Check, Description: d.description})
	nodeWarnings := slices.Concat(kept, cluster.revisionWarnings(), cluster.applyWarnings())
	return edit.Preview{
		Base: cluster.base.Revision.ID, Summary: d.summary(c),
		Warnings: append(d.warnings(c), nodeWarnings...), Unreachable: cluster.unreachable(),
	}, err
}

// Apply implements edit.Editor.
func (e *Editor) Apply(ctx context.Context, c edit.Change, base string, by edit.Author) (edit.Result, error) {
	cluster, err := e.open(ctx)
	if err != nil {
		return edit.Result{}, err
	}
	if cluster.base.Revision.ID != base {
		return edit.Result{}, rejected("the settings have changed since your preview", "Review your change again.")
	}
	d, err := e.draft(cluster.base.Data, c)
	if err != nil {
		return edit.Result{}, err
	}
	result, err := e.spread(ctx, cluster.withoutNeedingApply(cluster.reachable()), d.description, by)
	if err != nil {
		return edit.Result{}, err
	}
	if result.Problem == nil {
		result.Problem = e.awaitCatchUp(ctx, cluster.needsApply, d.revision)
	}
	result.Revision, result.Secret = d.revision.Number, d.secret
	result.Pending = append(result.Pending, cluster.leftOut()...)
	return result, nil
}

// Finish implements edit.Editor.
func (e *Editor) Finish(ctx context.Context, by edit.Author) (edit.Result, error) {
	cluster, err := e.open(ctx)
	if err != nil {
		return edit.Result{}, err
	}
	newest := cluster.base
	result, err := e.spread(ctx, cluster.withoutNeedingApply(cluster.behind(newest.Revision.Number)), newest.Data, by)
	if err != nil {
		return edit.Result{}, err
	}
	if result.Problem == nil {
		result.Problem = cmp.Or(e.awaitCatchUp(ctx, cluster.needsApply, newest.Revision), cluster.applyProblem())
	}
	result.Revision = newest.Revision.Number
	result.Pending = append(result.Pending, cluster.leftOut()...)
	return result, nil
}

// Download implements edit.Editor. It doesn't need a majority, because a copy matters most when nodes are being lost.
func (e *Editor) Download(ctx context.Context) (description []byte, revision int, err error) {
	cluster, err := e.survey(ctx)
	if err != nil {
		return nil, 0, err
	}
	if err := cmp.Or(cluster.checkFork(), cluster.checkConfirmed()); err != nil {
		return nil, 0, err
	}
	newest, err := source{editor: e, nodes: cluster}.fetch(ctx)
	if err != nil {
		return nil, 0, err
	}
	return newest.Data, newest.Revision.Number, nil
}

// ConfirmDownload implements edit.Editor. It tells all reachable nodes, so that losing one doesn't bring the reminder back.
func (e *Editor) ConfirmDownload(ctx context.Context, revision int) error {
	cluster, err := e.survey(ctx)
	if err := cmp.Or(err, cluster.checkFork()); err != nil { // after a fork, a number can stand for two revisions
		return err
	}
	var failure error
	for _, id := range cluster.reachable() {
		if _, err := e.describe(ctx, id, edit.DescriptionRequest{Copied: revision}); err != nil {
			failure = rejected(fmt.Sprintf("node %s hasn't recorded the download: %v", id, err), "Try again.")
		}
	}
	return failure
}

// spread stages a description on the nodes, and then updates them in order until one fails. After an error, no node uses it.
func (e *Editor) spread(ctx context.Context, ids []string, description []byte, by edit.Author) (edit.Result, error) {
	offer := edit.Offer{Author: by, Step: edit.Stage, Description: description}
	if _, err := e.offerToAll(ctx, ids, offer); err != nil {
		return edit.Result{}, err
	}

	offer.Step = edit.Commit
	for i, id := range ids {
		_, err := e.offer(ctx, id, offer)
		if err == nil {
			continue
		}
		if i == 0 && isRefusal(err) {
			return edit.Result{}, nodeProblem(id, err)
		}
		problem := &edit.Problem{Message: fmt.Sprintf("node %s hasn't confirmed the change: %v", id, err), Hint: finishHint}
		if i == 0 {
			problem.Hint = "The change may be lost. When that node answers again, check the Settings page, and finish or repeat the change."
		}
		return edit.Result{Pending: slices.Clone(ids[i:]), Problem: problem}, nil
	}
	return edit.Result{Pending: []string{}}, nil
}

// offerToAll sends an offer to the nodes at once. It returns a sentence for each local edit that a node would keep.
func (e *Editor) offerToAll(ctx context.Context, ids []string, o edit.Offer) (kept []string, err error) {
	receipts, errs := make([]edit.Receipt, len(ids)), make([]error, len(ids))
	var wg sync.WaitGroup
	for i, id := range ids {
		wg.Go(func() { receipts[i], errs[i] = e.offer(ctx, id, o) })
	}
	wg.Wait()

	for i, id := range ids {
		if errs[i] != nil {
			return nil, nodeProblem(id, errs[i])
		}
		for _, text := range receipts[i].Kept {
			kept = append(kept, fmt.Sprintf("Node %s keeps a local edit: %s.", id, text))
		}
	}
	return kept, nil
}

func (e *Editor) offer(ctx context.Context, id string, o edit.Offer) (receipt edit.Receipt, err error) {
	if id == e.Self {
		return e.Receive(ctx, o)
	}
	err = e.Call(ctx, id, edit.OfferPath, o, &receipt)
	return receipt, err
}

func (e *Editor) describe(ctx context.Context, id string, r edit.DescriptionRequest) (d edit.Description, err error) {
	if id == e.Self {
		return e.Describe(r)
	}
	err = e.Call(ctx, id, edit.DescriptionPath, r, &d)
	return d, err
}

// isRefusal reports whether a node has answered that it changed nothing.
func isRefusal(err error) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && p.Code != answer.Unknown
}

func nodeProblem(id string, err error) error {
	if _, answered := errors.AsType[*answer.Problem](err); !answered {
		return rejected(fmt.Sprintf("node %s didn't answer: %v", id, err), "Try again.")
	}
	return rejected(fmt.Sprintf("node %s refuses the change: %v", id, err), refusalHint)
}

func rejected(message, remedy string) error {
	return answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: message}.WithHint(answer.NothingChanged, remedy)
}
