package crontabcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// People pipe the output of wrap into "crontab -", which installs whatever it gets, also nothing.
// So however a command line that was meant as wrap ends, stdout has the wrapped crontab, or the whole input, or noCrontab.

// noCrontab is a line that crontab rejects.
const noCrontab = "ticketing crontab has failed, and could not read its input. This line keeps crontab from installing the result."

// strayInputTime is how long a command that has failed waits for stdin to begin. Nobody may ever write to it.
const strayInputTime = 2 * time.Second

// crontabInput is the input of wrap or check.
type crontabInput struct {
	path  string    // absolute, or "" for a pipe
	text  []byte    // up to one byte more than crontab.MaxSize
	rest  io.Reader // what follows text
	close func()
}

// readCrontab reads the file in args, or else stdin.
func readCrontab(p *cli.Program, cmd *cobra.Command, args []string) (*crontabInput, error) {
	in := &crontabInput{rest: p.Stdin, close: func() {}}
	hasFile := len(args) > 0 && args[0] != "-"
	if !hasFile && cli.IsTerminalStream(p.Stdin) {
		return nil, cli.UsageFault(cmd, errors.New("no input: name a file, or pipe a crontab in: crontab -l | "+cmd.CommandPath()))
	}
	if hasFile {
		err := in.open(input.Path(args[0]))
		if err != nil {
			return nil, cli.NewFault(exitcode.Error, err, "", input.PathHint(args[0]))
		}
	}

	var err error
	in.text, err = io.ReadAll(io.LimitReader(in.rest, crontab.MaxSize+1))
	if err != nil {
		in.close()
		failure := cli.NewFault(exitcode.Error, fmt.Errorf("read the crontab: %w", err), "", "")
		if len(in.text) == 0 || cmd.Name() != "wrap" {
			return nil, failure
		}
		fmt.Fprintf(p.Stdout, "%s\n%s\n", in.text, noCrontab)
		return nil, inputKept{failure}
	}
	return in, nil
}

// awaitCrontab is readCrontab for wrap. When ctx has ended, it waits only strayInputTime for the rest of the input.
func awaitCrontab(ctx context.Context, p *cli.Program, cmd *cobra.Command, args []string) (*crontabInput, error) {
	var in *crontabInput
	read := make(chan error, 1)
	go func() {
		var err error
		in, err = readCrontab(p, cmd, args)
		read <- err
	}()
	select {
	case err := <-read:
		return in, err
	case <-ctx.Done():
	}
	select {
	case err := <-read:
		return in, err
	case <-time.After(strayInputTime):
		fmt.Fprintln(p.Stdout, noCrontab)
		return nil, inputKept{interruptedFault(ctx)}
	}
}

func interruptedFault(ctx context.Context) *cli.Fault {
	return cli.NewFault(lockcli.ExitOr(ctx, client.ErrCancelled, exitcode.Error), context.Cause(ctx), "", "")
}

func (in *crontabInput) open(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	in.rest, in.close = f, func() { f.Close() }
	info, err := f.Stat()
	isPipe := err != nil || !info.Mode().IsRegular() || name == "/dev/stdin" || strings.HasPrefix(name, "/dev/fd/")
	if !isPipe {
		in.path, _ = filepath.Abs(name) // without a working directory, it counts as a pipe
	}
	return nil
}

func (in *crontabInput) isEmpty() bool { return len(bytes.TrimSpace(in.text)) == 0 }

// isFailedPipe reports whether the input looks like that from a "crontab -l" that has failed. An empty file is a crontab.
func (in *crontabInput) isFailedPipe() bool { return in.path == "" && in.isEmpty() }

func (in *crontabInput) emptyFault() *cli.Fault {
	return cli.NewFault(exitcode.Error, errors.New("the input is empty"),
		"The command before the pipe may have failed, so nothing was checked or declared.",
		"To withdraw the jobs of a crontab that you have removed: echo '#' | ticketing crontab check --declare")
}

// inputKept is an error of wrap after which stdout needs nothing more.
type inputKept struct{ error }

// Unwrap returns the error.
func (e inputKept) Unwrap() error { return e.error }

