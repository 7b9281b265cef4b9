package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// surveyTime is how long a node has to report its revision before it counts as unreachable.
const surveyTime = 5 * time.Second

// errNoRevision is why a running node counts as unreachable. It can't accept a change, but must not block a revocation.
var errNoRevision = errors.New("it wasn't installed from a bundle with a revision")

// cluster has the states of the bundle's nodes, in the order of the updates.
type cluster []rollout.Node

// Status implements edit.Editor.
func (e *Editor) Status(ctx context.Context) edit.Status {
	c, err := e.survey(ctx)
	_, isOff := errors.AsType[offError](err)
	status := edit.Status{
		Enabled: !isOff, Revision: c.newest(), Pending: append(c.behind(c.newest()), c.unreachable()...),
		Unreachable: c.unreachable(), NeedsCopy: c.needsCopy(), Forked: c.checkFork() != nil,
		Problem: problemOf(cmp.Or(err, c.check())), Warnings: c.revocationProblems(),
	}
	mayNeedApply := status.Problem == nil && len(c.behind(c.newest())) > 0
	if !mayNeedApply {
		return status
	}

	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	newest, err := source{editor: e, nodes: c}.fetch(ctx)
	if err != nil {
		status.Problem = problemOf(err)
		return status
	}
	status.NeedsApply = e.needingApply(ctx, c, newest)
	return status
}

// problemOf returns the texts of an *answer.Problem, or else nil.
func problemOf(err error) *edit.Problem {
	p, ok := errors.AsType[*answer.Problem](err)
	if !ok {
		return nil
	}
	return &edit.Problem{Message: p.Message, Hint: p.Remedy}
}

// survey asks all nodes for their states. It fails if editing is off.
func (e *Editor) survey(ctx context.Context) (cluster, error) {
	spec, err := e.editableSpec()
	if err != nil {
		return nil, err
	}
	return e.surveyNodes(ctx, spec.Nodes), nil
}

func (e *Editor) surveyNodes(ctx context.Context, nodes []deploy.Node) cluster {
	var members []config.Member
	for _, n := range nodes {
		members = append(members, config.Member{ID: n.ID})
	}
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	return rollout.Survey(ctx, e.stateOf, members)
}

func (e *Editor) stateOf(ctx context.Context, id string) (state apitypes.Bundle, err error) {
	if id == e.Self {
		return e.Files.Status(), nil
	}
	err = e.Call(ctx, id, "/bundle", nil, &state)
	if err == nil && state.Revision == nil {
		err = errNoRevision
	}
	return state, err
}

// opened is a cluster that the console may change now.
type opened struct {
	cluster
	base       *rollout.Fetched // the newest description
	needsApply []string         // see needingApply
}

// open returns an error unless the console may change the cluster now.
func (e *Editor) open(ctx context.Context) (opened, error) {
	c, err := e.survey(ctx)
	if err != nil {
		return opened{}, err
	}
	base, err := e.baseOf(ctx, c)
	if err != nil {
		return opened{}, err
	}
	spec, err := specIfEditable(base.Data)
	if err != nil {
		return opened{}, err
	}
	if !c.consistsOf(spec.Nodes) { // this node has missed a change of the members, and so of the majority
		c = e.surveyNodes(ctx, spec.Nodes)
		base, err = e.baseOf(ctx, c)
	}
	if err != nil {
		return opened{}, err
	}

	o := opened{c, base, e.needingApply(ctx, c, base)}
	if len(o.withoutNeedingApply(c.reachable())) == 0 {
		return opened{}, rejected("no reachable node can take the newest settings", applyHint)
	}
	return o, nil
}

// baseOf returns the description from which a change starts.
func (e *Editor) baseOf(ctx context.Context, c cluster) (*rollout.Fetched, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	return source{editor: e, nodes: c}.fetch(ctx)
}

func (c cluster) consistsOf(nodes []deploy.Node) bool {
	isMissing := func(wanted deploy.Node) bool {
		return !slices.ContainsFunc(c, func(n rollout.Node) bool { return n.ID == wanted.ID })
	}
	return len(c) == len(nodes) && !slices.ContainsFunc(nodes, isMissing)
}

