package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontab"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/internal/input"
)

func newCrontab(p *program) *cobra.Command {
	cmd := group("crontab", "Watch or lock the jobs of a crontab, and check it",
		newCrontabWrap(p), newCrontabCheck(p))
	keepCrontabOnHelp(p, cmd)
	return cmd
}

// crontabFlags are the flags that wrap and check share.
type crontabFlags struct {
	client  clientFlags
	user    string
	system  bool
	declare bool
}

func (f *crontabFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&f.declare, "declare", false, "make the server expect the jobs from their next tick on, so that one that never starts is late")
	textVar(fs, &f.user, "user", "NAME", "the input is this user's crontab (default from the path, or else your own)")
	fs.BoolVar(&f.system, "system", false, "each line names its user, as in /etc/crontab (default from the path, or else from the lines)")
	notBoth(cmd, "user", "system")
	f.client.add(cmd)
}

// parse reads a crontab as this machine's cron would.
func (f *crontabFlags) parse(p *program, cmd *cobra.Command, in *crontabInput) (*crontab.File, error) {
	machine, err := crontab.Local(parseRunArguments)
	if err != nil {
		return nil, &fault{exitError, err, advice{}}
	}
	file, err := crontab.Parse(string(in.text), crontab.Source{Path: in.path, System: f.system, User: input.Trim(f.user)}, machine)
	if errors.Is(err, crontab.ErrFormat) {
		return nil, &fault{exitUsage, err, advice{todo: "If they do, as in /etc/crontab, add --system. For a user's crontab, add --user NAME."}}
	}
	if err != nil {
		return nil, &fault{exitError, err, advice{}}
	}
	if file.Guessed && file.Source.System {
		fmt.Fprintf(p.stderr, "%s: the lines name their users, as in /etc/crontab. If they don't, add --user NAME.\n", cmd.CommandPath())
	}
	return file, nil
}

func checkCrontabUser(file *crontab.File) error {
	err := file.CheckUser()
	if err != nil {
		return &fault{exitUsage, err, advice{todo: "Say whose crontab it is: add --user NAME."}}
	}
	return nil
}

// wrapFlags are the flags of crontab wrap.
type wrapFlags struct {
	crontabFlags
	lock   []string
	prefix string
}

func newCrontabWrap(p *program) *cobra.Command {
	var flags wrapFlags
	cmd := &cobra.Command{
		Use:   "wrap [FILE]",
		Short: "Print a crontab with each job under run",
		Args:  optionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			// A signal, or a note to a closed stderr, must not end the process with an empty stdout.
			signals.SurvivePipes()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()

			in, err := p.awaitCrontab(ctx, cmd, args)
			if err != nil {
				return err
			}
			defer in.close()
			return p.printOrKeep(in, func() (string, error) { return flags.wrap(ctx, p, cmd, in) })
		},
	}
	cmd.Flags().Var(listFlag{&flags.lock, "LINE"}, "lock", "run this line once among all machines: its number, its program or its key; can be repeated")
	textVar(cmd.Flags(), &flags.prefix, "prefix", "TEXT", "start new keys with this text, such as the namespace billing/")
	flags.add(cmd)
	return cmd
}

// wrap returns the wrapped crontab, and prints the notes about it.
func (f *wrapFlags) wrap(ctx context.Context, p *program, cmd *cobra.Command, in *crontabInput) (string, error) {
	file, err := f.parse(p, cmd, in)
	if err != nil {
		return "", err
	}
	options, err := f.client.wrapOptions(p)
	if err != nil {
		return "", &fault{exitUsage, err, advice{todo: "Check the client flags, and the files that they name."}}
	}
	options.Prefix, options.Lock = input.Trim(f.prefix), splitList(strings.Join(f.lock, ","))
	if len(f.lock) > 0 && len(options.Lock) == 0 {
		return "", usageFault(cmd, errors.New("--lock is empty: give the number of a line, its program or its key"))
	}
	wrapped, notes, err := file.Wrap(options)
	if err != nil {
		return "", &fault{exitError, err, advice{}}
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
		err = f.declareFile(ctx, p, in, wrapped, p.stderr)
		if err != nil {
			return "", err
		}
	}
	for _, note := range notes {
		printFinding(p.stderr, cmd.CommandPath()+": ", note)
	}
	if in.isEmpty() {
		fmt.Fprintf(p.stderr, "%s: the input is empty\n", cmd.CommandPath())
	}
	return wrapped.String(), nil
}

func newCrontabCheck(p *program) *cobra.Command {
	var flags crontabFlags
	cmd := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Find what keeps the jobs of a crontab from running",
		Args:  optionalArg("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := p.readCrontab(cmd, args)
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

func (f *crontabFlags) check(ctx context.Context, p *program, cmd *cobra.Command, in *crontabInput) error {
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
	for _, finding := range file.Check(crontab.CheckOptions{Declared: f.declare, HasServer: f.client.namesServer(p)}) {
		printFinding(&report, "", finding)
		if !finding.IsNote {
			problems++
		}
	}
	jobs, wrapped := file.Count()
	name := printable(file.Source.Name())
	err = printText(p.stdout, "%s%s: %s, %d under run, %s", &report, name, amount(jobs, "job"), wrapped, amount(problems, "problem"))
	if err == nil && f.declare {
		err = f.declareFile(ctx, p, in, file, p.stdout)
	}
	if err == nil && problems > 0 {
		return &exitCodeError{code: exitError}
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
	fmt.Fprintf(w, "%s%s\n", prefix, indented(printable(f.Problem)))
	if f.Cure != "" {
		fmt.Fprintf(w, "  %s\n", printable(f.Cure))
	}
}
