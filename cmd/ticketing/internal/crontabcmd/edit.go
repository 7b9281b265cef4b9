package crontabcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/installed"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// This file has what wrap --install and unwrap share. They never read stdin, which may be the rest of a script.
// Their stdout always has a line that crontab rejects, in case a user pipes it there out of habit.

// notChanged is that line if nothing else was printed.
const notChanged = "The crontab was not changed."

// editsInPlace reports whether a command line was meant as unwrap or wrap --install, even if it is invalid.
func editsInPlace(cmd *cobra.Command, args []string) bool {
	installs := slices.Contains(args, "--install") || slices.Contains(args, "--install=true")
	return cli.ShortPath(cmd) == "crontab unwrap" || cli.ShortPath(cmd) == "crontab wrap" && installs
}

// edit is a change of an installed crontab.
type edit struct {
	p      *cli.Program
	cmd    *cobra.Command
	flags  crontabFlags
	place  installed.Crontab
	in     *crontabInput
	before *crontab.File

	hasPrinted bool
}

// runEdit reads the crontab that the arguments name, and calls change. A signal ends only the context, so never a write.
func runEdit(p *cli.Program, cmd *cobra.Command, flags crontabFlags, args []string, change func(context.Context, *edit) error) error {
	signals.SurvivePipes()
	ctx, stop := signals.Interruptible(cmd.Context())
	defer stop()

	e := &edit{p: p, cmd: cmd, flags: flags, in: new(crontabInput)}
	err := e.read(args)
	if err == nil {
		err = change(ctx, e)
	}
	if err != nil && e.hasPrinted {
		return inputKept{err}
	}
	return err
}

func (e *edit) read(args []string) (err error) {
	if len(args) > 0 {
		err = e.findFile(args[0])
	} else {
		err = e.findUser()
	}
	if err != nil {
		return err
	}

	e.in.text, err = e.place.Read()
	switch {
	case err != nil && len(args) > 0:
		return cli.NewFault(exitcode.Error, err, "", input.PathHint(args[0]))
	case err != nil:
		return cli.NewFault(exitcode.Error, err, "", "For another user's crontab, use sudo and --user NAME. For a file in /etc/cron.d, name it.")
	case e.in.isFailedPipe():
		return cli.NewFault(exitcode.Error, fmt.Errorf("the crontab of %s is empty", e.flags.user), "", "For another user's crontab, add --user NAME.")
	}
	e.before, err = e.flags.parse(e.p, e.cmd, e.in)
	if err != nil {
		return err
	}
	return checkCrontabUser(e.before)
}

func (e *edit) findFile(name string) (err error) {
	if name == "-" || name == "" {
		return cli.UsageFault(e.cmd,
			errors.New("this command changes a crontab in place and doesn't read stdin: name a file, or omit it to change your own crontab"))
	}
	e.in.path, err = filepath.Abs(input.Path(name))
	if err != nil {
		return cli.NewFault(exitcode.Error, err, "", "")
	}
	user := crontab.Source{Path: e.in.path}.SpoolUser()
	if user != "" {
		return cli.UsageFault(e.cmd, fmt.Errorf("only the program crontab may change %s: use --user %s instead of the path", e.in.path, user))
	}
	e.place = installed.File(e.in.path)
	return nil
}

func (e *edit) findUser() error {
	if e.flags.system {
		return cli.UsageFault(e.cmd, errors.New("--system needs a file, such as /etc/crontab"))
	}
	machine, err := crontab.Local(parseRunArguments)
	if err != nil {
		return cli.NewFault(exitcode.Error, err, "", "")
	}
	e.flags.user = cmp.Or(input.Trim(e.flags.user), machine.User)
	e.place = installed.User{Name: e.flags.user, IsOther: e.flags.user != machine.User}
	return nil
}

// install replaces the crontab unless it has that text already. It prints the changed lines and the notes.
func (e *edit) install(ctx context.Context, after *crontab.File, notes []crontab.Finding) error {
	if ctx.Err() != nil {
		return interruptedFault(ctx)
	}
	result := "nothing to change"
	if after.String() != e.before.String() {
		kept, err := installed.Replace(e.place, e.in.text, []byte(after.String()), e.p.Getenv)
		if err != nil {
			e.printNotes(notes) // they may say why crontab rejects the text
			return e.installFault(err, kept)
		}
		changed := printChanges(e.p.Stdout, e.before.String(), after.String())
		result = fmt.Sprintf("changed %s; the old text is in %s", amount(changed, "line"), kept)
	}
	e.printNotes(notes)
	fmt.Fprintln(e.p.Stdout, cli.Printable(after.Source.Name()+": "+result))
	e.hasPrinted = true
	return nil
}