// printOrKeep prints what wrap returns. If that fails or panics, it prints the input.
func printOrKeep(p *cli.Program, in *crontabInput, wrap func() (string, error)) error {
	wrapped, err := recovered(wrap)
	if err == nil {
		_, err = io.WriteString(p.Stdout, wrapped)
		if err != nil {
			return inputKept{cli.Printed(err)}
		}
		return nil
	}

	copyCrontab(p, io.MultiReader(bytes.NewReader(in.text), in.rest))
	f, isFault := errors.AsType[*cli.Fault](err)
	if isFault {
		f.Means = strings.TrimSpace(f.Means + " The output is the input, unchanged.")
	}
	return inputKept{err}
}

func recovered(do func() (string, error)) (text string, err error) {
	defer func() {
		cause := recover()
		if cause != nil {
			err = cli.NewFault(exitcode.Error, fmt.Errorf("internal error: %v\n%s", cause, debug.Stack()), "", "Please report this.")
		}
	}()
	return do()
}

// copyCrontab prints an input. If it can't print all of it, it makes crontab reject the part.
func copyCrontab(p *cli.Program, from io.Reader) {
	_, err := io.Copy(p.Stdout, from)
	if err != nil {
		fmt.Fprintf(p.Stdout, "\n%s\n", noCrontab)
	}
}

// KeepCrontab prints the input of a command line that was meant as wrap, and has failed before it had read that input.
func KeepCrontab(p *cli.Program, cmd *cobra.Command, args []string, err error) {
	_, isKept := errors.AsType[inputKept](err)
	isMistyped := cli.ShortPath(cmd) == "crontab" || !cmd.HasParent() && slices.Contains(args, "wrap")
	toPerson := cli.IsTerminalStream(p.Stdout)
	meantWrap := cli.ShortPath(cmd) == "crontab wrap" || isMistyped && !toPerson
	if !isKept && editsInPlace(cmd, args) {
		fmt.Fprintln(p.Stdout, notChanged)
		return
	}
	if isKept || !meantWrap {
		return
	}

	file := crontabAmong(args)
	if file != nil {
		defer file.Close()
		copyCrontab(p, file)
		return
	}
	piped := pipedInput(p)
	switch {
	case piped != nil:
		copyCrontab(p, piped)
	case !toPerson:
		fmt.Fprintln(p.Stdout, noCrontab)
	}
}

// jobLine matches the start of a job's line in a crontab.
var jobLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^[ \t]*(@[a-z]+|[\d*]\S*([ \t]+[\w*]\S*){4})[ \t]+\S`)
})

// crontabAmong opens the crontab among arguments that could not be parsed, or returns nil. A file after a flag may be
// that flag's value, such as a token, so it counts only if it has a job.
func crontabAmong(args []string) *os.File {
	for i, name := range slices.Backward(args) {
		info, err := os.Stat(name)
		isCommand := i < 2
		if isCommand || err != nil || !info.Mode().IsRegular() {
			continue
		}
		f, err := os.Open(name)
		if err != nil {
			continue
		}
		start, _ := io.ReadAll(io.NewSectionReader(f, 0, crontab.MaxSize))
		followsFlag := strings.HasPrefix(args[i-1], "-")
		if !followsFlag || jobLine().Match(start) {
			return f
		}
		f.Close()
	}
	return nil
}

// pipedInput returns stdin if it begins within strayInputTime, or else nil.
func pipedInput(p *cli.Program) io.Reader {
	if cli.IsTerminalStream(p.Stdin) {
		return nil
	}
	begun := make(chan []byte, 1)
	go func() {
		first, _ := io.ReadAll(io.LimitReader(p.Stdin, 1))
		begun <- first
	}()
	select {
	case first := <-begun:
		if len(first) > 0 {
			return io.MultiReader(bytes.NewReader(first), p.Stdin)
		}
	case <-time.After(strayInputTime):
	}
	return nil
}

// keepCrontabOnHelp makes the help go to stderr if the command or wrap below it is in the middle of a pipe, and the input to stdout.
func keepCrontabOnHelp(p *cli.Program, cmd *cobra.Command) {
	cmd.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		var piped io.Reader
		if !cli.IsTerminalStream(p.Stdout) && cmd.Name() != "check" {
			piped = pipedInput(p)
		}
		if piped != nil {
			copyCrontab(p, piped)
			cmd.SetOut(p.Stderr)
		}
		cmd.Root().HelpFunc()(cmd, args)
	})
}
