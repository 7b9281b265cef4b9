package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
)

const (
	// jobMargin is how long before the end of its period a Job stops waiting. Some schedulers skip a call while the
	// previous one runs.
	jobMargin = time.Second
	// earlyCall is how long before its tick a scheduler may call a Job.
	earlyCall = 6 * time.Second
)

// Job returns a function that you can give to a scheduler, such as robfig/cron or gocron. Each call of that function
// runs work under [Broker.Hold]. Set the same schedule in options as in the scheduler:
//
//	job, err := broker.Job(ctx, "nightly-report", client.HoldOptions{Schedule: "0 2 * * *"}, report)
//
// The function always returns normally. It skips the run if the job has already succeeded for this scheduled time, or
// is paused. It logs a pause, a lost lock, an admin's stop, an outage, and any error or panic of work. The messages go
// to Config.Logger, or to [slog.Default] if that is nil.
//
// The function stops waiting for the lock a second before the next scheduled time, so that the scheduler doesn't skip
// its next call. Only a server can compute that time. Until one has answered, the function assumes the earliest time
// that the schedule's minute field allows, unless Wait or Try is set. This limits only the wait, never the work. When
// ctx ends, running work is cancelled, and later calls do nothing.
//
// options must say what keeps other hosts from repeating a run: Schedule, OncePer, Cooldown or Minimum. With only the
// last two, one must be at least a second, and the function skips the run if the key is unavailable, unless Wait is
// set. To run work in each call on each host, set EveryCall instead.
//
// Job fails without one of these, if the key or an option is invalid, or if ScheduledAt or StartedAt is set. Only a
// server checks the text of a schedule, so an invalid schedule is logged at each call instead.
func (b *Broker) Job(
	ctx context.Context, key string, options HoldOptions, work func(ctx context.Context, lock *Ticket) error,
) (func(), error) {
	if !options.ScheduledAt.IsZero() || !options.StartedAt.IsZero() {
		f := invalidOptions("ScheduledAt and StartedAt would give each call the same period; use Hold")
		return nil, &callError{op: "hold", key: key, fault: *f}
	}
	if _, err := newHolder(b, []string{key}, options); err != nil {
		return nil, err
	}
	if f := options.checkGuard(); f != nil {
		return nil, &callError{op: "hold", key: key, fault: *f}
	}
	onlyCoolsDown := !options.periodic() && (options.Cooldown > 0 || options.Minimum > 0)
	if onlyCoolsDown && options.Wait == 0 {
		options.Try = true // a waiter would repeat the run when the cooldown ends
	}

	site := unwind()
	return func() {
		started := false
		err := b.callJob(ctx, site, key, options, func(ctx context.Context, locks []*Ticket) error {
			started = true
			return work(ctx, locks[0])
		})
		if level, text := describeJob(err, started, options.Try); text != "" {
			b.loudLogger().LogAttrs(ctx, level, text, slog.String("key", key), slog.Any("error", err))
		}
	}, nil
}

// checkGuard refuses a Job if nothing keeps other hosts from repeating a run, and the caller hasn't chosen that.
func (o *HoldOptions) checkGuard() *fault {
	name, guard := "Cooldown", o.Cooldown
	if o.Minimum > guard {
		name, guard = "Minimum", o.Minimum
	}
	switch {
	case o.periodic() || o.EveryCall || guard >= time.Second:
		return nil
	case guard == 0:
		return invalidOptions("every host would run this job; set Schedule, OncePer, Cooldown or Minimum, " +
			"or EveryCall if you want that")
	}
	why := fmt.Sprintf("%s must be 1s to 7 days, not %s; a number without a unit counts in nanoseconds", name, guard)
	return &fault{kind: ErrUnsupportedDuration, detail: why}
}

// callJob is Hold for one call of a Job. It turns a panic into an error.
func (b *Broker) callJob(
	ctx context.Context, site callSite, key string, options HoldOptions, work func(context.Context, []*Ticket) error,
) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	keys := []string{key}
	h, err := newHolder(b, keys, options)
	if err != nil {
		return err
	}
	h.forScheduler, h.logger, h.site = true, b.loudLogger(), site
	h.endWaitBeforeNextCall()
	return h.hold(ctx, keys, work)
}

// describeJob returns the log message for the result of a Job's call, or "" if it needs none. After the start of the
// work, an error such as ErrDone can only be that of a nested Hold, and is a failure.
func describeJob(err error, started, try bool) (slog.Level, string) {
	switch {
	case err == nil:
		return 0, ""
	case started && errors.Is(err, ErrLost):
		return slog.LevelError, "job lost its lock"
	case errors.Is(err, ErrStopped):
		return slog.LevelWarn, "job was stopped"
	case started && (errors.Is(err, ErrNotRecorded) || errors.Is(err, ErrNoCooldown)):
		return slog.LevelWarn, "job may run again"
	case started:
		return slog.LevelError, "job failed"
	case errors.Is(err, ErrDone), errors.Is(err, ErrPaused): // Hold has logged a doubt or the pause
		return 0, ""
	case try && errors.Is(err, ErrHeld):
		return slog.LevelDebug, "job skipped: the key is held"
	}
	return slog.LevelWarn, "job did not run"
}

// endWaitBeforeNextCall ends the wait before the period does, as far as the client knows that end. See also learn.
func (h *holder) endWaitBeforeNextCall() {
	o, now := &h.options, h.b.clock.mono()
	switch {
	case o.Again || !o.periodic():
	case o.Schedule != "":
		next := h.calledAt.Add(earlyCall).Truncate(time.Minute).Add(period.ShortestGap(o.Schedule))
		h.assumedEnd = now + next.Sub(h.calledAt) - jobMargin
		waitEndsBeforeNextCall := h.graceStart < h.assumedEnd+jobMargin
		if waitEndsBeforeNextCall {
			h.endGraceBy(h.assumedEnd)
		}
		if h.deadline == never {
			h.deadline, h.assumesDeadline = h.assumedEnd, true
		}
	case h.periodEnd-now < jobMargin+shortestPeriodWait:
		o.Try, h.deadline = true, min(h.deadline, now+jobMargin)
	default:
		h.deadline = min(h.deadline, h.periodEnd-jobMargin)
	}
}
