package main

import (
	"context"
	_ "embed" // for VERSION
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/deploycmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/inspectcmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/jobscmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/lockscmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/repaircmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/servecmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/toolscmd"
)

// version is the only place that defines the version: programs, packages and images use it.
//
//go:embed VERSION
var version string

// allCommands returns the commands of all groups.
func allCommands(p *cli.Program) []*cobra.Command {
	return slices.Concat(
		runcmd.Commands(p),
		crontabcmd.Commands(p),
		jobscmd.Commands(p),
		lockscmd.Commands(p),
		inspectcmd.Commands(p),
		servecmd.Commands(p),
		deploycmd.Commands(p),
		repaircmd.Commands(p),
		toolscmd.Commands(p),
	)
}

// newProgram returns the environment of this process.
func newProgram() *cli.Program {
	return &cli.Program{
		AllCommands: sync.OnceValue(func() *cobra.Command { return newRoot(new(cli.Program)) }),
		Reference:   fullReference,

		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Env: os.Environ(),
		Version: strings.TrimSpace(version), Installed: settings.InstalledFile, ClientDir: lockcli.ClientDir,
	}
}

// execute executes one command line and returns its exit code.
//
// Three groups act on a line that has failed, even if the mistake kept their command from starting: a watched job runs
// all the same, a crontab in a pipe is passed on, and the shell that waits for an installer fails too.
func execute(ctx context.Context, p *cli.Program, args []string) int {
	if len(args) > 0 && args[0] == "--version" {
		args = slices.Concat([]string{"version"}, args[1:])
	}
	if len(args) > 0 && args[0] == "help" {
		args = helpForMeant(p, args)
	}
	root := rootFor(p, args)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if p.AtExit != nil {
		defer p.AtExit()
	}
	if err == nil {
		return exitcode.OK
	}

	defer crontabcmd.KeepCrontab(p, cmd, args, err)
	err = runcmd.RunDespite(p, cmd, args, err)
	lockcli.Advise(p, cmd, err)
	code := cli.Report(p, cmd, args, err)
	deploycmd.FailInstaller(p, cmd, args, code)
	return code
}

// rootFor returns a root with the commands that a command line needs. For run, that is only its group: building
// all commands would delay each job.
func rootFor(p *cli.Program, args []string) *cobra.Command {
	isRun := len(args) > 0 && args[0] == "run"
	if !isRun {
		return newRoot(p)
	}

	root := cli.NewRoot(p, runcmd.Commands(p)...)
	root.SetHelpFunc(func(*cobra.Command, []string) {
		whole := newRoot(p) // the help refers to other commands
		whole.SetArgs([]string{"run", "--help"})
		_ = whole.Execute() // this line is valid
	})
	return root
}

// newRoot returns a root with all commands.
func newRoot(p *cli.Program) *cobra.Command {
	root := cli.NewRoot(p, allCommands(p)...)
	addHelp(root)
	return root
}
