package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/core/display"
)

// fault is an error with advice for the user. It ends the program with its exit code.
type fault struct {
	exit int
	err  error
	advice
}

// Error returns the text of the underlying error.
func (f *fault) Error() string { return f.err.Error() }

// Unwrap returns the underlying error.
func (f *fault) Unwrap() error { return f.err }

func (f *fault) print(w io.Writer, command string) {
	fmt.Fprintf(w, "%s: %s\n", command, indented(printable(f.err.Error())))
	for _, line := range []string{f.means, f.todo} {
		if line != "" {
			fmt.Fprintf(w, "  %s\n", indented(printable(line)))
		}
	}
}

// printable escapes control characters and invisible characters, except line breaks. Texts from
// servers and files could otherwise change what a terminal shows.
func printable(text string) string { return display.Text(text) }

// indented indents all lines of a text except the first.
func indented(text string) string { return strings.ReplaceAll(text, "\n", "\n  ") }

// exitCodeError ends the program with an exit code but without an error message. It can have a
// warning.
type exitCodeError struct {
	code    int
	warning *fault
}

// Error returns the exit code as text.
func (e *exitCodeError) Error() string { return fmt.Sprintf("exit code %d", e.code) }

// usageFault reports an invalid command line. Nothing has been done.
func usageFault(cmd *cobra.Command, err error) *fault {
	exit := exitUsage
	if cmd.Name() == "run" {
		exit = runError // 2 could also come from the command that run runs
	}
	return &fault{exit, err, advice{todo: fmt.Sprintf("See %q.", cmd.CommandPath()+" --help")}}
}

// acquireFault returns the fault for a failed acquire. ctx is the acquire's context.
func acquireFault(ctx context.Context, err error) *fault {
	o := outcomeOf(err)
	return &fault{exitOr(ctx, err, o.exit), err, o.acquire}
}

// runFault returns the fault for a run that did not get its lock. ctx is the acquire's context.
func runFault(ctx context.Context, err error) *fault {
	var i signals.Interrupted
	if errors.As(context.Cause(ctx), &i) {
		a := advice{means: "The command was not started."}
		if errors.Is(err, client.ErrIndeterminate) {
			a.todo = "No server confirmed the cancellation, so the lock may stay held until its lease expires."
		}
		return &fault{signals.ExitBase + int(i.Signal), i, a}
	}
	o := outcomeOf(err)
	return &fault{o.run, err, o.acquire}
}

// renewFault returns the fault for a failed renewal. ctx is the renewal's context.
func renewFault(ctx context.Context, err error) *fault {
	o := outcomeOf(err)
	a := advice{"The lock was not renewed. Its lease is unchanged.", o.release.todo}
	switch o.err {
	case client.ErrNotCurrent:
		a = advice{"The lock is lost: it was released, or its lease has expired. Another holder may have it now.", "Stop the work that the lock protects."}
	case client.ErrDataLost:
		a = advice{o.acquire.means, "Stop the work that the lock protects. " + dataLostTodo}
	case client.ErrIndeterminate:
		a = advice{"The lock may or may not have been renewed.", "Try again before its lease expires."}
	}
	return &fault{exitOr(ctx, err, o.exit), err, a}
}

// releaseFault returns the fault for a failed release. ctx is the release's context.
func releaseFault(ctx context.Context, err error) *fault {
	o := outcomeOf(err)
	if errors.Is(err, client.ErrNotCurrent) && errors.Is(err, client.ErrIndeterminate) {
		o.release = advice{"The lock is no longer held. A first attempt of this release may have succeeded without a response; otherwise the lock was already released, or its lease has expired.", "There is nothing to release."}
	}
	return &fault{exitOr(ctx, err, o.exit), err, o.release}
}

// exitOr returns the exit code for a signal if the request was cancelled by one before it had an
// effect. Otherwise it returns code.
func exitOr(ctx context.Context, err error, code int) int {
	var i signals.Interrupted
	if errors.Is(err, client.ErrCancelled) && errors.As(context.Cause(ctx), &i) {
		return signals.ExitBase + int(i.Signal)
	}
	return code
}
