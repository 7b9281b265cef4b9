package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Key is a snapshot of a key for operators. Durations are relative to the time of the snapshot.
type Key struct {
	Key        string
	Held       bool // it has a current grant; otherwise the next seven fields are zero
	Token      uint64
	Owner      uint64 // of the acquire
	Holder     lock.Holder
	HeldFor    time.Duration // age of the grant
	Renewals   uint64        // number of renewals of the grant
	Lease      time.Duration // as last requested by the acquire or a renewal
	Left       time.Duration // until the lease expires
	Waiters    int           // parked acquires
	Oldest     time.Duration // how long the first waiter has waited, or 0
	InProgress bool          // a grant of the key is in progress
	// Cooldown is how long the key still cools down. It has no holder then, and Token is its last one.
	Cooldown time.Duration
}

// Active reports whether the key has a grant, a grant in progress, a cooldown or a waiter.
func (k *Key) Active() bool { return k.Held || k.Cooldown > 0 || k.InProgress || k.Waiters > 0 }

// Waiter is a snapshot of an undecided acquire.
type Waiter struct {
	ID         uint64 // unique in this process
	Position   int    // in its queue, starting at 1
	Owner      uint64
	Holder     lock.Holder   // the client
	Lease      time.Duration // as requested
	Waited     time.Duration
	Left       time.Duration // until it times out, at least 0
	InProgress bool          // its grant is in progress, so it can't be dropped any more
}

// Unlimited reports whether the client waits as long as the extension allows, like a standby.
func (w *Waiter) Unlimited() bool { return w.Waited+w.Left >= longStandbyWait }
