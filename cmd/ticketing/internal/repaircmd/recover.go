package repaircmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/internal/datadir"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/telemetry/logs"
)

func newRecover(p *cli.Program) *cobra.Command {
	var (
		file     string
		grace    gracePeriodFlag
		peers    string
		withdraw bool
		dataDir  string
	)
	cmd := &cobra.Command{
		Use:   "recover (--data-dir DIR | --config FILE [--peers FILE])",
		Short: "Recover a damaged single server, or a cluster that lost its quorum",
		Args:  cli.ExactArgs(),
	}
	cli.MarkAsAdmin(cmd)
	cli.TextVar(cmd.Flags(), &file, "config", "FILE", "configuration file of the stopped server")
	cli.TextVar(cmd.Flags(), &dataDir, "data-dir", "DIR", "data directory of the stopped single server")
	cli.TextVar(cmd.Flags(), &peers, "peers", "FILE", "JSON file that lists the nodes to keep")
	cmd.Flags().BoolVar(&withdraw, "withdraw", false, "cancel a recovery that the nodes haven't started yet")
	grace.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		waive, err := grace.waived(cmd)
		if err != nil {
			return err
		}
		if withdraw && (dataDir != "" || peers != "" || waive) {
			return cli.UsageFault(cmd, errors.New("--withdraw takes only --config"))
		}
		if dataDir != "" && peers != "" {
			return cli.UsageFault(cmd, errors.New("--data-dir is for a single server, and --peers for a cluster: set only one"))
		}
		if dataDir != "" {
			return recoverSingle(p, dataDir, waive)
		}
		cfg, err := settings.Load(p, file)
		switch {
		case err != nil:
			return err
		case withdraw && !cfg.Clustered():
			return cli.UsageFault(cmd, errors.New("not a cluster: set --config to the configuration of a cluster node"))
		case withdraw:
			return withdrawRecovery(p, cfg)
		case cfg.Clustered() && peers == "":
			return cli.UsageFault(cmd, errors.New("missing --peers: set the file with the new list of voters"))
		case cfg.Clustered():
		case peers != "":
			return cli.UsageFault(cmd, errors.New("not a cluster: set --config to the configuration of a cluster node. For a single server, omit --peers"))
		case cfg.DataDir == "":
			dir := usedDefaultDir(cmd.Context(), p, cfg)
			if dir == "" {
				return cli.UsageFault(cmd, errors.New("nothing to recover: set --data-dir for a single server, or --config and --peers for a cluster node"))
			}
			return recoverSingle(p, dir, waive)
		default:
			return recoverSingle(p, cfg.DataDir, waive)
		}
		voters, err := recoverNode(cmd.Context(), p, cfg, peers, waive)
		if err != nil {
			return recoverFault(cfg, err)
		}
		next := "Start the node."
		if voters > 1 {
			next = "Run this command with the same file on all other nodes in it, then start all of them."
		}
		return cli.PrintText(p.Stdout, "recovered node %q: %s\nFencing tokens continue far above all earlier ones. %s\n%s",
			cfg.Cluster.NodeID, votersText(voters), gracePeriodText(waive), next)
	}
	return cmd
}

// usedDefaultDir returns the default data directory for a single server's configuration, or "" if none exists.
func usedDefaultDir(ctx context.Context, p *cli.Program, cfg config.Config) string {
	place, err := datadir.Find(ctx, cfg.Listen, p.LookupEnv)
	if err != nil || cfg.InMemory {
		return ""
	}
	if _, err := os.Stat(place.DataDir); err != nil {
		return ""
	}
	return place.DataDir
}

func votersText(n int) string {
	if n == 1 {
		return "1 voter"
	}
	return fmt.Sprintf("%d voters", n)
}

// keepingOwner calls change, and then gives all files in a directory its owner. Root may have created files
// that the server's own user can't read.
func keepingOwner(dataDir string, change func() error) error {
	dir, err := os.Stat(dataDir)
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	err = change()
	if errors.Is(err, replica.ErrNotData) || errors.Is(err, replica.ErrInUse) {
		return err
	}
	// With the separator, the walk also enters a data directory that is a symbolic link.
	return errors.Join(err, filepath.WalkDir(dataDir+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "lost+found" {
			return fs.SkipDir
		}
		return errors.Join(err, settings.CopyOwner(name, dir))
	}))
}

