package rollout

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const (
	// poll is the time between two attempts.
	poll = 500 * time.Millisecond
	// patience is how long a request is repeated that should succeed at once. It covers an election, and the
	// first start of a cluster.
	patience = 15 * time.Second
)

// Rollout brings one bundle to one cluster.
type Rollout struct {
	Bundle  Bundle
	Cluster Cluster
	// SkipSteps allows replacing a token or the service CA at once.
	SkipSteps bool
	// MayRevoke reports whether the client token with a name may be revoked. If it is nil, all may.
	MayRevoke func(token string) bool
	// SpareHolders forbids a change of namespaces that is known to shut out a holder or waiter.
	SpareHolders bool
	// Timeout limits each wait for a node that restarts or catches up.
	Timeout time.Duration
	// Done is called after each step. skipped means that a restart has turned out to be unnecessary.
	Done func(step Step, skipped bool)
	// Planned is called with further steps, which could be chosen only after the first start of the cluster.
	Planned func([]Step)
	// Waiting is called when a step has a new reason to wait.
	Waiting func(reason string)
}

// Node is a node of the bundle, as Prepare found it.
type Node struct {
	config.Member
	State   apitypes.Bundle
	Err     error               // why it didn't answer
	Changes apitypes.BundlePlan // empty for a node that is not a member yet
}

// Revision returns the node's revision, or the zero value if it has none or didn't answer.
func (n *Node) Revision() revision.Revision {
	if n.State.Revision == nil {
		return revision.Revision{}
	}
	return *n.State.Revision
}

// CredentialRevision returns the revision whose credentials the node has taken, if it reports one, or else Revision.
func (n *Node) CredentialRevision() revision.Revision {
	taken, err := revision.Parse(n.State.Taken)
	if err != nil {
		return n.Revision()
	}
	return taken
}

// Distrusts reports whether the node and the operator have different cluster CAs.
func (n *Node) Distrusts() bool {
	// Package tls has no type for the alert with which the node rejects the operator.
	rejected := errors.Is(n.Err, link.ErrRefused) && strings.Contains(n.Err.Error(), "unknown certificate authority")
	return rejected || errors.As(n.Err, new(x509.UnknownAuthorityError))
}

// Forbidden returns the answer with which the node has rejected the operator's certificate, or nil.
func (n *Node) Forbidden() *answer.Problem {
	if p, ok := errors.AsType[*answer.Problem](n.Err); ok && p.Code == answer.Forbidden {
		return p
	}
	return nil
}

// Prepare asks all nodes, lets them validate their files, and returns the plan. It changes nothing.
func (r *Rollout) Prepare(ctx context.Context) *Plan {
	p := &Plan{Nodes: r.survey(ctx)}
	p.Refusals = r.checkNodes(p.Nodes)
	if p.Refusals != nil || p.Reachable() == 0 {
		p.Obstacles = r.Bundle.unreachable(p)
		return p
	}

	p.Members, p.noLeader = r.awaitLeader(ctx, p)
	for i := range p.Nodes {
		if n := &p.Nodes[i]; p.hasLostDisk(n.ID) { // it may answer for a moment before it exits
			n.Err = fmt.Errorf("node %s has lost its data", n.ID)
		}
	}
	p.Refusals = r.validate(ctx, p)
	if p.Refusals == nil {
		p.Refusals = r.checkCertificates(p)
	}
	if p.Refusals != nil {
		r.Bundle.addRevocationAdvice(p.Refusals)
		return p
	}

	r.findAffected(ctx, p)
	if !r.SkipSteps {
		p.Refusals = r.skippedSteps(ctx, p)
	}
	if p.Refusals == nil {
		p.Refusals = r.unintendedRevocations(p)
	}
	if p.Refusals == nil && r.SpareHolders {
		p.Refusals = r.deniedHolders(p)
	}
	if p.Refusals == nil {
		p.chooseSteps(&r.Bundle)
	}
	return p
}

func (r *Rollout) survey(ctx context.Context) []Node {
	return Survey(ctx, r.Cluster.State, r.Bundle.Nodes)
}

// Survey asks all nodes at once. The result is ordered by ID, which is the order of the updates.
func Survey(ctx context.Context, stateOf func(context.Context, string) (apitypes.Bundle, error), members []config.Member) []Node {
	nodes := make([]Node, len(members))
	var wg sync.WaitGroup
	for i, member := range members {
		wg.Go(func() {
			state, err := stateOf(ctx, member.ID)
			nodes[i] = Node{Member: member, State: state, Err: err}
		})
	}
	wg.Wait()

	slices.SortFunc(nodes, func(a, b Node) int { return strings.Compare(a.ID, b.ID) })
	return nodes
}

// awaitLeader returns the members. It waits for an election unless most nodes are down. The error may be a *firstStart
// or errOutdatedFounders.
func (r *Rollout) awaitLeader(ctx context.Context, p *Plan) (list []apitypes.Member, err error) {
	limit := patience
	if 2*p.Reachable() <= len(p.Nodes) {
		limit = 0
	}
	err = r.retry(ctx, limit, func() error {
		list, err = r.Cluster.Members(ctx)
		if err == nil || p.Reachable() < len(p.Nodes) { // a first start needs all nodes
			return err
		}
		nodes := r.survey(ctx)
		if areFounders(nodes) {
			p.Nodes = nodes // in the first survey, some may still have been opening their data directories
		}
		if areFounders(nodes) && slices.ContainsFunc(nodes, r.Bundle.isOutdated) {
			return final{errOutdatedFounders}
		}
		if wait := firstStartOf(nodes...); wait != nil {
			return final{wait}
		}
		return err
	})
	return list, err
}

