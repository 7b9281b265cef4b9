package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/job"
)

// program is the environment that a command runs in. Tests replace it.
type program struct {
	stdin  io.Reader
	stdout io.Writer
	stderr io.Writer
	env    []string // in the format of os.Environ
	// installed is the configuration file of the server that is installed on this machine. Commands
	// that manage a server use it, if it exists, unless a flag names another server.
	installed string
	// dial connects to a cluster node. If it is nil, commands use the link between the nodes.
	dial func(ctx context.Context, addr, id string) (net.Conn, error)
	// findLocal connects to the local socket of a server. If it is nil, commands use access.FindLocal.
	findLocal func(ctx context.Context, port string) (c net.Conn, other string, err error)
	// atExit is called after the last message. It may be nil.
	atExit func()
}

// run executes one command line and returns its exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, env []string) int {
	return (&program{stdin: stdin, stdout: stdout, stderr: stderr, env: env, installed: installedConfig}).execute(ctx, args)
}

// execute executes one command line and returns its exit code.
func (p *program) execute(ctx context.Context, args []string) int {
	root := rootFor(p, args)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if p.atExit != nil {
		defer p.atExit()
	}
	if err == nil {
		return exitOK
	}
	defer p.keepCrontab(cmd, args, err)
	name := cmd.CommandPath()
	if cmd.Name() == job.GuardCommand {
		name = "ticketing run" // the guard is an internal part of run
	}
	var e *exitCodeError
	if errors.As(err, &e) {
		if e.warning != nil {
			e.warning.print(p.stderr, name)
		}
		return e.code
	}
	if argv := watchedCommand(cmd, args); argv != nil { // its own errors are exit codes, so it has not started
		return runDespite(p, err, argv)
	}
	var f *fault
	if !errors.As(err, &f) {
		// Only cobra returns other errors: an unknown command or a bad argument.
		f = usageFault(cmd, err)
		if similar := root.SuggestionsFor(args[0]); cmd == root && len(similar) > 0 {
			f.todo = fmt.Sprintf("Did you mean %q?", "ticketing "+similar[0])
		}
	}
	meant := meantCommand(args)
	if f.exit == exitUsage && meant != "" {
		f.todo = fmt.Sprintf("Did you mean %q?", "ticketing "+meant)
	}
	tokenRejected := outcomeOf(f.err).err == client.ErrAuthFailed && f.exit != runLost
	inheritsToken := p.getenv(tokenEnv) != "" || p.getenv("TICKETING_TOKEN_FILE") != "" || p.getenv("TICKETING_CLIENT_FILE") != ""
	inJobWithoutToken := p.getenv("TICKETING_FENCE") != "" && !inheritsToken
	if tokenRejected && inJobWithoutToken {
		f.todo = jobTokenTodo
	}
	adviseOnSource(p, cmd, f)
	f.print(p.stderr, name)
	return f.exit
}

// misplacedCommands are the likely guesses for the commands that stop and pause a job, which are in different groups.
var misplacedCommands = map[string]string{
	"stop": "locks stop", "jobs stop": "locks stop",
	"pause": "jobs pause", "locks pause": "jobs pause",
	"resume": "jobs resume", "locks resume": "jobs resume",
}

// meantCommand returns the right command for a line that begins with one of misplacedCommands, or else "".
func meantCommand(args []string) string {
	for guess, meant := range misplacedCommands {
		words := strings.Fields(guess)
		if slices.Equal(words, args[:min(len(words), len(args))]) {
			return meant
		}
	}
	return ""
}

// lookupEnv is like os.LookupEnv. If a variable is set twice, the last value counts.
func (p *program) lookupEnv(name string) (value string, ok bool) {
	for _, e := range p.env {
		if v, found := strings.CutPrefix(e, name+"="); found {
			value, ok = v, true
		}
	}
	return value, ok
}

// getenv returns the value of an environment variable, or "".
func (p *program) getenv(name string) string {
	value, _ := p.lookupEnv(name)
	return value
}

// rootFor returns a root with the commands that a command line needs. For run, that is only run: building all
// commands would delay each job.
func rootFor(p *program, args []string) *cobra.Command {
	isRun := len(args) > 0 && args[0] == "run"
	if !isRun {
		return newRoot(p)
	}

	root := rootWith(p, newRun(p))
	root.SetHelpFunc(func(*cobra.Command, []string) {
		whole := newRoot(p) // the help refers to other commands
		whole.SetArgs([]string{"run", "--help"})
		_ = whole.Execute() // this line is valid
	})
	return root
}

// newRoot returns a root with all commands.
func newRoot(p *program) *cobra.Command {
	root := rootWith(p,
		newServe(p), newGenerate(p), newCheckConfig(p), newStatus(p), newWatchEvents(p), newHistory(p), newProfile(p), newJobs(p), newLocks(p),
		newConnections(p), newDrain(p), newReload(p), newWebhook(p), newSupport(p),
		newRun(p), newCrontab(p), newHolder(p), newAcquire(p), newRenew(p), newRelease(p), newBench(p), newVersion(p), newGuard(),
		newApply(p), newAppliance(p), newApplianceService(p), newMembers(p), newSnapshot(p), newRecover(p), newWaive(p), newUpgrade(p), newAdmin(p), newAudit(p),
	)
	addHelp(root)
	return root
}

func rootWith(p *program, commands ...*cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use:           "ticketing",
		Short:         "Lock server with leases, ordered waiters and fencing tokens",
		SilenceErrors: true,
		SilenceUsage:  true,

		DisableSuggestions:         true, // execute adds them to its own message
		SuggestionsMinimumDistance: 2,
	}
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) { p.warnUnknownEnv(cmd) }
	root.SetIn(p.stdin)
	root.SetOut(p.stdout)
	root.SetErr(p.stderr)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return usageFault(cmd, plainFlagError(err)) })
	root.AddCommand(commands...)
	acceptOldNames(p, root)
	return root
}

// exactArgs requires one argument for each name.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		return usageFault(cmd, fmt.Errorf("expected %s, got %d", count(len(names), "argument", names), len(args)))
	}
}

// optionalArg allows at most one argument. name is for the error message.
func optionalArg(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) <= 1 {
			return nil
		}
		return usageFault(cmd, fmt.Errorf("expected at most 1 argument (%s), got %d", name, len(args)))
	}
}

func count(n int, noun string, names []string) string {
	switch n {
	case 0:
		return "no " + noun + "s"
	case 1:
		return "1 " + noun + " (" + names[0] + ")"
	}
	return fmt.Sprintf("%d %ss (%s)", n, noun, strings.Join(names, " "))
}
