package apitypes

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Timeline is the answer to GET /timeline.
type Timeline struct {
	From          units.Millis `json:"from_ms"`
	CompleteSince units.Millis `json:"complete_since_ms"`
	// NothingLost means that CompleteSince is when recording began, and that the range has no gap.
	NothingLost bool            `json:"nothing_lost,omitempty"`
	Events      []TimelineEvent `json:"events"`
	Minutes     []Minute        `json:"minutes"`
	Next        string          `json:"next"`
	Sampled     bool            `json:"sampled,omitempty"` // sample=1 has left events out
	Totals      *Totals         `json:"totals,omitempty"`
	Outages     []Outage        `json:"outages,omitempty"`

	Now                   units.Millis `json:"now_ms"`          // the Unix time that the other times count back from
	To                    units.Millis `json:"to_ms,omitempty"` // before now
	FailuresCompleteSince units.Millis `json:"failures_complete_since_ms"`
	Omitted               int          `json:"omitted"`
	OmittedFailures       int          `json:"omitted_failures,omitempty"`

	Journal           bool         `json:"journal,omitempty"`
	Gaps              []Span       `json:"gaps,omitempty"`
	TriesMissingUntil units.Millis `json:"tries_missing_until_ms,omitempty"` // Unix time

	Runs []JobStart `json:"runs,omitempty"` // with runs=1, instead of Events; the oldest first
}

// JobStart is a run of a job, or a start that didn't lead to one.
type JobStart struct {
	jobs.Run
	Clients []string `json:"clients,omitempty"`  // all that were skipped together, or the one that ran
	Unusual string   `json:"unusual,omitempty"`  // why it needs a look; equal cases have the same text
	HasPage bool     `json:"has_page,omitempty"` // GET /run knows it
}

// Words tell people what an event was. The texts are not escaped, and have no clock times.
type Words struct {
	Title string       `json:"title"`              // a word or two, in lower case
	Tone  string       `json:"tone,omitempty"`     // ok, accent, warn or bad; empty for an ordinary event
	Text  string       `json:"text"`               // one sentence, without its period
	Notes []string     `json:"notes,omitempty"`    // what else a reader should know
	Wait  string       `json:"wait,omitempty"`     // the part of an acquire that can follow its client's name
	Until units.Millis `json:"until_ms,omitempty"` // Unix time at which the pause that an action asked for was to end
}

// TimelineEvent is a past event. It has the same kinds as live events.
type TimelineEvent struct {
	ID       string       `json:"id"`
	Ago      units.Millis `json:"ago_ms"`
	Kind     string       `json:"kind"`
	Key      string       `json:"key"`
	Client   string       `json:"client"`
	Address  string       `json:"address"`
	Token    string       `json:"token"`
	Waited   units.Millis `json:"waited_ms"`
	HeldFor  units.Millis `json:"held_for_ms"`
	Renewals uint64       `json:"renewals"`
	Holder   *Holder      `json:"holder"` // the holder that Cause names, or without a Cause, one at that time; may be nil
	Text     string       `json:"text"`
	Cooldown units.Millis `json:"cooldown_ms,omitempty"`
	// CooldownAfter replaces Holder if the client waited for the cooldown after that grant.
	CooldownAfter *Holder `json:"cooldown_after,omitempty"`
	Outage        *Outage `json:"outage,omitempty"` // the outage itself, or the one that made a holder lose its lock
	// Operator is set for an action in GET /timeline, and only for the role operator, like the audit log.
	Operator *events.Operator `json:"operator,omitempty"`
	events.Details

	At       units.Millis       `json:"at_ms"` // Unix time
	Cause    *events.ShownCause `json:"cause,omitempty"`
	Standby  bool               `json:"standby,omitempty"`
	PileUp   *PileUp            `json:"pile_up,omitempty"`
	PileUpID string             `json:"pile_up_id,omitempty"` // of a wait, or of the end of its grant
	Ongoing  bool               `json:"ongoing,omitempty"`
	Late     *history.Late      `json:"late,omitempty"`
	Tries    *history.Tries     `json:"tries,omitempty"`

	Lease      units.Millis `json:"lease_ms,omitempty"`        // of an expired grant
	PileUpWait units.Millis `json:"pile_up_wait_ms,omitempty"` // of the end of a grant whose wait a pile-up replaces

	Silence   units.Millis `json:"silence_ms,omitempty"` // of an expired grant: since its holder was last heard from
	LastHeard string       `json:"last_heard,omitempty"` // the same as a sentence
	WhyLost   string       `json:"why_lost,omitempty"`   // the reason that the holder gave for losing its lock, as a sentence

	Words Words `json:"words,omitzero"`
}

