package client

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// HeldError says who held the lock when a wait ended with ErrHeld, ErrPeriodOver or ErrCancelled. Use errors.As to get
// it. An error has none during a cooldown or a pause, or between two holders.
// Only [Broker.Hold], [Broker.Lock] and jobs ask for it, because [Broker.Acquire] uses the protocol's basic requests.
type HeldError struct {
	Key string // the one that the call was waiting for
	// Holder is the Config.Name of the client that has held the lock longest, and can be empty. If the holders differ
	// in their slots, only those with the fewest count. Escape the name before you display it.
	Holder      string
	HeldFor     time.Duration // since Holder acquired the lock, not counting the servers' outages
	HolderCount int           // more than 1 only for a semaphore or a shared lock
	Note        string        // of Holder; escape it too
	ReservedFor time.Duration // the time left if Holder has reserved the lock with "ticketing acquire --for", or 0
}

func (e HeldError) Error() string {
	blocker := wire.Blocker{
		Name: e.Holder, HeldFor: e.HeldFor, Count: uint64(e.HolderCount), Note: e.Note, Reserve: e.ReservedFor,
	}
	return blocker.String()
}

// As provides the HeldError. As a cause, it would cost each failed try further allocations.
func (e *callError) As(target any) bool {
	held, isWanted := target.(*HeldError)
	if !isWanted || e.blocker.Count == 0 {
		return false
	}
	*held = HeldError{
		Key: e.key, Holder: e.blocker.Name, HeldFor: e.blocker.HeldFor, HolderCount: int(e.blocker.Count),
		Note: e.blocker.Note, ReservedFor: e.blocker.Reserve,
	}
	return true
}

// noteBlocker records the holder that the T for c names. Callers hold b.mu.
func (c *call) noteBlocker(x *wire.Fields) {
	mayHaveHadRoom := c.cancelled != nil && c.hasClaim() && !c.inQueue // a semaphore's slot, behind a slow commit
	if x != nil && !mayHaveHadRoom {
		c.blocker = x.Blocker()
	}
}

// cooldownKind is ErrHeld with the rest of a cooldown. The text of ErrHeld would name a holder that doesn't exist.
type cooldownKind time.Duration

func (k cooldownKind) Error() string {
	return "timeout: the key is cooling down for another " + time.Duration(k).String()
}

func (cooldownKind) Unwrap() error { return ErrHeld }
