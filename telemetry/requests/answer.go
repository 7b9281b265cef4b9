package requests

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

// Report is the answer to GET /contention/requests. admin/api/openapi.yaml describes its fields.
type Report struct {
	Period
	KnownSince units.Millis       `json:"known_since"`
	Merged     []units.Span       `json:"merged"` // in which some requests have lost their pattern, program or client
	Previous   Period             `json:"previous"`
	Total      Figures            `json:"total"`
	Programs   []ProgramRow       `json:"programs"`
	Rows       []Row              `json:"rows"`
	Changes    []Change           `json:"changes"` // the API sets them
	Rollouts   []rollouts.Rollout `json:"rollouts"`
	Step       units.Millis       `json:"step_ms"`
	Series     []Point            `json:"series"`

	// Only for a selected pattern or program.
	Pattern  string    `json:"pattern,omitempty"`
	Wider    []string  `json:"wider"` // patterns that may have further matching keys, which aren't included
	Clients  []Row     `json:"clients"`
	Keys     []Key     `json:"keys"`
	Blockers []Blocker `json:"blockers"`
}

// Period is a range of time, with the parts whose requests are unknown.
type Period struct {
	units.Span
	Counted units.Millis `json:"counted_ms"`
	Gaps    []units.Span `json:"gaps"`
}

// Row has the requests of one program or client for one pattern. An empty name means "other".
type Row struct {
	Namespace string  `json:"namespace"`
	Pattern   string  `json:"pattern"`
	Program   string  `json:"program"`
	Client    string  `json:"client,omitempty"` // if there is only one
	Clients   int     `json:"clients"`
	Current   Figures `json:"current"`
	Previous  Figures `json:"previous"`
	Selected  bool    `json:"selected,omitempty"`
}

// ProgramRow has the selected requests of one program. An empty name means "other".
type ProgramRow struct {
	Program  string      `json:"program"`
	Client   string      `json:"client,omitempty"` // if there is only one
	Clients  int         `json:"clients"`
	Patterns PatternList `json:"patterns"`       // the busiest first
	Jobs     PatternList `json:"jobs,omitempty"` // the patterns that are job keys; the API sets it
	Current  Figures     `json:"current"`
	Previous Figures     `json:"previous"`
}

// Figures describe some requests.
type Figures struct {
	Outcomes
	Wait   Times `json:"wait"`
	Hold   Times `json:"hold"`
	Commit Times `json:"commit"`
}

// Times describe durations.
type Times struct {
	Count int64   `json:"count"`
	P50   float64 `json:"p50_ms"`
	P99   float64 `json:"p99_ms"`
	Max   float64 `json:"max_ms"`
	Key   string  `json:"key,omitempty"` // of Max
}

// Point is one step of a series. Wait, Hold and Commit are means.
type Point struct {
	Counted  units.Millis `json:"counted_ms"`
	Requests int64        `json:"requests"`
	Failed   int64        `json:"failed"`
	Expired  int64        `json:"expired"`
	Wait     float64      `json:"wait_ms"`
	Hold     float64      `json:"hold_ms"`
	Commit   float64      `json:"commit_ms"`
	WaitP99  float64      `json:"wait_p99_ms"`

	// These are parts of Failed.
	FailedTries int64 `json:"failed_tries"`
	Timeouts    int64 `json:"timeouts"`
}

// Key has lower bounds for the requests of all programs for one key.
type Key struct {
	Key      string  `json:"key"`
	Requests int64   `json:"requests"`
	Failed   int64   `json:"failed"`
	Expired  int64   `json:"expired"`
	Wait     float64 `json:"wait_ms"`

	FailedTries int64 `json:"failed_tries"` // a part of Failed
}

// Blocker is what has made requests fail.
type Blocker struct {
	Cause       string `json:"cause"`
	Holder      string `json:"holder"`
	Key         string `json:"key,omitempty"` // if it has more than half of the failures
	FailedTries int64  `json:"failed_tries"`
	Timeouts    int64  `json:"timeouts"`
}

// Change is an episode of package problems, as far as the request counts show it. The kind "commit" is about the whole server.
type Change struct {
	units.Span
	Selected  bool   `json:"selected,omitempty"`
	Ongoing   bool   `json:"ongoing"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Pattern   string `json:"pattern"`
	Program   string `json:"program"`
	Text      string `json:"text"`  // has no names, because support archives must be able to hide those
	Count     int64  `json:"count"` // of the failures, holds, etc.

	Harmful   bool         `json:"harmful"`
	Fell      bool         `json:"fell,omitempty"`
	Sustained bool         `json:"sustained,omitempty"` // timeouts that aren't compared with an earlier time
	Rollout   units.Millis `json:"rollout,omitempty"`   // the time of the program's rollout with which it began

	// Each is set only if it explains most of the change. Holder is a client, or else a program.
	Key    string `json:"key,omitempty"`
	Client string `json:"client,omitempty"`
	Holder string `json:"holder,omitempty"`
}

// figuresOf accepts nil.
func figuresOf(s *sums) Figures {
	if s == nil || s.times == nil {
		return Figures{}
	}
	return Figures{s.Outcomes, timesOf(&s.times.wait), timesOf(&s.times.hold), timesOf(&s.times.commit)}
}

func timesOf(h *histogram) Times {
	if h.max == 0 {
		return Times{Count: h.count}
	}
	return Times{h.count, millis(h.quantile(0.5)), millis(h.quantile(0.99)), millis(h.max), h.maxKey}
}

func millis(micros int64) float64 { return float64(micros) / 1000 }
