package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// pullReason is the default reason for the audit log.
const pullReason = "ticketing generate pull"

// maxFetchRounds limits how often a pull follows a description to the nodes that it lists.
const maxFetchRounds = 5

// pullFlags are the flags of "generate pull".
type pullFlags struct {
	operatorFlags
	node, prefer, from string
}

func newGeneratePull(p *cli.Program) *cobra.Command {
	var f pullFlags
	cmd := &cobra.Command{
		Use:   "pull DIR",
		Short: "Update or recreate a bundle from the running cluster",
		Args:  cli.ExactArgs("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd); err != nil {
				return err
			}
			if strings.Contains(f.node, "/") {
				return cli.UsageFault(cmd, errors.New("--node takes a host such as a.example.com, not a URL"))
			}
			return bundles.Fault(args[0], f.pull(cmd, p, args[0]))
		},
	}
	f.register(cmd)
	cli.TextVar(cmd.Flags(), &f.node, "node", "HOST:PORT", "cluster address of a node to ask first (default: the nodes in the bundle)")
	cli.TextVar(cmd.Flags(), &f.prefer, "prefer", "ID", "if the nodes have conflicting copies of the bundle, continue with this node's")
	cli.TextVar(cmd.Flags(), &f.from, "from", "FILE",
		"use a copy of the settings that you downloaded from the console, instead of asking the nodes")
	cli.NotBoth(cmd, "from", "node")
	cli.NotBoth(cmd, "from", "prefer")
	return cmd
}

func (f *pullFlags) pull(cmd *cobra.Command, p *cli.Program, dir string) error {
	local, err := deploy.Load(dir)
	if errors.Is(err, fs.ErrNotExist) {
		local, err = &deploy.Bundle{}, nil
	}
	if err != nil {
		return err
	}

	o := deploy.PullOptions{Version: p.Version}
	contents := &deploy.Contents{}
	canConnect := f.node != "" && f.cert != "" && f.ca != ""
	switch {
	case len(local.Files) > 0:
		contents, err = local.Contents()
	case f.from == "" && !canConnect:
		err = cli.UsageFault(cmd, fmt.Errorf("%s has no bundle yet: to create it, set --node, --cert, --key and --ca", dir))
	}
	if err == nil && f.cert != "" {
		o.Cert, o.Key, err = f.readPair()
	}
	if err != nil {
		return err
	}
	if contents.Target == deploy.TargetKubernetes {
		return errors.New("pods don't keep a description, because they get their files from Secrets: get the bundle from your colleagues")
	}

	fetched, err := f.fetch(cmd.Context(), p, dir, contents)
	if problem, ok := errors.AsType[*rollout.Problem](err); ok {
		return cli.NewFault(exitcode.Error, err, "Nothing was changed.", problem.Hint)
	}
	if err != nil {
		return err
	}
	pulled, err := deploy.Pull(local, fetched.Data, o)
	if err != nil {
		return err
	}
	if pulled != local {
		if err := pulled.Write(dir); err != nil {
			return err
		}
	}
	if err := f.confirm(cmd.Context(), p, dir, contents, fetched); err != nil {
		const warning = "the console may keep asking for a copy, because node %s hasn't recorded this one: %v"
		fetched.Warnings = append(fetched.Warnings, fmt.Sprintf(warning, fetched.From, err))
	}
	printPull(p, dir, local, pulled, fetched)
	if fetched.Overruled == nil {
		return nil
	}
	return f.overrule(cmd.Context(), p, dir, pulled, fetched.Overruled)
}

// confirm ends the console's reminder to copy the description. A download was already confirmed by the browser.
func (f *pullFlags) confirm(ctx context.Context, p *cli.Program, dir string, contents *deploy.Contents, fetched *rollout.Fetched) error {
	if f.from != "" {
		return nil
	}
	cluster, err := f.connect(ctx, p, dir, contents, pullReason)
	if err != nil {
		return err
	}
	defer cluster.close()
	return cluster.confirmPull(ctx, fetched.From, fetched.Revision.Number)
}

// overrule makes the bundle acceptable to the nodes that have other copies, and shows what an apply would undo there.
func (f *pullFlags) overrule(ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle, others [][]byte) error {
	b, err := deploy.Overrule(b, others, renderOptions(p))
	if err == nil {
		err = b.Write(dir)
	}
	if err != nil {
		return cli.NewFault(exitcode.Error, err, "The bundle was pulled, but some nodes will still refuse it.", "Fix that, and pull again.")
	}

	fmt.Fprintln(p.Stdout)
	preview := applyFlags{operatorFlags: f.operatorFlags, dryRun: true, timeout: defaultApplyTimeout}
	err = preview.apply(ctx, p, dir)
	fmt.Fprintf(p.Stderr, "\nWARNING: this plan undoes the other copy's changes, so a credential that it adds may have been revoked there.\n"+
		"Repeat the changes that you need, and then run: %s apply %s\n", programName(), cli.Printable(dir))
	return err
}

