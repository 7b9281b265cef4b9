package apitypes

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// Activity is the answer to GET /activity. Its times are Unix times in ms.
type Activity struct {
	From          units.Millis            `json:"from_ms"`
	To            units.Millis            `json:"to_ms"`
	CompleteSince units.Millis            `json:"complete_since_ms"`
	Entries       []ActivityEntry         `json:"entries"`
	Next          string                  `json:"next"`
	Counts        map[history.Topic]int   `json:"counts"`
	Cases         map[history.Topic]int   `json:"cases,omitempty"`
	Buckets       []map[history.Topic]int `json:"buckets"`
	Outages       []Outage                `json:"outages"`
	Omitted       int                     `json:"omitted"`

	FailuresCompleteSince units.Millis `json:"failures_complete_since_ms"`
	OmittedFailures       int          `json:"omitted_failures,omitempty"`

	BucketsFrom units.Millis `json:"buckets_from_ms"`
	BucketsTo   units.Millis `json:"buckets_to_ms"`

	Gaps        []Span `json:"gaps,omitempty"`
	FailedTries uint64 `json:"failed_tries,omitempty"`
	OnlyCounted []Span `json:"only_counted,omitempty"` // times in which Buckets lack events
}

// ActivityEntry is one thing that happened.
type ActivityEntry struct {
	Topic   history.Topic `json:"topic"`
	At      units.Millis  `json:"at_ms"`
	Event   TimelineEvent `json:"event"`
	Ongoing bool          `json:"ongoing,omitempty"`
	Run     bool          `json:"run,omitempty"` // GET /run knows its key and token
	Action  *PastAction   `json:"action,omitempty"`
}

// PastAction is what an operator did.
type PastAction struct {
	Name    string       `json:"name"`
	Outcome string       `json:"outcome"`
	Reason  string       `json:"reason"`
	User    string       `json:"user,omitempty"` // only for the role operator, like the audit log
	Target  string       `json:"target,omitempty"`
	Pause   units.Millis `json:"pause_ms,omitempty"`
	Token   string       `json:"token,omitempty"` // with Pause: of the grant that was stopped
}

// Outage is a time in which no node served, in Unix ms.
type Outage struct {
	From    units.Millis `json:"from_ms"`
	To      units.Millis `json:"to_ms"`
	Ongoing bool         `json:"ongoing"`
	Text    string       `json:"text"`
	ID      string       `json:"id,omitempty"`

	*OutageVictims // only in the entry of the outage itself, and nil without victims
}

// OutageVictims are the victims of an outage.
type OutageVictims struct {
	Victims     []Victim `json:"victims"` // the first ones, by their keys
	VictimCount int      `json:"victim_count"`
}

// Victim is a grant that an outage has ended, or a watched run whose result it has lost.
type Victim struct {
	Key    string `json:"key"`
	Token  string `json:"token"`
	Client string `json:"client"`
	Run    bool   `json:"run,omitempty"` // GET /run knows its key and token
}
