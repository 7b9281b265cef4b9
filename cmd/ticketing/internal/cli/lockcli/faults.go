package lockcli

import (
	"context"
	"errors"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// AcquireFault returns the fault for a failed acquire. ctx is the acquire's context.
func AcquireFault(ctx context.Context, err error) *cli.Fault {
	o := OutcomeOf(err)
	return &cli.Fault{Exit: ExitOr(ctx, err, o.Exit), Err: err, Advice: o.Acquire}
}

// RunFault returns the fault for a run that did not get its lock. ctx is the acquire's context.
func RunFault(ctx context.Context, err error) *cli.Fault {
	var i signals.Interrupted
	if errors.As(context.Cause(ctx), &i) {
		a := cli.Advice{Means: "The command was not started."}
		if errors.Is(err, client.ErrIndeterminate) {
			a.Todo = "No server confirmed the cancellation, so the lock may stay held until its lease expires."
		}
		return &cli.Fault{Exit: signals.ExitBase + int(i.Signal), Err: i, Advice: a}
	}
	o := OutcomeOf(err)
	return &cli.Fault{Exit: o.run, Err: err, Advice: o.Acquire}
}

// RenewFault returns the fault for a failed renewal. ctx is the renewal's context.
func RenewFault(ctx context.Context, err error) *cli.Fault {
	o := OutcomeOf(err)
	a := cli.Advice{Means: "The lock was not renewed. Its lease is unchanged.", Todo: o.release.Todo}
	switch o.Err {
	case client.ErrNotCurrent:
		a = cli.Advice{Means: "The lock is lost: it was released, or its lease has expired. Another holder may have it now.", Todo: "Stop the work that the lock protects."}
	case client.ErrGracePeriod:
		a = cli.Advice{Means: endedByGracePeriod, Todo: "Stop the work that the lock protects."}
	case client.ErrBusy:
		a.Means = "The lock was not renewed. During a grace period, the server can't confirm a reservation."
		a.Todo = `Try again later. "ticketing status" on the server shows when the grace period ends.`
	case client.ErrDataLost:
		a = unknownToken("If it is right, stop the work that the lock protects.")
	case client.ErrIndeterminate:
		a = cli.Advice{Means: "The lock may or may not have been renewed.", Todo: "Try again before its lease expires."}
	}
	return &cli.Fault{Exit: ExitOr(ctx, err, o.Exit), Err: err, Advice: a}
}

// ReleaseFault returns the fault for a failed release. ctx is the release's context.
func ReleaseFault(ctx context.Context, err error) *cli.Fault {
	o := OutcomeOf(err)
	if errors.Is(err, client.ErrNotCurrent) && errors.Is(err, client.ErrIndeterminate) {
		o.release = cli.Advice{Means: "The lock is no longer held. A first attempt of this release may have succeeded without a response; otherwise the lock was already released, or its lease has expired.", Todo: "There is nothing to release."}
	}
	return &cli.Fault{Exit: ExitOr(ctx, err, o.Exit), Err: err, Advice: o.release}
}

// unknownToken returns the advice for a fencing token from the command line that the server doesn't know. The server can't tell
// a typo from a grant that it has lost. ifRight says what to do in the second case.
func unknownToken(ifRight string) cli.Advice {
	return cli.Advice{
		Means: "The server doesn't know this fencing token. If it has a typo, the lock is unchanged.\n" +
			"Otherwise the server has lost its data, and another client may hold the lock now.",
		Todo: "Compare the token with the one that acquire printed. " + ifRight + "\n" +
			`Also tell the server's admin in that case: "ticketing status" on the server shows more.`,
	}
}

// ExitOr returns the exit code for a signal if the request was cancelled by one before it had an
// effect. Otherwise it returns code.
func ExitOr(ctx context.Context, err error, code int) int {
	var i signals.Interrupted
	if errors.Is(err, client.ErrCancelled) && errors.As(context.Cause(ctx), &i) {
		return signals.ExitBase + int(i.Signal)
	}
	return code
}
