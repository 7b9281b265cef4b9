package client

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"
)

// parentCheckAfter is how long Hold waits before it asks whether a parent process holds the key. So a free key
// costs no further request.
const parentCheckAfter = time.Second

var errHeldByParent = errors.New(`the "ticketing run" that started this process holds it; remove one of the two locks, or use another key`)

// attemptUnlessNested is attempt, but fails with ErrNested if the locks in Config.Holding leave no room for this one.
func (h *holder) attemptUnlessNested(ctx context.Context, key string, k *claim) (*Ticket, error) {
	if h.b.inherited == "" || h.options.WaitForParent {
		return h.attempt(ctx, key, k)
	}
	waiting, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	check := time.AfterFunc(parentCheckAfter, func() {
		for seen, err := range h.b.Observe(waiting, key) {
			if err != nil {
				continue // after an outage, the holders follow
			}
			if h.isBlockedByParent(seen) {
				cancel(errHeldByParent)
			}
			return
		}
	})
	t, err := h.attempt(waiting, key, k)
	check.Stop()

	// After ErrHeld, the caller would leave its job to the process that waits for it.
	if errors.Is(err, ErrHeld) {
		limited, stop := h.withinGrace(ctx)
		defer stop()
		answer, observeErr := h.b.observeOnce(limited, key, observeRequest{})
		if observeErr == nil && h.isBlockedByParent(observationOf(answer)) {
			cancel(errHeldByParent)
		}
	}
	if err != nil && context.Cause(waiting) == errHeldByParent {
		return nil, &callError{op: "hold", key: key, fault: fault{kind: ErrNested, detail: errHeldByParent.Error()}}
	}
	return t, err
}

// isBlockedByParent reports whether the parent processes alone fill the key's slots.
func (h *holder) isBlockedByParent(seen Observation) bool {
	slots := max(h.options.Slots, 1)
	if h.options.Shared {
		slots = math.MaxInt
	}
	tokens, parents := h.b.inherited.List(), 0
	for _, holder := range seen.Holders {
		if !slices.Contains(tokens, holder.Token) {
			continue
		}
		parents++
		if holder.Slots != 0 {
			slots = min(slots, holder.Slots)
		}
	}
	return parents >= slots
}
