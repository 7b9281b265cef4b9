package runcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
)

// explainTime limits the request that finds out why a nested run was not granted.
const explainTime = 5 * time.Second

// isNested reports whether this process belongs to a job that holds the lock. A renewal shows whether
// that job uses the same servers. It changes nothing, because it never shortens a lease.
func (r *runner) isNested(ctx context.Context, tokens []uint64) (bool, error) {
	for _, token := range tokens {
		err := r.broker.Renew(ctx, r.key, token, time.Second)
		if err == nil {
			return true, nil
		}
		if !errors.Is(err, client.ErrNotCurrent) {
			return false, lockcli.RunFault(ctx, fmt.Errorf("check the lock of the run that started this one: %w", err))
		}
	}
	return false, nil
}

// waitsForParent returns the fault of a nested run that can't hold the lock together with its parent.
func (r *runner) waitsForParent() *cli.Fault {
	return cli.NewFault(exitcode.RunError, fmt.Errorf("nested lock: %q is held by the run that started this one", r.key),
		"The command was not started: it would wait for its own parent.", "Remove one of the two runs, or use different keys.")
}

// notSharedAtOnce returns the fault of a nested shared run that was not granted at once.
func (r *runner) notSharedAtOnce(ctx context.Context) *cli.Fault {
	reason := "no slot is free, or another client waits for it"
	if seen, ok := r.currentHolders(ctx); ok {
		slots := r.smallestSlots(seen)
		switch {
		case slots == 1:
			return r.waitsForParent()
		case slots != 0 && seen.Count >= slots:
			reason = fmt.Sprintf("all %d slots are taken", slots)
		case seen.Count == len(seen.Holders): // otherwise, a holder that isn't listed may have fewer slots
			reason = "another client waits for it and goes first"
		}
	}
	return cli.NewFault(exitcode.RunError, fmt.Errorf("nested lock: the run that started this one shares %q, but %s", r.key, reason),
		"The command was not started. A nested run doesn't wait, because its parent's lock can block the queue.", "Remove the inner run, or use different keys.")
}

func (r *runner) currentHolders(ctx context.Context) (client.Observation, bool) {
	ctx, cancel := context.WithTimeout(ctx, explainTime)
	defer cancel()
	for seen, err := range r.broker.Observe(ctx, r.key) {
		return seen, err == nil
	}
	return client.Observation{}, false
}

// smallestSlots returns the limit that applies to this run and the holders together, or 0 for none.
func (r *runner) smallestSlots(seen client.Observation) int {
	smallest := r.holdOptions().Slots
	for _, h := range seen.Holders {
		if h.Slots != 0 && (smallest == 0 || h.Slots < smallest) {
			smallest = h.Slots
		}
	}
	return smallest
}
