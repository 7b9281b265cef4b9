// Package signals cancels contexts when the program receives a signal, with the signal as the cause.
package signals

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// Queue is the capacity of a channel for signals. If the channel is full, further signals are dropped.
const Queue = 16

// ExitBase is what a shell adds to the number of the signal that ended a command.
const ExitBase = 128

// Interrupts are the signals that interrupt a waiting command.
var Interrupts = []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}

// Interrupted is the cause of a context that a signal ended.
type Interrupted struct{ Signal syscall.Signal }

// Error names the signal.
func (i Interrupted) Error() string { return "ended by signal: " + i.Signal.String() }

// Is reports a match with context.Canceled.
func (i Interrupted) Is(target error) bool { return target == context.Canceled }

// Interruptible returns a context that the first interrupt cancels, with Interrupted as the cause. A
// second interrupt ends the program if it comes at least SameSignal later. The returned function
// restores the default handling of signals.
func Interruptible(ctx context.Context) (context.Context, func()) {
	signals := make(chan os.Signal, 1)
	Catch(signals, Interrupts)
	ctx, stop := CancelOn(ctx, signals)
	context.AfterFunc(ctx, func() { time.AfterFunc(SameSignal, func() { signal.Stop(signals) }) })
	return ctx, func() {
		stop()
		Restore(ctx, signals)
	}
}

// Restore stops the delivery of signals to c. If a signal has ended ctx, that happens only after SameSignal:
// its second copy must not end the program before it has printed its error.
func Restore(ctx context.Context, c chan<- os.Signal) {
	if _, interrupted := errors.AsType[Interrupted](context.Cause(ctx)); interrupted {
		time.AfterFunc(SameSignal, func() { signal.Stop(c) })
		return
	}
	signal.Stop(c)
}

// SameSignal is the time within which a repeated signal counts as one. timeout(1), for example, signals
// its child and then the child's process group.
const SameSignal = 500 * time.Millisecond

// signalled is a context whose error names the signal that cancelled it.
type signalled struct{ context.Context }

// Err returns Interrupted after a signal, and otherwise the context's own error.
func (c signalled) Err() error {
	var i Interrupted
	if errors.As(context.Cause(c.Context), &i) {
		return i
	}
	return c.Context.Err()
}

// CancelOn returns a context that the first interrupt from the channel cancels. The returned function
// stops reading the channel. After it returns, signals no longer cancel the context.
func CancelOn(ctx context.Context, signals <-chan os.Signal) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case sig := <-signals:
				if slices.Contains(Interrupts, sig) {
					cancel(Interrupted{sig.(syscall.Signal)})
					return
				}
			case <-quit:
				return
			}
		}
	}()
	return signalled{ctx}, func() {
		close(quit)
		<-done
	}
}

// SurvivePipes makes a write to a closed pipe return an error instead of ending the program. It
// catches SIGPIPE and doesn't ignore it, because child processes inherit ignored signals.
func SurvivePipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// Catch delivers signals to c, except those that the parent process set to be ignored, such as nohup
// does: after a catch, this process and its children would no longer ignore them.
func Catch(c chan<- os.Signal, signals []os.Signal) {
	for _, s := range signals {
		if !signal.Ignored(s) {
			signal.Notify(c, s)
		}
	}
}