func (e *edit) printNotes(notes []crontab.Finding) {
	for _, note := range notes {
		printFinding(e.p.Stderr, e.cmd.CommandPath()+": ", note)
	}
}

func (e *edit) installFault(err error, kept string) error {
	switch {
	case kept != "":
		fmt.Fprintf(e.p.Stdout, "The old text is in %s\n", cli.Printable(kept))
		e.hasPrinted = true
		return cli.NewFault(exitcode.Error, err, "The crontab may have changed.", "Compare it with the old text.")
	case errors.Is(err, installed.ErrChanged):
		return cli.NewFault(exitcode.Error, err, "", "Run this command again.")
	case errors.Is(err, fs.ErrPermission):
		return cli.NewFault(exitcode.Error, err, "", "Run this command as a user who may write the file, for example with sudo.")
	}
	return cli.NewFault(exitcode.Error, err, "", "")
}

// printChanges prints the lines that differ between two texts with the same number of lines, and returns how many do.
func printChanges(w io.Writer, before, after string) (changed int) {
	old := strings.Split(before, "\n")
	printable := func(line string) string { return cli.Printable(strings.ReplaceAll(line, "\t", " ")) }
	for i, line := range strings.Split(after, "\n") {
		if line != old[i] {
			fmt.Fprintf(w, "line %d:\n- %s\n+ %s\n", i+1, printable(old[i]), printable(line))
			changed++
		}
	}
	return changed
}

// declarer declares versions of the crontab on one server.
type declarer struct {
	*edit
	server []string // the client flags that lead there
}

// declarerFor chooses the server: that of the command's flags, or else of the file's lines, or else of the command's variables.
// The lines outrank the variables, because a job that is declared where it doesn't report becomes late.
func (e *edit) declarerFor(file *crontab.File) (declarer, error) {
	jobs, _ := file.Declared() // declare reports the error
	if isSet(&e.flags.client) || len(jobs) == 0 {
		cfg, err := namedConfig(&e.flags.client, &cli.Program{Env: e.p.Env, Stderr: io.Discard})
		server, _ := flagsFor(cfg)
		return declarer{e, server}, err
	}
	server, err := file.Server()
	return declarer{e, server}, err
}

// clientFlags returns flags that lead to the server, and a program without variables that could change that.
func (d declarer) clientFlags() (*crontabFlags, *cli.Program, error) {
	flags := new(crontabFlags)
	cmd := new(cobra.Command)
	flags.client.Add(cmd)
	return flags, &cli.Program{Stderr: io.Discard}, cmd.ParseFlags(d.server)
}

func (d declarer) declare(ctx context.Context, file *crontab.File, to io.Writer) error {
	flags, p, err := d.clientFlags()
	if err != nil {
		return err
	}
	return flags.declareFile(ctx, p, d.in, file, to)
}

func (d declarer) checkSpacing(ctx context.Context, after *crontab.File, locks []string) ([]crontab.Finding, error) {
	flags, p, err := d.clientFlags()
	if err != nil {
		return nil, err
	}
	return flags.checkSpacing(ctx, p, d.before, after, locks)
}

// commandLine returns a command below crontab that has the same crontab and server. It has no client token.
func (d declarer) commandLine(command string) string {
	args := slices.Clone(d.server)
	token := slices.Index(args, "--token")
	if token >= 0 {
		args[token], args[token+1] = "--token-file", "FILE"
	}
	source := d.before.Source
	switch {
	case !source.System:
		args = append([]string{"--user", source.User}, args...)
	case d.before.Guessed || d.flags.system:
		args = append([]string{"--system"}, args...)
	}
	if source.Path != "" {
		args = append([]string{source.Path}, args...)
	}
	line := "ticketing crontab " + command
	for _, arg := range args {
		line += " " + display.ShellWord(arg)
	}
	return line
}
