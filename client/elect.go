package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// campaignPause is the time between the end of one campaign and the next.
const campaignPause = time.Second

// ElectOptions configure Elect. They are the same as in [HoldOptions], and all are optional.
type ElectOptions struct {
	Lease   time.Duration
	Maximum time.Duration
	Note    string
}

// Elect runs lead on one of the processes that call it with the same key. The others wait as standbys, without a time
// limit. Any program can find the leader and its note with [Broker.Observe].
//
// lead must return when its context ends. Elect releases the lock only after that, and then:
//
//   - If ctx has ended, it returns ErrCancelled, which also matches the context's error. If the broker was closed, it
//     returns ErrClosed. The server counts both as a clean hand-over.
//   - If the lock was lost, reached its maximum or was stopped by an admin, it logs that, pauses for a second, and
//     waits as a standby again, whatever lead has returned.
//   - If lead has returned by itself, it returns that result. The server records an error as a failure.
//
// Elect outlasts outages and busy servers. It returns the errors of [Broker.Hold] that another attempt wouldn't change,
// such as ErrAuthFailed or ErrDenied.
//
// The server lists the key as a job, and alerts if a leader was lost or has failed, and no other has followed.
func (b *Broker) Elect(
	ctx context.Context, key string, options ElectOptions, lead func(ctx context.Context, lock *Ticket) error,
) error {
	keys, site := []string{key}, unwind()
	asService := HoldOptions{
		Lease: options.Lease, Maximum: options.Maximum, Note: options.Note, Record: true, WarnAfter: wire.MaxWarnAfter,
	}
	for {
		h, err := newHolder(b, keys, asService)
		if err != nil {
			return err
		}
		c := &campaign{key: key, lead: lead}
		h.site, h.campaign = site, c
		err = h.hold(ctx, keys, c.work)
		if !c.isFollowedByAnother(ctx, err) {
			return c.errorAfter(ctx, err)
		}
		c.logEnd(ctx, b.loudLogger())
		sleep(ctx, campaignPause)
	}
}

// campaign is one wait of Elect, and the leadership that follows. It notes what has happened, because the error of Hold
// can't tell: the leader's function may return ErrLost or ErrStopped from a Hold of its own.
type campaign struct {
	key  string
	lead func(context.Context, *Ticket) error

	hasLed bool
	result error // what lead has returned
	told   error // the cause with which its context had ended by then, or nil
	lost   error // how the lock was lost, or nil
}

func (c *campaign) work(ctx context.Context, locks []*Ticket) error {
	c.hasLed = true
	c.result = c.lead(ctx, locks[0])
	c.told = context.Cause(ctx)
	return c.result
}

// reportedEnding returns what the server is told of a leader that still has its lock. A hand-over is a success.
func (c *campaign) reportedEnding(caller context.Context, e ending) ending {
	wasToldToEnd := c.told != nil || caller.Err() != nil // lead may see the end of caller first
	if wasToldToEnd && !errors.Is(e.err, panicked.err) {
		return ending{outcome: Succeeded}
	}
	return e
}

// isFollowedByAnother reports whether Elect campaigns again after its Hold has returned err.
func (c *campaign) isFollowedByAnother(caller context.Context, err error) bool {
	switch {
	case caller.Err() != nil:
		return false
	case c.hasLed:
		return c.lost != nil || errors.Is(c.told, ErrStopped)
	}
	return worthRetrying(err) || errors.Is(err, ErrStopped)
}

// errorAfter returns the error of Elect after its last Hold has returned err.
func (c *campaign) errorAfter(caller context.Context, err error) error {
	var shutdown error
	switch {
	case caller.Err() != nil:
		shutdown = &callError{op: "elect", key: c.key, fault: fault{kind: ErrCancelled, cause: caller.Err()}}
	case c.told != nil:
		shutdown = c.told
	case c.hasLed:
		return c.result
	default:
		return err
	}
	if !c.hasOwnError() {
		return shutdown
	}
	return fmt.Errorf("%w; the leader returned: %w", shutdown, c.result)
}

// hasOwnError reports whether lead has returned more than the end of its context.
func (c *campaign) hasOwnError() bool {
	isOfContext := errors.Is(c.result, context.Canceled) || errors.Is(c.told, c.result)
	return c.result != nil && !isOfContext
}

// logEnd logs a stop, and an error of lead that the caller won't get. Hold has already logged a loss.
func (c *campaign) logEnd(ctx context.Context, logger *slog.Logger) {
	if errors.Is(c.told, ErrStopped) {
		logger.WarnContext(ctx, "leader was stopped", "key", c.key, "error", c.told)
	}
	if c.hasOwnError() {
		logger.WarnContext(ctx, "former leader returned an error", "key", c.key, "error", c.result)
	}
}
