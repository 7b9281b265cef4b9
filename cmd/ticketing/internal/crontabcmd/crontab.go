package crontabcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

func newCrontab(p *cli.Program) *cobra.Command {
	cmd := cli.Group("crontab", "Add monitoring or locks to a crontab, and check it",
		newCrontabWrap(p), newCrontabUnwrap(p), newCrontabCheck(p))
	keepCrontabOnHelp(p, cmd)
	return cmd
}

// crontabFlags are the flags that the commands below crontab share.
type crontabFlags struct {
	client  lockcli.Flags
	user    string
	system  bool
	declare bool
}

func (f *crontabFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.declare, "declare", false, "register the jobs with the server, so that it alerts you if one doesn't start")
	f.addSource(cmd)
}

// addSource adds all flags but --declare.
func (f *crontabFlags) addSource(cmd *cobra.Command) {
	cli.TextVar(cmd.Flags(), &f.user, "user", "NAME", "user whom the crontab belongs to (default: you)")
	cmd.Flags().BoolVar(&f.system, "system", false, "the entries have a user field, as in /etc/crontab (default: detected automatically)")
	cli.NotBoth(cmd, "user", "system")
	f.client.Add(cmd)
}

// parse reads a crontab as this machine's cron would.
func (f *crontabFlags) parse(p *cli.Program, cmd *cobra.Command, in *crontabInput) (*crontab.File, error) {
	machine, err := crontab.Local(parseRunArguments)
	if err != nil {
		return nil, cli.NewFault(exitcode.Error, err, "", "")
	}
	machine.ClientDir = p.ClientDir
	file, err := crontab.Parse(string(in.text), crontab.Source{Path: in.path, System: f.system, User: input.Trim(f.user)}, machine)
	if errors.Is(err, crontab.ErrFormat) {
		return nil, cli.NewFault(exitcode.Usage, err, "",
			"If the entries have a user field, as in /etc/crontab, add --system. For a user's crontab, add --user NAME.")
	}
	if err != nil {
		return nil, cli.NewFault(exitcode.Error, err, "", "")
	}
	if file.Guessed && file.Source.System {
		fmt.Fprintf(p.Stderr, "%s: the entries seem to have a user field, as in /etc/crontab. If they don't, add --user NAME.\n", cmd.CommandPath())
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
	install bool
	lock    []string
	prefix  string
}

func newCrontabWrap(p *cli.Program) *cobra.Command {
	var flags wrapFlags
	cmd := &cobra.Command{
		Use:   "wrap [FILE]",
		Short: "Add monitoring to every job in a crontab",
		Args:  cli.OptionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.install {
				return runEdit(p, cmd, flags.crontabFlags, args, flags.wrapInPlace)
			}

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
	cmd.Flags().BoolVar(&flags.install, "install", false, "back up the old crontab, install the new one, and register its jobs with the server")
	cmd.Flags().Var(cli.ListFlag{To: &flags.lock, Kind: "LINE"}, "lock",
		"give this entry a lock, so that only one of your hosts runs it\nLINE is the entry's line number, program or key, and NUMBER=KEY also chooses the key; can be repeated")
	cli.TextVar(cmd.Flags(), &flags.prefix, "prefix", "TEXT", "prefix for the names (keys) of the new jobs, such as billing/")
	addPassedFlags(cmd)
	flags.add(cmd)
	return cmd
}

// wrap returns the wrapped crontab, and prints the notes about it.
func (f *wrapFlags) wrap(ctx context.Context, p *cli.Program, cmd *cobra.Command, in *crontabInput) (string, error) {
	file, err := f.parse(p, cmd, in)
	if err != nil {
		return "", err
	}
	wrapped, notes, err := f.wrapFile(p, cmd, file)
	if err != nil {
		return "", err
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
		spacingNotes, err := f.checkSpacing(ctx, p, file, wrapped, f.locks())
		if err != nil {
			return "", err
		}
		notes = append(notes, spacingNotes...)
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

// locks returns the values of --lock.
func (f *wrapFlags) locks() []string { return cli.SplitList(strings.Join(f.lock, ",")) }

// wrapFile returns the crontab as the flags want it, and the notes about it.
func (f *wrapFlags) wrapFile(p *cli.Program, cmd *cobra.Command, file *crontab.File) (*crontab.File, []crontab.Finding, error) {
	options, err := wrapOptions(&f.client, p)
	if errors.Is(err, fs.ErrPermission) && strings.Contains(err.Error(), clientfile.Packaged) {
		return nil, nil, cli.NewFault(exitcode.Usage, err, "", "Only root can use this file. "+lockcli.CopyPackagedTodo)
	}
	if err != nil {
		return nil, nil, cli.NewFault(exitcode.Usage, err, "", "Check the connection flags, and the files that they name.")
	}
	if !hasSettings(&f.client, p) {
		options.Server = serverOfEntries(file)
	}
	options.LeaveManaged = f.install
	options.Prefix, options.Lock = input.Trim(f.prefix), f.locks()
	if len(f.lock) > 0 && len(options.Lock) == 0 {
		return nil, nil, cli.UsageFault(cmd, errors.New("--lock is empty: give an entry's line number, program or key"))
	}
	passed, err := passedFlags(cmd)
	if err != nil {
		return nil, nil, err
	}

	options.Passed = passed

	var serverNotes, wrapNotes, flagNotes []crontab.Finding
	if f.install && isSet(&f.client) { // it declares all lines on that server
		file, serverNotes, err = file.PassServer(options)
	}
	if err == nil {
		file, wrapNotes, err = file.Wrap(options)
	}
	if err == nil {
		file, flagNotes, err = file.Pass(passed, options)
	}
	if err != nil {
		return nil, nil, cli.NewFault(exitcode.Error, err, "", "")
	}
	return file, slices.Concat(serverNotes, wrapNotes, flagNotes), nil
}

func newCrontabCheck(p *cli.Program) *cobra.Command {
	var flags crontabFlags
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Find mistakes that would keep cron jobs from running",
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
