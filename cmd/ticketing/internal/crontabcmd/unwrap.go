package crontabcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// unwrapFlags are the flags of crontab unwrap.
type unwrapFlags struct {
	crontabFlags
	lines []string
}

func newCrontabUnwrap(p *cli.Program) *cobra.Command {
	var flags unwrapFlags
	cmd := &cobra.Command{
		Use:   "unwrap [FILE]",
		Short: "Restore a crontab's original entries",
		Args:  cli.OptionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runEdit(p, cmd, flags.crontabFlags, args, flags.unwrap)
		},
	}
	cmd.Flags().Var(cli.ListFlag{To: &flags.lines, Kind: "LINE"}, "line",
		"restore only this entry, even if it uses a lock\nLINE is the entry's line number, program or key; can be repeated")
	flags.addSource(cmd)
	return cmd
}

// unwrap restores the lines first, so that it needs no server.
func (f *unwrapFlags) unwrap(ctx context.Context, e *edit) error {
	names := cli.SplitList(strings.Join(f.lines, ","))
	if e.cmd.Flags().Changed("line") && len(names) == 0 {
		return cli.UsageFault(e.cmd, errors.New("--line is empty: give an entry's line number, program or key"))
	}
	unwrapped, notes, err := e.before.Unwrap(names)
	if err != nil {
		return cli.NewFault(exitcode.Error, err, "", "")
	}
	err = e.install(ctx, unwrapped, notes)
	if err != nil {
		return err
	}

	// The server withdraws only what was declared, but it also expects a job that has only run. So the old lines are declared first.
	server, err := e.declarerFor(e.before)
	removed := removedKeys(e.before, unwrapped)
	if err == nil && len(removed) > 0 {
		err = server.declare(ctx, e.before, io.Discard)
	}
	if err == nil {
		err = server.declare(ctx, unwrapped, e.p.Stdout)
	}
	if err != nil {
		printOwed(server, removed, err)
	}
	return nil
}

// removedKeys returns the keys of the scheduled jobs that only the first crontab has.
func removedKeys(before, after *crontab.File) (keys []string) {
	old, _ := before.Declared() // declare reports these errors
	remaining, _ := after.Declared()
	stays := map[string]bool{}
	for _, job := range remaining {
		stays[job.Key] = true
	}
	for _, job := range old {
		if !stays[job.Key] {
			keys = append(keys, job.Key)
		}
	}
	return keys
}

// printOwed says how to make up for a withdrawal that has failed.
func printOwed(server declarer, keys []string, err error) {
	w := server.p.Stderr
	fmt.Fprintf(w, "%s: the server was not told to stop expecting the jobs: %s\n", server.cmd.CommandPath(), cli.Indented(cli.Printable(err.Error())))
	fmt.Fprintf(w, "  A server that still expects the jobs reports them as late. When it answers, run:\n    %s\n",
		cli.Printable(server.commandLine("unwrap")))
	if len(keys) > 0 {
		fmt.Fprintln(w, "  If this program is gone by then, or a job was never declared, run on the server:")
	}
	for _, key := range keys {
		fmt.Fprintf(w, "    ticketing jobs forget %s\n", cli.Printable(display.ShellWord(key)))
	}
}
