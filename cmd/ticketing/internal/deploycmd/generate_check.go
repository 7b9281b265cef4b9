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
	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/bundle/revision"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// checkTime is how long the nodes have to report their revisions, so that a warning appears within three seconds.
const checkTime = 2500 * time.Millisecond

// checkReason is the reason in the audit log if a check reads the description.
const checkReason = "check whether a client's token was revoked"

// bundleCheck asks the nodes whether a bundle is outdated, before a command uses it.
type bundleCheck struct {
	skip bool
	// client, if set, limits the refusal to a bundle in which this client's token is a revoked one.
	client string
}

func (c *bundleCheck) register(cmd *cobra.Command) {
	const usage = "don't ask the nodes whether the bundle is outdated; use this after a compromise"
	cmd.Flags().BoolVar(&c.skip, "skip-check", false, usage)
}

// run returns an error if a node has a change that the bundle in dir lacks. If a node can't tell, it only warns,
// because a cluster that is down must stay repairable.
func (c bundleCheck) run(ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle) error {
	own, errRevision := b.Revision()
	contents, errContents := b.Contents()
	isRendered := errRevision == nil && errContents == nil // otherwise, the command converts or reports the bundle
	if c.skip || !isRendered || contents.Target == deploy.TargetKubernetes {
		return nil
	}

	var operatorNote strings.Builder // the choice of an operator matters only for a request that is audited
	quiet := *p
	quiet.Stderr = &operatorNote
	cluster, err := new(operatorFlags).connect(ctx, &quiet, dir, contents, checkReason)
	if err != nil {
		warnUnchecked(p, dir, []error{err})
		return nil
	}
	defer cluster.close()

	nodes := surveyBundle(ctx, cluster)
	var doubts []error
	for _, n := range nodes {
		message, meaning := n.Outdates(own)
		switch {
		case message == "":
		case c.client == "":
			return outdatedFault(dir, "node "+n.ID+" "+message, meaning)
		default:
			warnOutdated(p, dir)
			fmt.Fprint(p.Stderr, operatorNote.String())
			isRevoked, err := isTokenRevoked(ctx, cluster, nodes, b.File("clients/"+c.client+"/"+clientfile.Name))
			if isRevoked {
				return outdatedFault(dir, "node "+n.ID+" "+message, "The cluster doesn't accept this client's token.")
			}
			if err != nil {
				reason := cli.Indented(cli.Printable(err.Error()))
				fmt.Fprintf(p.Stderr, "warning: cannot check whether the client's token was revoked: %s\n", reason)
			}
			return nil
		}
		if doubt := doubtOf(&n, own); doubt != nil {
			doubts = append(doubts, doubt)
		}
	}
	if doubts != nil {
		warnUnchecked(p, dir, doubts)
	}
	return nil
}

// surveyBundle asks all nodes of a bundle for their states, within checkTime.
func surveyBundle(ctx context.Context, cluster *bundleCluster) []rollout.Node {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	return rollout.Survey(ctx, cluster.State, cluster.bundle.Members)
}

// isTokenRevoked reports whether the newest description lacks the token of a client file. It asks the nodes that have
// answered the survey, within checkTime.
func isTokenRevoked(ctx context.Context, source rollout.Source, nodes []rollout.Node, clientFile []byte) (bool, error) {
	client, err := clientfile.Parse(clientFile)
	if err != nil {
		return false, errors.New("the bundle has no valid file for this client")
	}
	fetch := rollout.Fetch{Source: source}
	for _, n := range nodes {
		if n.Err == nil {
			fetch.Members = append(fetch.Members, n.Member)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	newest, err := fetch.Run(ctx)
	if err != nil {
		return false, err
	}
	described, err := describedContents(newest.Data)
	if err != nil {
		return false, err
	}
	tokens := described.Files[described.Members[0].ID]["tokens"]
	return !slices.Contains(strings.Fields(string(tokens)), client.Token), nil
}

// doubtOf returns why a node can't confirm that a bundle with a revision is up to date, or nil.
func doubtOf(n *rollout.Node, bundle revision.Revision) error {
	switch {
	case errors.Is(n.Err, context.DeadlineExceeded):
		return fmt.Errorf("node %s at %s didn't answer within %v", n.ID, n.Raft, checkTime)
	case n.Forbidden() != nil, errors.Is(n.Err, rollout.ErrOldRelease):
		return fmt.Errorf("node %s can't be asked: %w", n.ID, n.Err)
	case n.Err != nil:
		return n.Err
	case n.Revision().Cluster != bundle.Cluster:
		return fmt.Errorf("node %s wasn't installed from this bundle", n.ID)
	case n.State.Unconfirmed != "":
		return fmt.Errorf("node %s may have forgotten changes, because %s", n.ID, n.State.Unconfirmed)
	}
	return nil
}

func outdatedFault(dir, message, meaning string) error {
	todo := fmt.Sprintf("Update the bundle, and then repeat your change: %s generate pull %s\n",
		programName(), display.ShellWord(dir))
	todo += `After an attack on a node, don't pull. See "If a node is compromised" in the manual.`
	return cli.NewFault(exitcode.Refused, errors.New(message), "Nothing was changed. "+meaning, todo)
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
