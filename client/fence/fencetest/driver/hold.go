package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

var errOwn = errors.New("the work's own error")

// meaning is the protocol's word for an error.
type meaning struct {
	err  error
	word string
}

// holdEndings has the errors of Hold. The first that matches counts.
var holdEndings = []meaning{
	{client.ErrLost, "lost"},
	{client.ErrStopped, "stopped"},
	{errOwn, "failed"},
	{context.Canceled, "cancelled"},
	{client.ErrCancelled, "cancelled"},
	{client.ErrInterrupted, "cancelled"},
	{client.ErrPaused, "paused"},
	{client.ErrDone, "done"},
	{client.ErrPeriodOver, "period-over"},
	{client.ErrHeld, "held"},
	{client.ErrNested, "nested"},
	{client.ErrDropped, "dropped"},
	{client.ErrAuthFailed, "unauthorized"},
	{client.ErrTimeout, "unavailable"},
	{client.ErrNotRecorded, "unconfirmed"},
	{client.ErrNoCooldown, "unconfirmed"},
	{client.ErrInvalidKey, "invalid"},
	{client.ErrInvalidOptions, "invalid"},
	{client.ErrUnsupportedDuration, "invalid"},
}

func wordFor(err error, meanings []meaning) string {
	if err == nil {
		return "ok"
	}
	for _, m := range meanings {
		if !errors.Is(err, m.err) {
			continue
		}
		if m.word == "lost" || m.word == "unavailable" {
			return m.word + " " + strings.ReplaceAll(err.Error(), "\n", " ")
		}
		return m.word + describeBlocker(err)
	}
	return "error " + err.Error()
}

func describeBlocker(err error) string {
	held, isNamed := errors.AsType[client.HeldError](err)
	if !isNamed {
		return ""
	}
	return fmt.Sprintf(" %d %d x%x %s", held.HolderCount, held.HeldFor.Milliseconds(), held.Holder, err)
}

func (a *actor) hold(ctx context.Context, broker *client.Broker, command []string) {
	keys, given := strings.Split(command[1], ","), map[string]string{}
	for _, option := range command[2:] {
		name, value, _ := strings.Cut(option, "=")
		given[name] = value
	}
	if file := given["client"]; file != "" {
		broker = brokerOf(file)
	}
	ctx = client.WithTraceParent(ctx, given["trace"])
	if given["form"] == "scheduler" {
		a.print("end", wordFor(a.callJob(ctx, broker, keys[0], holdOptions(given)), holdEndings))
		return
	}
	if given["form"] == "handle" {
		a.print("end", wordFor(a.useHandle(ctx, broker, keys, given), holdEndings))
		return
	}
	options := holdOptions(given)
	work := func(ctx context.Context, locks []*client.Ticket) error {
		return a.work(ctx, broker, locks, nil, options.Maximum)
	}

	defer func() {
		if recover() != nil {
			a.print("end failed")
		}
	}()
	if given["elect"] != "" {
		lead := func(ctx context.Context, lock *client.Ticket) error { return work(ctx, []*client.Ticket{lock}) }
		err := broker.Elect(ctx, keys[0], client.ElectOptions{Lease: options.Lease, Maximum: options.Maximum}, lead)
		a.print("end", wordFor(err, holdEndings))
		return
	}
	a.print("end", wordFor(broker.Hold(ctx, keys, options, work), holdEndings))
}

func holdOptions(given map[string]string) client.HoldOptions {
	number := func(name string) int {
		n, _ := strconv.Atoi(given[name]) // 0 if it is missing
		return n
	}
	seconds := func(name string) time.Duration { return time.Duration(number(name)) * time.Second }
	options := client.HoldOptions{
		Lease: seconds("lease"), Wait: seconds("wait"), Try: given["wait"] == "0", Maximum: seconds("maximum"),
		Slots: number("slots"), Shared: given["shared"] != "",
		Record: given["job"] != "", Cooldown: seconds("cooldown"), Minimum: seconds("minimum"),
		Schedule: strings.ReplaceAll(given["schedule"], "_", " "), OncePer: seconds("period"),
		Again: given["again"] != "", EveryCall: given["every-call"] != "",
	}
	if options.Schedule != "" || options.OncePer > 0 {
		options.Location = time.UTC
	}
	if given["at"] != "" {
		options.ScheduledAt = time.Unix(int64(number("at")), 0)
	}
	return options
}

// work follows the commands for the work. handle is nil in the other forms.
func (a *actor) work(
	ctx context.Context, broker *client.Broker, locks []*client.Ticket, handle *client.Handle, maximum time.Duration,
) error {
	var tokens []string
	for _, lock := range locks {
		tokens = append(tokens, fmt.Sprint(lock.Token()))
	}
	tickets.Store(a.id, locks)
	a.print("held", strings.Join(tokens, ","), tickOf(locks[0]))

	for {
		switch command := <-a.commands; command[0] {
		case "return":
			return nil
		case "fail":
			return errOwn
		case "panic":
			panic(errOwn)
		case "timeout":
			return errors.Join(errOwn, context.DeadlineExceeded)
		case "check":
			if ctx.Err() != nil || locks[0].Lost() {
				return ctx.Err()
			}
			a.print("valid")
		case "await":
			<-ctx.Done()
			return ctx.Err()
		case "hold":
			a.hold(ctx, broker, command)
		case "extend":
			_ = locks[0].Extend(maximum) // the later steps show whether it has worked
			a.print("extended")
		case "release":
			a.print("released", wordFor(handle.Release(), holdEndings))
		case "forget":
			return errForget
		default:
			a.print("unsupported")
		}
	}
}

// callJob calls the function for a scheduler once.
func (a *actor) callJob(ctx context.Context, broker *client.Broker, key string, options client.HoldOptions) error {
	job, err := broker.Job(ctx, key, options, func(ctx context.Context, lock *client.Ticket) error {
		return a.work(ctx, broker, []*client.Ticket{lock}, nil, options.Maximum)
	})
	if err == nil {
		job()
	}
	return err
}

func tickOf(lock *client.Ticket) string {
	if lock.Tick().IsZero() {
		return "-"
	}
	return fmt.Sprint(lock.Tick().Unix())
}