func (f *pullFlags) readPair() (cert, key []byte, err error) {
	cert, errCert := input.ReadPEM(f.cert)
	key, errKey := input.ReadPEM(f.key)
	return cert, key, errors.Join(errCert, errKey)
}

// fetch asks the known nodes, and then those that their description lists, until it finds no newer one.
// It replaces the members in contents.
func (f *pullFlags) fetch(ctx context.Context, p *cli.Program, dir string, contents *deploy.Contents) (*rollout.Fetched, error) {
	if f.from != "" {
		return readDownload(f.from)
	}
	if f.node != "" {
		contents.Members, contents.OnLoopback = []config.Member{{Raft: withClusterPort(f.node)}}, false
	}
	var known *rollout.Fetched
	for range maxFetchRounds {
		cluster, err := f.connect(ctx, p, dir, contents, pullReason)
		if err != nil {
			return nil, err
		}
		f.operator = cluster.operator // so that a guess is reported only once
		known, err = rollout.Fetch{Source: cluster, Members: contents.Members, Prefer: f.prefer, Known: known}.Run(ctx)
		cluster.close()
		if err != nil {
			return nil, err
		}

		described, err := describedContents(known.Data)
		if err != nil {
			return nil, err
		}
		if slices.Equal(described.Members, contents.Members) {
			return known, nil
		}
		contents.Members, contents.OnLoopback = described.Members, described.OnLoopback
	}
	return nil, errors.New("the cluster's members keep changing: pull again later")
}

// readDownload reads a description from a file. The result names no node.
func readDownload(file string) (*rollout.Fetched, error) {
	data, err := input.ReadBytes(file, description.MaxBytes)
	if err != nil {
		return nil, err
	}
	d, err := description.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; if your browser has unpacked the file, compress it again with gzip", file, err)
	}
	const warning = "a download lacks the changes that were made after it. If you are restoring the cluster, repeat any later revocations"
	return &rollout.Fetched{Data: data, Revision: d.Revision, Warnings: []string{warning}}, nil
}

func describedContents(data []byte) (*deploy.Contents, error) {
	b, err := deploy.Pull(nil, data, deploy.PullOptions{})
	if err != nil {
		return nil, err
	}
	return b.Contents()
}

// withClusterPort adds the default port to an address that has none.
func withClusterPort(address string) string {
	if _, _, err := net.SplitHostPort(address); err == nil {
		return address
	}
	return net.JoinHostPort(strings.Trim(address, "[]"), strconv.Itoa(config.DefaultClusterPort))
}

// printPull prints what a pull has changed. The warnings come last, where people look.
func printPull(p *cli.Program, dir string, local, pulled *deploy.Bundle, fetched *rollout.Fetched) {
	had, _ := local.Revision() // a new bundle has none
	name, warnings := cli.Printable(dir), fetched.Warnings
	source, owner := "node "+cli.Printable(fetched.From), "cluster"
	if fetched.From == "" {
		source, owner = "the download", "download"
	}
	switch {
	case revision.Follows(had, fetched.Revision):
		fmt.Fprintf(p.Stdout, "Nothing was changed: %s has revision %s, which is ahead of the %s's %s.\n", name, had, owner, fetched.Revision)
		fmt.Fprintf(p.Stdout, "To send your changes to the nodes, run: %s apply %s\n", programName(), name)
	case pulled == local:
		fmt.Fprintf(p.Stdout, "%s is up to date: it has revision %s, like %s\n", name, had, source)
	default:
		fmt.Fprintf(p.Stdout, "Pulled revision %s from %s into %s.\n", fetched.Revision, source, name)
		for _, line := range deploy.Summarize(local, pulled) {
			fmt.Fprintf(p.Stdout, "  %s\n", cli.Printable(line))
		}
		printNotes(p, newNotes(local, pulled))
		printWarnings(p.Stderr, dir, pulled.Warnings)
		hadOwnChanges := !had.IsZero() && (local.Unrendered() || !fetched.Revision.Descends(had))
		if hadOwnChanges {
			warnings = append(warnings, "your own changes never reached the cluster, and were set aside. Repeat them. "+
				"Any credential that you revoked or rotated in them is still valid")
		}
	}
	for _, warning := range warnings {
		fmt.Fprintf(p.Stderr, "\nWARNING: %s.\n", cli.Printable(warning))
	}
}