func (c cluster) idsOf(matches func(n *rollout.Node) bool) []string {
	ids := []string{}
	for _, n := range c {
		if matches(&n) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

func (c cluster) reachable() []string {
	return c.idsOf(func(n *rollout.Node) bool { return n.Err == nil })
}

func (c cluster) unreachable() []string {
	return c.idsOf(func(n *rollout.Node) bool { return n.Err != nil })
}

// revisionWarnings explains why nodes that run count as unreachable.
func (c cluster) revisionWarnings() (warnings []string) {
	for _, n := range c {
		if errors.Is(n.Err, errNoRevision) {
			warnings = append(warnings, fmt.Sprintf("Node %s won't get this change, because %v.", n.ID, n.Err))
		}
	}
	return warnings
}

// behind returns the reachable nodes whose files are older than a revision.
func (c cluster) behind(number int) []string {
	return c.idsOf(func(n *rollout.Node) bool { return n.Err == nil && n.Revision().Number < number })
}

// newest returns the number of the newest revision whose credentials a reachable node has.
func (c cluster) newest() (number int) {
	for _, n := range c {
		number = max(number, credentialNumber(&n))
	}
	return number
}

func credentialNumber(n *rollout.Node) int { return max(n.Revision().Number, n.State.TakenRevision) }

func (c cluster) needsCopy() bool {
	isReported := func(state string) bool {
		return slices.ContainsFunc(c, func(n rollout.Node) bool { return credentialNumber(&n) == c.newest() && n.State.Copy == state })
	}
	return isReported(edit.CopyNeeded) && !isReported(edit.CopyMade)
}

// check returns an error if a change could undo an earlier one.
func (c cluster) check() error {
	confirmed := c.idsOf(func(n *rollout.Node) bool { return n.Err == nil && n.State.Unconfirmed == "" })
	switch {
	case 2*len(c.reachable()) <= len(c):
		return rejected(fmt.Sprintf("the console needs a majority, but reaches only %d of %d nodes", len(c.reachable()), len(c)),
			"Start the other nodes. To revoke a token meanwhile, use ticketing generate, which doesn't need a majority.")
	case 2*len(confirmed) <= len(c):
		return rejected("too many nodes have lost their data, and may have credentials that were revoked",
			"Run ticketing apply with the newest bundle. To update that from a download, run: ticketing generate pull DIR --from FILE")
	}
	return c.checkFork()
}

// checkConfirmed returns an error if the newest revision may have come from an outdated installation.
func (c cluster) checkConfirmed() error {
	confirms := func(n rollout.Node) bool {
		return n.Err == nil && credentialNumber(&n) == c.newest() && n.State.Unconfirmed == ""
	}
	if !slices.ContainsFunc(c, confirms) {
		return rejected("no reachable node can confirm that its settings are the newest, so they may contain revoked credentials",
			"Keep your last download. Start the other nodes, or run ticketing apply with the newest bundle.")
	}
	return nil
}

func (c cluster) checkFork() error {
	for i, a := range c {
		for _, b := range c[i+1:] {
			first, second := a.CredentialRevision(), b.CredentialRevision()
			areCompatible := first.IsZero() || second.IsZero() || first.Descends(second) || second.Descends(first)
			if areCompatible {
				continue
			}
			return rejected(fmt.Sprintf("two changes conflict: node %s has revision %s, and node %s has %s", a.ID, first, b.ID, second),
				"Choose a revision with ticketing generate pull DIR --prefer NODE, repeat the changes that it lacks, and run: ticketing apply DIR")
		}
	}
	return nil
}

// source is the rollout.Source for nodes that were just surveyed.
type source struct {
	editor *Editor
	nodes  cluster
}

func (s source) fetch(ctx context.Context) (*rollout.Fetched, error) {
	fetch := rollout.Fetch{Source: s}
	for _, n := range s.nodes {
		fetch.Members = append(fetch.Members, n.Member)
	}
	newest, err := fetch.Run(ctx)
	if p, ok := errors.AsType[*rollout.Problem](err); ok {
		return nil, rejected(p.Message, p.Hint)
	}
	return newest, err
}

// State repeats the survey's answer, so that a dead node delays a change only once.
func (s source) State(_ context.Context, id string) (apitypes.Bundle, error) {
	n := s.nodes[slices.IndexFunc(s.nodes, func(n rollout.Node) bool { return n.ID == id })]
	return n.State, n.Err
}

// Description implements rollout.Source.
func (s source) Description(ctx context.Context, id string) ([]byte, error) {
	d, err := s.editor.describe(ctx, id, edit.DescriptionRequest{})
	return d.Data, err
}
