package apitypes

import (
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// KeyList is the answer to GET /keys.
type KeyList struct {
	Rows    []table.Form `json:"rows"`
	Total   int          `json:"total"`
	Matched int          `json:"matched"`
	Next    string       `json:"next"`
}

// KeyDetails is the answer to GET /key.
type KeyDetails struct {
	Row    table.Form  `json:"row"`
	Holder KeyHolder   `json:"holder"`
	Queue  []Waiter    `json:"queue"`
	Total  int         `json:"queue_total"`
	Grants []PastGrant `json:"grants"`
	// Holders is a page of the current grants, oldest first. Row and Holder describe the one that sets the limit.
	Holders []table.Form `json:"holders"`
	// NextHolder is the parameter after_holder for the next page of Holders. It is empty on the last page.
	NextHolder string      `json:"next_holder,omitempty"`
	Job        bool        `json:"job,omitempty"`   // the key has a job record
	Pause      *jobs.Pause `json:"pause,omitempty"` // while its job is paused
	// Now is the Unix time that the other times count from.
	Now int64 `json:"now_ms,omitempty"`
}

// Intervened is the answer to a stop, a pause or a resume.
type Intervened struct {
	Done      bool        `json:"done"`
	KeptPause *jobs.Pause `json:"kept_pause,omitempty"` // a longer pause that stays instead of the requested one
}

// Waiter is an acquire in a key's queue.
type Waiter struct {
	ID         string `json:"id"`
	Position   int    `json:"position"`
	Owner      string `json:"owner"`
	Client     string `json:"client"`
	Address    string `json:"address"`
	Waited     int64  `json:"waited_ms"`
	Left       int64  `json:"remaining_ms"`
	Lease      int64  `json:"lease_ms"`
	InProgress bool   `json:"in_progress"`
	Unlimited  bool   `json:"unlimited,omitempty"`
	Slots      uint32 `json:"slots,omitempty"`

	Cause   *events.ShownCause `json:"cause,omitempty"`
	Standby bool               `json:"standby,omitempty"`
}

// KeyHolder is the client that holds a key.
type KeyHolder struct {
	Client     string `json:"client"`
	Address    string `json:"address"`
	Subject    string `json:"subject"`
	Connection string `json:"connection"` // id of its connection, if that is open on this node
}

// PastGrant is a grant that has ended.
type PastGrant struct {
	Token    string       `json:"token"`
	Owner    string       `json:"owner"`
	Client   string       `json:"client"`
	Address  string       `json:"address"`
	End      string       `json:"end"`
	HeldFor  units.Millis `json:"held_for_ms"`
	Renewed  uint64       `json:"renewals"`
	Ago      units.Millis `json:"ago_ms"`
	Waited   units.Millis `json:"waited_ms"`
	Cooldown units.Millis `json:"cooldown_ms,omitempty"`
	Words    Words        `json:"words,omitzero"`
	events.Details
}

// Search is the answer to GET /search.
type Search struct {
	Keys     []PastKey      `json:"keys"`
	Matched  int            `json:"matched"`
	Programs []FoundProgram `json:"programs"`
	Traces   []FoundTrace   `json:"traces,omitempty"`
}

// PastKey is a key that was used earlier.
type PastKey struct {
	Key   string       `json:"key"`
	Ago   units.Millis `json:"ago_ms"`
	Job   bool         `json:"job"`
	Label string       `json:"label,omitempty"` // of its job
	Last  *PastGrant   `json:"last,omitempty"`
}

// FoundProgram is a client whose name matches a search.
type FoundProgram struct {
	Name   string `json:"name"`
	Grants int    `json:"grants"`
}

// FoundTrace is a key that has a part in a trace.
type FoundTrace struct {
	ID       string `json:"id"`
	Key      string `json:"key"`
	Token    string `json:"token,omitempty"`
	Run      bool   `json:"run"`       // GET /run knows the token
	InMemory bool   `json:"in_memory"` // GET /traces/{id} has the spans
}