// recoverSingle repairs the data directory of a stopped single server.
func recoverSingle(p *cli.Program, dir string, waive bool) error {
	var result replica.Salvaged
	err := keepingOwner(dir, func() (err error) {
		result, err = replica.Salvage(replica.Options{DataDir: dir, Logger: logs.New(p.Stderr, config.LogText, slog.LevelWarn)}, waive)
		return err
	})
	switch {
	case errors.Is(err, replica.ErrInUse):
		return cli.NewFault(exitcode.Refused, err, "The server is running. Nothing was changed.", "Stop the server first.")
	case errors.Is(err, replica.ErrNotData), errors.Is(err, os.ErrNotExist) && result.Aside == "":
		return cli.NewFault(exitcode.Error, err, "Nothing was changed.", "Set --data-dir to the data directory of a single server.")
	case err != nil:
		return cli.NewFault(exitcode.Error, err, "The server was not recovered. No file was deleted.", "Correct the error and run this command again.")
	case result.Damage == nil:
		return cli.PrintText(p.Stdout, "%s needs no recovery. Start the server.", dir)
	}
	return cli.PrintText(p.Stdout, "recovered %s\nCause: %v\nLocks kept: %d. The previous files are in %s.\nFencing tokens continue far above all earlier ones. %s\nStart the server.",
		dir, result.Damage, result.Locks, result.Aside, gracePeriodText(waive))
}

// recoverNode writes the new list of voters into the data directory of a stopped node.
func recoverNode(ctx context.Context, p *cli.Program, cfg config.Config, peers string, waive bool) (voters int, err error) {
	err = keepingOwner(cfg.Cluster.DataDir, func() (err error) {
		voters, err = node.Recover(ctx, cfg, peers, waive, logs.New(p.Stderr, config.LogText, slog.LevelWarn))
		return err
	})
	return voters, err
}

// withdrawRecovery removes that list again.
func withdrawRecovery(p *cli.Program, cfg config.Config) error {
	o := replica.Options{NodeID: cfg.Cluster.NodeID, DataDir: cfg.Cluster.DataDir, Logger: logs.New(p.Stderr, config.LogText, slog.LevelWarn)}
	withdrawn := false
	err := keepingOwner(o.DataDir, func() (err error) {
		withdrawn, err = replica.WithdrawRecovery(o)
		return err
	})
	_, refused := errors.AsType[*replica.Refusal](err)
	switch {
	case refused:
		return cli.NewFault(exitcode.Refused, err, "Nothing was changed.", "Start the node to finish the recovery. If the old cluster should continue instead, replace this node.")
	case errors.Is(err, replica.ErrInUse):
		return cli.NewFault(exitcode.Refused, err, "The node is running. Nothing was changed.", "Stop the node first.")
	case err != nil:
		return cli.NewFault(exitcode.Error, err, "The recovery was not withdrawn.", "Correct the error and try again.")
	case !withdrawn:
		return cli.PrintText(p.Stdout, "node %q has no recovery waiting. Nothing was changed.", o.NodeID)
	}
	return cli.PrintText(p.Stdout, "withdrew the recovery of node %q\nDo the same on all other nodes of the peers file, then start them.", o.NodeID)
}

// recoverFault returns the fault for a failed recovery.
func recoverFault(cfg config.Config, err error) error {
	f := cli.NewFault(exitcode.Error, err, "The node was not recovered.", "Correct the error and try again.")
	refusal, refused := errors.AsType[*replica.Refusal](err)
	switch {
	case refused:
		f.Exit, f.Err, f.Means, f.Todo = exitcode.Refused, refusal, "Nothing was changed.", "Correct the peers file, or run the command on another node."
	case errors.Is(err, replica.ErrAlive):
		f.Exit, f.Means = exitcode.Refused, "After a recovery, they could grant the same locks as this node. Nothing was changed."
		f.Todo = "If they are a working cluster, start this node as it is, or replace it. Otherwise stop them, and run this command again."
	case errors.Is(err, replica.ErrInUse):
		f.Exit, f.Means, f.Todo = exitcode.Refused, "The node is running. Nothing was changed.", "Stop the node first. A cluster that has a leader needs no recovery."
	case errors.Is(err, replica.ErrDamaged):
		f.Todo = "Leave this node out of the peers file. If no other node is left, start a new cluster and restore a backup (ticketing snapshot restore)."
	case errors.Is(err, os.ErrNotExist):
		f.Means, f.Todo = "Nothing was changed.", "Check --peers, and check cluster.data_dir: it must be the data directory of this node."
	}
	return f
}