// Span is a units.Span in the answers that name the unit in each field.
type Span struct {
	From units.Millis `json:"from_ms"`
	To   units.Millis `json:"to_ms"`
}

// Length returns the span's duration.
func (s Span) Length() units.Millis { return units.Span(s).Length() }

// PileUp counts the waits for one key that had one cause.
type PileUp struct {
	Waiters  int          `json:"waiters"`
	Timeouts int          `json:"timeouts"`
	Longest  units.Millis `json:"longest_wait_ms"`
	Listed   int          `json:"listed"`  // the waiters that are known one by one
	From     units.Millis `json:"from_ms"` // Unix time at which the first wait began
}

// Holder is a client that held a key.
type Holder struct {
	Client  string `json:"client"`
	Address string `json:"address"`
	Token   string `json:"token"`
}

// Minute counts the events of one minute.
type Minute struct {
	Ago       units.Millis `json:"ago_ms"` // since the start of the minute
	Granted   uint32       `json:"granted"`
	Released  uint32       `json:"released"`
	Expired   uint32       `json:"expired"`
	Timeout   uint32       `json:"timeout"`
	Busy      uint32       `json:"busy"`
	MaxWait   uint32       `json:"max_wait_ms"`
	Rejected  uint32       `json:"rejected,omitempty"`
	Succeeded uint32       `json:"succeeded,omitempty"`
	Failed    uint32       `json:"failed,omitempty"`

	WatchedSucceeded uint32 `json:"watched_succeeded,omitempty"`
	WatchedFailed    uint32 `json:"watched_failed,omitempty"`
	FailedTries      uint64 `json:"failed_tries,omitempty"`
}

// Totals are the counts of a key, a program or the server, from Since until now.
type Totals struct {
	Since      units.Millis `json:"since_ms"`    // before now
	WholeRange bool         `json:"whole_range"` // Since is not later than the start of the requested range
	Program    string       `json:"program,omitempty"`
	Grants     uint64       `json:"grants"` // that have ended
	Succeeded  uint64       `json:"succeeded"`
	Failed     uint64       `json:"failed"`
	Expired    uint64       `json:"expired"`
	Timeout    uint64       `json:"timeout"`
	Rejected   uint64       `json:"rejected"`
	MaxWait    uint32       `json:"max_wait_ms"`

	FailedTries uint64 `json:"failed_tries,omitempty"` // acquires that didn't want to wait; they aren't in Timeout

	// The results of watched runs, which have no grant.
	WatchedSucceeded uint64 `json:"watched_succeeded,omitempty"`
	WatchedFailed    uint64 `json:"watched_failed,omitempty"`
}

// TotalsOf adds up the minutes of the last span ms. Only the last counted ms are known completely. A minute can't be
// divided, so the totals begin up to a minute before the range.
func TotalsOf(list []Minute, span, counted units.Millis) *Totals {
	t := &Totals{Since: min(span, counted), WholeRange: counted >= span}
	limit := t.Since
	for _, m := range list {
		endedBefore := m.Ago-units.MinuteMillis >= limit
		if endedBefore {
			continue
		}
		t.Since = max(t.Since, min(m.Ago, counted))
		t.Grants += uint64(m.Released) + uint64(m.Expired)
		t.Succeeded += uint64(m.Succeeded)
		t.Failed += uint64(m.Failed)
		t.WatchedSucceeded += uint64(m.WatchedSucceeded)
		t.WatchedFailed += uint64(m.WatchedFailed)
		t.Expired += uint64(m.Expired)
		t.Timeout += uint64(m.Timeout)
		t.FailedTries += m.FailedTries
		t.Rejected += uint64(m.Busy) + uint64(m.Rejected)
		t.MaxWait = max(t.MaxWait, m.MaxWait)
	}
	return t
}
