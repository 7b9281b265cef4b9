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
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/input"
)

func newCrontab(p *cli.Program) *cobra.Command {
	cmd := cli.Group("crontab", "Watch or lock the jobs of a crontab, and check it",
		newCrontabWrap(p), newCrontabCheck(p))
	keepCrontabOnHelp(p, cmd)
	return cmd
}

// crontabFlags are the flags that wrap and check share.
type crontabFlags struct {
	client  lockcli.Flags
	user    string
	system  bool
	declare bool
}

func (f *crontabFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&f.declare, "declare", false, "make the server expect the jobs from their next tick on, so that one that never starts is late")
	cli.TextVar(fs, &f.user, "user", "NAME", "the input is this user's crontab (default from the path, or else your own)")
	fs.BoolVar(&f.system, "system", false, "each line names its user, as in /etc/crontab (default from the path, or else from the lines)")
	cli.NotBoth(cmd, "user", "system")
	f.client.Add(cmd)
}

// parse reads a crontab as this machine's cron would.
func (f *crontabFlags) parse(p *cli.Program, cmd *cobra.Command, in *crontabInput) (*crontab.File, error) {
	machine, err := crontab.Local(parseRunArguments)
	if err != nil {
		return nil, cli.NewFault(exitcode.Error, err, "", "")
	}
	file, err := crontab.Parse(string(in.text), crontab.Source{Path: in.path, System: f.system, User: input.Trim(f.user)}, machine)
	if errors.Is(err, crontab.ErrFormat) {
		return nil, cli.NewFault(exitcode.Usage, err, "", "If they do, as in /etc/crontab, add --system. For a user's crontab, add --user NAME.")
	}
	if err != nil {
		return nil, cli.NewFault(exitcode.Error, err, "", "")
	}
	if file.Guessed && file.Source.System {
		fmt.Fprintf(p.Stderr, "%s: the lines name their users, as in /etc/crontab. If they don't, add --user NAME.\n", cmd.CommandPath())
	}
	return file, nil
}

func checkCrontabUser(file *crontab.File) error {
	err := file.CheckUser()
	if err != nil {
		return cli.NewFault(exitcode.Usage, err, "", "Say whose crontab it is: add --user NAME.")
	}
	return nil
}

// wrapFlags are the flags of crontab wrap.
type wrapFlags struct {
	crontabFlags
	lock   []string
	prefix string
}

func newCrontabWrap(p *cli.Program) *cobra.Command {
	var flags wrapFlags
	cmd := &cobra.Command{
		Use:   "wrap [FILE]",
		Short: "Print a crontab with each job under run",
		Args:  cli.OptionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			// A signal, or a note to a closed stderr, must not end the process with an empty stdout.
			signals.SurvivePipes()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()

			in, err := awaitCrontab(ctx, p, cmd, args)
			if err != nil {
				return err
			}
			defer in.close()
			return printOrKeep(p, in, func() (string, error) { return flags.wrap(ctx, p, cmd, in) })
		},
	}
	cmd.Flags().Var(cli.ListFlag{To: &flags.lock, Kind: "LINE"}, "lock", "run this line once among all machines: its number, its program or its key; can be repeated")
	cli.TextVar(cmd.Flags(), &flags.prefix, "prefix", "TEXT", "start new keys with this text, such as the namespace billing/")
	flags.add(cmd)
	return cmd
}

// wrap returns the wrapped crontab, and prints the notes about it.
func (f *wrapFlags) wrap(ctx context.Context, p *cli.Program, cmd *cobra.Command, in *crontabInput) (string, error) {
	file, err := f.parse(p, cmd, in)
	if err != nil {
		return "", err
	}
	options, err := wrapOptions(&f.client, p)
	if err != nil {
		return "", cli.NewFault(exitcode.Usage, err, "", "Check the client flags, and the files that they name.")
	}
	options.Prefix, options.Lock = input.Trim(f.prefix), cli.SplitList(strings.Join(f.lock, ","))
	if len(f.lock) > 0 && len(options.Lock) == 0 {
		return "", cli.UsageFault(cmd, errors.New("--lock is empty: give the number of a line, its program or its key"))
	}
	wrapped, notes, err := file.Wrap(options)
	if err != nil {
		return "", cli.NewFault(exitcode.Error, err, "", "")
	}
	if ctx.Err() != nil {
		return "", interruptedFault(ctx)
	}
	err = checkCrontabUser(file)
	hasEffect := f.declare || wrapped.String() != file.String()
	if err != nil && hasEffect {
		return "", err
	}

	if f.declare {
		err = f.declareFile(ctx, p, in, wrapped, p.Stderr)
		if err != nil {
			return "", err
		}
	}
	for _, note := range notes {
		printFinding(p.Stderr, cmd.CommandPath()+": ", note)
	}
	if in.isEmpty() {
		fmt.Fprintf(p.Stderr, "%s: the input is empty\n", cmd.CommandPath())
	}
	return wrapped.String(), nil
}

func newCrontabCheck(p *cli.Program) *cobra.Command {
	var flags crontabFlags
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Find what keeps the jobs of a crontab from running",
		Args:  cli.OptionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := readCrontab(p, cmd, args)
			if err != nil {
				return err
			}
			defer in.close()
			return flags.check(cmd.Context(), p, cmd, in)
		},
	}
	flags.add(cmd)
	return cmd
}

func (f *crontabFlags) check(ctx context.Context, p *cli.Program, cmd *cobra.Command, in *crontabInput) error {
	if in.isFailedPipe() {
		return in.emptyFault()
	}
	file, err := f.parse(p, cmd, in)
	if err != nil {
		return err
	}
	err = checkCrontabUser(file)
	if err != nil && f.declare {
		return err
	}

	var report strings.Builder
	problems := 0
	for _, finding := range file.Check(crontab.CheckOptions{Declared: f.declare, HasServer: namesServer(&f.client, p)}) {
		printFinding(&report, "", finding)
		if !finding.IsNote {
			problems++
		}
	}
	jobs, wrapped := file.Count()
	name := cli.Printable(file.Source.Name())
	err = cli.PrintText(p.Stdout, "%s%s: %s, %d under run, %s", &report, name, amount(jobs, "job"), wrapped, amount(problems, "problem"))
	if err == nil && f.declare {
		err = f.declareFile(ctx, p, in, file, p.Stdout)
	}
	if err == nil && problems > 0 {
		return &cli.ExitCodeError{Code: exitcode.Error}
	}
	return err
}

func amount(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func printFinding(w io.Writer, prefix string, f crontab.Finding) {
	if f.Line > 0 {
		prefix += fmt.Sprintf("line %d: ", f.Line)
	}
	if f.IsNote {
		prefix += "note: "
	}
	fmt.Fprintf(w, "%s%s\n", prefix, cli.Indented(cli.Printable(f.Problem)))
	if f.Cure != "" {
		fmt.Fprintf(w, "  %s\n", cli.Printable(f.Cure))
	}
}
