package events

import (
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Kind says what happened.
type Kind string

// The kinds of events. Those of acquires that were not granted match service.AcquireResult.
const (
	Granted    Kind = "granted"
	Released   Kind = "released"
	Expired    Kind = "expired"
	Forced     Kind = "forced"      // released by an operator
	NotCurrent Kind = "not_current" // a release or renewal with a token that is not current
	Renewed    Kind = "renewed"     // only for watches with Filter.Renewals
	Gate       Kind = "limit"       // the server started or stopped rejecting acquires because of a limit
	Leader     Kind = "leader"      // this node became the leader; its ID is Holder.Name
	Action     Kind = "action"      // an operator carried out an action
	Timeout    Kind = "timeout"
	Busy       Kind = "busy"
	Skipped    Kind = "skipped"  // its job has already succeeded in this period
	Paused     Kind = "paused"   // its job is paused
	Rejected   Kind = "rejected" // by a rule, which Text names

	WaiterDropped Kind = "waiter_dropped" // by an admin

	Reclaimed     Kind = "reclaimed"      // a claim that was sent again received its grant
	Interrupted   Kind = "interrupted"    // an attempt of a claim has ended, but not its wait
	CooldownEnded Kind = "cooldown_ended" // by an operator

	Watched Kind = "watched" // the end of a watched run; Held is its duration, and Token only its number

	// FailedTries adds up a client's acquires that found a key taken and didn't want to wait. Held is the time from the first to the
	// last. Without a Key, it stands for the tries that were too many to tell apart. Watches get single timeouts instead.
	FailedTries Kind = "failed_tries"
)

// The kinds of events about the state of the servers, and about deadlocks. Holder.Name is the ID of a node, or the
// holder of Key. If an event ends a state, Held is how long that lasted.
const (
	Started       Kind = "started" // a server process
	NodeDown      Kind = "node_down"
	NodeUp        Kind = "node_up"
	NodeRemoved   Kind = "node_removed" // while it was down
	Deadlock      Kind = "deadlock"
	DeadlockEnded Kind = "deadlock_ended"
	Outage        Kind = "outage" // no node served; only the history has it
)

// OfNode reports whether events of this kind are about a node.
func (k Kind) OfNode() bool {
	return k == Leader || k == Started || k == NodeDown || k == NodeUp || k == NodeRemoved
}

// OfDeadlock reports whether this is the beginning or the end of a deadlock.
func (k Kind) OfDeadlock() bool { return k == Deadlock || k == DeadlockEnded }

// Event is something that happened to a lock or to this server.
type Event struct {
	Seq      uint64
	At       time.Time
	Kind     Kind
	Key      string
	Token    uint64
	Owner    uint64
	Holder   lock.Holder
	Waited   time.Duration // acquires: from parsing to the decision
	Held     time.Duration // renewals and ends: since the grant
	Renewals uint64        // renewals and ends: how often the grant was renewed
	Text     string        // details
	Cause    *Cause        // why an acquire waited; nil if it didn't
	Holding  wire.Tokens   // of an unusual acquire: the grants that its caller kept meanwhile
	// Behind is the grant that the cause of an unusual acquire names; nil if there is none.
	Behind   *Behind
	Cooldown time.Duration // ends: how long the key cools down
	Attempt  uint32        // acquires with a claim
	Tries    uint32        // FailedTries
	Details  *Details      // nil for most events
	Lease    time.Duration // Expired, NotCurrent after an expiry, and Released without a success: as requested last
	Operator *Operator     // Action

	// These accompany Lease.
	Unrenewed time.Duration // since the last renewal, or the grant
	Stopped   bool          // an operator had asked the holder to stop

	// Unusual events are kept in the history longer than ordinary ones.
	Unusual bool
	Standby bool // an acquire waited on purpose

	PlainLease uint32 // Released without a Lease: the lease in ms, which only the journal keeps
}

// Behind describes a grant that another client waited for.
type Behind struct {
	Token   uint64
	Holder  lock.Holder
	Held    time.Duration // until its end, or until now
	Cooling bool          // the grant has ended, and the key cooled down
}

// Form is the JSON form of an event.
type Form struct {
	Seq      string       `json:"seq"`
	Ago      units.Millis `json:"ago_ms"`
	Kind     Kind         `json:"kind"`
	Key      string       `json:"key,omitempty"`
	Token    string       `json:"token,omitempty"`
	Owner    string       `json:"owner,omitempty"`
	Client   string       `json:"client,omitempty"`
	Address  string       `json:"address,omitempty"`
	Waited   units.Millis `json:"waited_ms,omitempty"`
	Held     units.Millis `json:"held_for_ms,omitempty"`
	Renewed  uint64       `json:"renewals,omitempty"`
	Text     string       `json:"text,omitempty"`
	Cooldown units.Millis `json:"cooldown_ms,omitempty"`
	Details
	Cause   *ShownCause  `json:"cause,omitempty"`
	Standby bool         `json:"standby,omitempty"`
	At      units.Millis `json:"at_ms,omitempty"` // Unix time
}

// Form returns the JSON form, with the age of the event at the given time. Its text is the PublicText.
func (e *Event) Form(now time.Time) Form {
	f := Form{
		Seq: strconv.FormatUint(e.Seq, 10), Ago: max(0, units.MillisOf(now.Sub(e.At))), Kind: e.Kind, Key: e.Key,
		Waited: units.MillisOf(e.Waited), Held: units.MillisOf(e.Held), Renewed: e.Renewals, Cooldown: units.MillisOf(e.Cooldown),
		Text: PublicText(e.Kind, e.Text), Details: e.Details.For(e.Kind), Cause: e.Cause.Shown(), Standby: e.Standby,
	}
	f.At = units.UnixMillis(now) - f.Ago
	if e.Token != 0 {
		f.Token = strconv.FormatUint(e.Token, 10)
	}
	if e.Holder != (lock.Holder{}) {
		f.Client, f.Address = e.Holder.Name, e.Holder.Addr
		hasKnownGrant := e.Kind != NotCurrent && e.Kind != Watched && !e.Kind.OfNode() && !e.Kind.OfDeadlock()
		if hasKnownGrant {
			f.Owner = strconv.FormatUint(e.Owner, 10)
		}
	}
	return f
}

// FormFor is Form for a user who may have the role operator, and then gets the whole text.
func (e *Event) FormFor(isOperator bool, now time.Time) Form {
	f := e.Form(now)
	if isOperator {
		f.Text = e.Text
	}
	return f
}
