package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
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
	// Holders is the number of grants if the key is not held exclusively, and otherwise 0. The other fields then
	// describe the grant that sets the limit.
	Holders int
	lock.Share

	// Source is the file and line that acquired the grant, or "" until a renewal has told this leader. It must stay out
	// of logs, traces, support archives and answers to clients.
	Source string

	OnlyStandbys bool // it has waiters, and each is a Waiter.Standby

	Reserved  bool       // the grant is a reservation, which ends after Left
	Stoppable bool       // the holder acts on a stop
	Stop      *lock.Stop // nil unless an operator has asked the holder to stop
	// Pause is nil unless the key's job is paused. That alone doesn't make the key active. Holders doesn't set it.
	Pause *lock.Pause
}

// grantView returns the view of a grant, whose times are on the clock of now.
func grantView(g *lock.Grant, now time.Duration) Key {
	k := Key{
		Key: g.Key, Held: true, Token: g.Token, Owner: g.Owner, Holder: g.Holder, Lease: g.Lease, Renewals: g.Renewals,
		HeldFor: max(0, now-g.Since), Left: max(0, g.Deadline-now), Share: g.Share, Stoppable: g.Stoppable, Stop: g.Stop,
		Reserved: g.Reserved,
	}
	if g.Slots > 1 {
		k.Holders = g.Holders
	}
	return k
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
	Slots      uint32        // as requested; 0 if it is exclusive
	Cause      WaitCause     // of its wait so far
	Standby    bool          // it waits on purpose, to take over if the holder fails
	Holding    wire.Tokens   // as in an AcquireEvent
}

// Unlimited reports whether the client waits as long as the extension allows.
func (w *Waiter) Unlimited() bool { return isUnlimited(w.Waited+w.Left, true) }
