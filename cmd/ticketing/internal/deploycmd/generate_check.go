package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// checkTime is how long the nodes have to report their revisions, so that a warning appears within three seconds.
const checkTime = 2500 * time.Millisecond

// checkReason is the reason in the audit log if a check reads the description.
const checkReason = "check which of a client's tokens are valid"

// bundleCheck asks the nodes whether a bundle is outdated, before a command uses it.
type bundleCheck struct{ skip bool }

func (c *bundleCheck) register(cmd *cobra.Command) {
	const usage = "don't ask the nodes whether the bundle is outdated; use this after a compromise"
	cmd.Flags().BoolVar(&c.skip, "skip-check", false, usage)
}

// run returns an error if a node has a change that the bundle in dir lacks. If a node can't tell, it only warns,
// because a cluster that is down must stay repairable.
func (c bundleCheck) run(ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle) error {
	s, err := c.survey(ctx, p, dir, b)
	if s == nil {
		return err
	}
	defer s.cluster.close()
	return s.checkRevision()
}

// bundleSurvey is what the nodes have said about themselves to the operator of a bundle.
type bundleSurvey struct {
	p       *cli.Program
	dir     string
	own     revision.Revision // of the bundle
	cluster *bundleCluster
	nodes   []rollout.Node
	// operatorNote says which operator was chosen. That matters only for a request that is audited.
	operatorNote strings.Builder
}

// survey asks all nodes for their states, within checkTime. It returns an error if one has withdrawn the bundle's
// operator, and no survey if there is nobody to ask. The caller closes the survey's cluster.
func (c bundleCheck) survey(ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle) (*bundleSurvey, error) {
	own, errRevision := b.Revision()
	contents, errContents := b.Contents()
	isRendered := errRevision == nil && errContents == nil // otherwise, the command converts or reports the bundle
	if c.skip || !isRendered || contents.Target == deploy.TargetKubernetes {
		return nil, nil
	}

	s := &bundleSurvey{p: p, dir: dir, own: own}
	quiet := *p
	quiet.Stderr = &s.operatorNote
	var err error
	s.cluster, err = new(operatorFlags).connect(ctx, &quiet, dir, contents, checkReason)
	if err != nil {
		warnUnchecked(p, dir, []error{err})
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	s.nodes = rollout.Survey(ctx, s.cluster.State, contents.Members)
	for _, n := range s.nodes {
		if n.Forbidden() != nil { // a node has no other reason to keep its state from an operator
			s.cluster.close()
			return nil, s.withdrawnFault(&n)
		}
	}
	return s, nil
}

// checkRevision returns an error if a node has a change that the bundle lacks, and warns of nodes that can't tell.
func (s *bundleSurvey) checkRevision() error {
	message, meaning := s.outdated()
	if message != "" {
		return outdatedFault(s.dir, message, meaning)
	}
	var doubts []error
	for _, n := range s.nodes {
		if doubt := doubtOf(&n, s.own); doubt != nil {
			doubts = append(doubts, doubt)
		}
	}
	if doubts != nil {
		warnUnchecked(s.p, s.dir, doubts)
	}
	return nil
}

// outdated says which node has a change that the bundle lacks, and what that means. Both texts are empty if none has.
func (s *bundleSurvey) outdated() (message, meaning string) {
	for _, n := range s.nodes {
		message, meaning = n.Outdates(s.own)
		if message != "" {
			return "node " + n.ID + " " + message, meaning
		}
	}
	return "", ""
}

// doubtOf returns why a node can't confirm that a bundle with a revision is up to date, or nil.
func doubtOf(n *rollout.Node, bundle revision.Revision) error {
	switch {
	case errors.Is(n.Err, context.DeadlineExceeded):
		return fmt.Errorf("node %s at %s didn't answer within %v", n.ID, n.Raft, checkTime)
	case n.Err != nil:
		return n.Err
	case n.Revision().Cluster != bundle.Cluster:
		return fmt.Errorf("node %s wasn't installed from this bundle", n.ID)
	case n.State.Unconfirmed != "":
		return fmt.Errorf("node %s may have forgotten changes, because %s", n.ID, n.State.Unconfirmed)
	}
	return nil
}

// afterAttack ends each advice to pull.
const afterAttack = `After an attack on a node, don't pull. See "If a node is compromised" in the manual.`

func outdatedFault(dir, message, meaning string) error {
	todo := fmt.Sprintf("Update the bundle, and then repeat your change: %s generate pull %s\n",
		programName(), display.ShellWord(dir))
	return cli.NewFault(exitcode.Refused, errors.New(message), "Nothing was changed. "+meaning, todo+afterAttack)
}

// withdrawnFault is the fault for a node that rejects the bundle's operator. Only a later revision can have withdrawn
// that certificate, so the bundle is outdated.
func (s *bundleSurvey) withdrawnFault(n *rollout.Node) error {
	flags := "--cert FILE --key FILE"
	operators := s.cluster.bundle.Operators
	other := slices.IndexFunc(operators, func(o deploy.Operator) bool { return o.Name != s.cluster.operator })
	if other >= 0 {
		flags = "--operator " + display.ShellWord(operators[other].Name)
	}
	todo := fmt.Sprintf("Update the bundle with a current admin's certificate, and try again: %s generate pull %s %s\n",
		programName(), display.ShellWord(s.dir), flags)
	return cli.NewFault(exitcode.Refused, fmt.Errorf("node %s refuses: %s", n.ID, n.Forbidden().Message),
		"Nothing was changed. This copy is outdated, and could bring back revoked credentials.", todo+afterAttack)
}

func warnOutdated(p *cli.Program, dir string) {
	fmt.Fprintf(p.Stderr, "warning: this bundle is outdated. To update it, run: %s generate pull %s\n",
		programName(), display.ShellWord(dir))
}

func warnUnchecked(p *cli.Program, dir string, reasons []error) {
	fmt.Fprintf(p.Stderr, "warning: cannot confirm that %s has the cluster's latest changes:\n", cli.Printable(dir))
	for _, reason := range reasons {
		fmt.Fprintf(p.Stderr, "  %s\n", cli.Indented(cli.Printable(reason.Error())))
	}
	fmt.Fprintln(p.Stderr, "  Continuing anyway. Ignore this for nodes that you haven't installed yet.")
}
