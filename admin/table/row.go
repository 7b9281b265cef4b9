package table

import (
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Row is the state of a key. Rows are immutable: a change creates a new one. All times are
// milliseconds of the table's clock, so the row of an unchanged key stays equal.
type Row struct {
	Key        string
	Held       bool
	InProgress bool
	Token      uint64
	Owner      uint64
	Holder     lock.Holder
	Granted    int64 // time of the grant
	Deadline   int64 // when the lease expires
	Lease      int64 // duration as last requested
	Renewals   uint64
	Waiters    int
	Waiting    int64 // since when the first waiter waits
	Cooling    bool  // the key cools down until Deadline, and Token is its last one
	Holders    int   // as in service.Key
	lock.Share
	Reserved  bool // it needs no renewals, and ends at Deadline
	Stoppable bool
	Stop      *lock.Stop // nil unless the holder was asked to stop
	Paused    bool       // the key's job is paused
	Source    string     // as in service.Key
}

func rowOf(k *service.Key, now int64) *Row {
	r := &Row{
		Key: k.Key, Held: k.Held, InProgress: k.InProgress, Token: k.Token, Owner: k.Owner, Holder: k.Holder,
		Lease: ms(k.Lease), Renewals: k.Renewals, Waiters: k.Waiters, Holders: k.Holders, Share: k.Share,
		Stoppable: k.Stoppable, Stop: k.Stop, Paused: k.Pause != nil, Source: k.Source, Reserved: k.Reserved,
	}
	if k.Held {
		r.Granted, r.Deadline = now-ms(k.HeldFor), now+ms(k.Left)
	}
	if k.Cooldown > 0 {
		r.Cooling, r.Deadline = true, now+ms(k.Cooldown)
	}
	if k.Waiters > 0 {
		r.Waiting = now - ms(k.Oldest)
	}
	return r
}

func ms(d time.Duration) int64 { return d.Milliseconds() }

// Form is the JSON form of a row at a given time.
type Form struct {
	Key        string `json:"key"`
	Held       bool   `json:"held"`
	Token      string `json:"token"`
	Owner      string `json:"owner"`
	Client     string `json:"client"`
	Address    string `json:"address"`
	HeldFor    int64  `json:"held_for_ms"`
	Lease      int64  `json:"lease_ms"`
	Expires    int64  `json:"expires_in_ms"`
	Renewals   uint64 `json:"renewals"`
	Waiters    int    `json:"waiters"`
	Oldest     int64  `json:"oldest_wait_ms"`
	InProgress bool   `json:"in_progress"`

	// Only while the key cools down: the time left, and the token of the grant that has ended.
	Cooldown      int64  `json:"cooldown_ms,omitempty"`
	CooldownToken string `json:"cooldown_token,omitempty"`

	// Only if the grant is not exclusive: how many hold the key, and how many this grant allows.
	Holders int    `json:"holders,omitempty"`
	Slots   uint32 `json:"slots,omitempty"`

	Note   string `json:"note,omitempty"`
	Source string `json:"source,omitempty"`
	// Reserved means that the grant is a reservation, which needs no renewals, and ends after Expires.
	Reserved bool `json:"reserved,omitempty"`

	Stoppable bool       `json:"stoppable,omitempty"`
	Stop      *jobs.Stop `json:"stop,omitempty"`
	Paused    bool       `json:"paused,omitempty"`

	// Only in a key's details: a forced release waits for the holder, or did so until a Unix time.
	Releasing        bool  `json:"releasing,omitempty"`
	ReleaseAbandoned int64 `json:"release_abandoned_ms,omitempty"`
}

// Form returns the row at a time of the table's clock. The browser can compute the original times
// exactly from the result and that time.
func (r *Row) Form(now int64) Form {
	f := Form{Key: r.Key, Held: r.Held, InProgress: r.InProgress, Waiters: r.Waiters, Paused: r.Paused}
	if r.Held {
		f.Token, f.Owner = strconv.FormatUint(r.Token, 10), strconv.FormatUint(r.Owner, 10)
		f.Client, f.Address = r.Holder.Name, r.Holder.Addr
		f.Holders, f.Slots, f.Note, f.Source = r.Holders, r.Slots, r.Note, r.Source
		f.Stoppable, f.Stop, f.Reserved = r.Stoppable, jobs.StopOf(r.Stop), r.Reserved
		f.HeldFor, f.Lease, f.Expires, f.Renewals = now-r.Granted, r.Lease, r.Deadline-now, r.Renewals
	}
	if r.Cooling {
		f.Cooldown, f.CooldownToken = max(1, r.Deadline-now), strconv.FormatUint(r.Token, 10)
	}
	if r.Waiters > 0 {
		f.Oldest = now - r.Waiting
	}
	return f
}

// FormOf returns the current state of a key without a table.
func FormOf(k *service.Key) Form {
	if !k.Active() {
		return Form{Key: k.Key, Paused: k.Pause != nil}
	}
	return rowOf(k, 0).Form(0)
}