// checkNodes returns the reasons for which nodes can't accept this bundle, whatever its files are.
func (r *Rollout) checkNodes(nodes []Node) (refusals []Problem) {
	if !slices.ContainsFunc(nodes, func(n Node) bool { return !n.Distrusts() }) {
		return []Problem{{
			Message: "the nodes and this bundle don't trust the same cluster CA",
			Hint: "Either this is not the cluster's current bundle, or a step of rotate-ca was skipped. In that case, install each node again:\n" +
				r.Bundle.Install(nodes[0].Member),
		}}
	}

	for i := range nodes {
		message, hint := r.Bundle.objection(&nodes[i])
		if message != "" {
			refusals = append(refusals, Problem{Node: nodes[i].ID, Message: "node " + nodes[i].ID + " " + message, Hint: hint})
		}
	}
	return refusals
}

// objection returns why a node can't accept the bundle and what to do, or empty texts.
func (b *Bundle) objection(n *Node) (message, hint string) {
	has := n.Revision()
	switch {
	case errors.Is(n.Err, adminclient.ErrTooOld):
		return "can't be updated: " + n.Err.Error(), adminclient.TooOldTodo
	case n.Forbidden() != nil:
		return "refuses: " + n.Forbidden().Message, n.Forbidden().Hint
	case n.Err != nil:
		return "", ""
	case !n.State.Allowed:
		return "doesn't allow apply: cluster.allow_apply is off",
			"Install this change on its machine:\n" + b.Install(n.Member)
	case has.IsZero():
		return "was not installed from a bundle with revisions",
			"Install it once more:\n" + b.Install(n.Member)
	case has.Cluster != b.Revision.Cluster:
		return "was installed from another bundle",
			"If this is the wrong bundle, use the one that the node was installed from.\n" +
				"If the node got the wrong installer, install it again:\n" + b.Replace(n.Member)
	}
	message, meaning := n.Outdates(b.Revision)
	if message == "" {
		return "", ""
	}
	return message, meaning + " " + b.pullAdvice()
}

func (b *Bundle) pullAdvice() string {
	return "Pull the cluster's revision, and then repeat your change:\nticketing generate pull " + b.Dir
}

// addRevocationAdvice says how to get an urgent change past refused files. It names two commands, because "render --apply" refuses
// to change a port back.
func (b *Bundle) addRevocationAdvice(refusals []Problem) {
	advice := "\nTo revoke something first, undo only the refused change in the bundle, and run:\n" +
		fmt.Sprintf("ticketing generate render %[1]s\nticketing apply %[1]s", b.Dir)
	for i := range refusals {
		refusals[i].Hint = strings.TrimSpace(refusals[i].Hint + advice)
	}
}

// validate lets all reachable members check their files. A new node has no contact with the cluster yet,
// so it checks them after it has joined.
func (r *Rollout) validate(ctx context.Context, p *Plan) (refusals []Problem) {
	errs := make([]error, len(p.Nodes))
	var wg sync.WaitGroup
	for i := range p.Nodes {
		n := &p.Nodes[i]
		if n.Err == nil && !p.IsNew(n.ID) {
			wg.Go(func() { n.Changes, errs[i] = r.Cluster.Send(ctx, n.ID, true) })
		}
	}
	wg.Wait()

	for i, err := range errs {
		n := &p.Nodes[i]
		refusal, refused := errors.AsType[*answer.Problem](err)
		switch {
		case refused:
			message := fmt.Sprintf("node %s rejects its files: %s", n.ID, refusal.Message)
			_, remedy := adminclient.HintParts(refusal) // "nothing was changed" holds only for that node
			refusals = append(refusals, Problem{Node: n.ID, Message: message, Hint: remedy})
		case err != nil:
			n.Err = err
		}
	}
	return refusals
}

// unreachable returns a problem for each node that didn't answer.
func (b *Bundle) unreachable(p *Plan) (problems []Problem) {
	for _, n := range p.Nodes {
		if n.Err == nil || errors.Is(n.Err, adminclient.ErrTooOld) || n.Forbidden() != nil {
			continue
		}
		problems = append(problems, Problem{Node: n.ID, Message: n.Err.Error(), Hint: b.reachAdvice(p, &n)})
	}
	return problems
}

func (b *Bundle) reachAdvice(p *Plan, n *Node) string {
	install := "\n" + b.Install(n.Member)
	switch {
	case p.hasLostDisk(n.ID):
		return "It can't rejoin without its data. If only a mount is missing, mount it and restart the node. Otherwise, replace it:\n" +
			b.replaceCommand(n.ID)
	case errors.Is(n.Err, certs.ErrExpired):
		return `Check the clocks. If they are right, run "ticketing generate renew", and install each node again:` + install
	case n.Distrusts():
		return "It doesn't trust the same cluster CA as this bundle. If it has missed a step of rotate-ca, install it again:" + install
	case p.IsNew(n.ID):
		return "No member is changed until this new node runs. Install it, and apply again:" + install
	case p.Reachable() == 0:
		return "Check that the node runs, and that this machine may connect to its port. To install it:" + install
	}
	return "It hasn't received this change. Start it, and apply again. If it is lost, replace it:\n" + b.replaceCommand(n.ID)
}

func (b *Bundle) replaceCommand(id string) string {
	return fmt.Sprintf("ticketing generate add-node %s --id NEW --replace %s%s", b.Dir, id, b.AddNodeFlags)
}
