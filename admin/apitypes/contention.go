package apitypes

import "github.com/ticketing-io/ticketing/internal/base/units"

// Contention is the answer to GET /contention. Its times of day are Unix milliseconds.
type Contention struct {
	From       units.Millis    `json:"from"`
	To         units.Millis    `json:"to"`
	KnownSince units.Millis    `json:"known_since"`
	Waiting    Waiting         `json:"waiting"` // without standbys
	Standbys   Waiting         `json:"standbys"`
	Top        *TopCause       `json:"top,omitempty"`
	Causes     []ProgramCause  `json:"causes"`
	Programs   []ProgramCause  `json:"programs"`        // like Causes, but over all patterns
	Wider      []string        `json:"wider,omitempty"` // patterns that may match keys beyond those included
	Rows       []ContentionRow `json:"rows"`
	Step       int64           `json:"step_ms"`
	Series     []float64       `json:"series_ms"`
	KeysFrom   int64           `json:"keys_from"`
	Keys       []KeyUse        `json:"keys"`
}

// Waiting is a sum of waits.
type Waiting struct {
	Wait     float64 `json:"wait_ms"`
	Waits    int64   `json:"waits"`
	Timeouts int64   `json:"timeouts"`
}

// Blame names a cause of waiting. An empty Pattern or Holder means "other".
type Blame struct {
	Namespace string `json:"namespace"`
	Pattern   string `json:"pattern"`
	Cause     string `json:"cause"`
	Holder    string `json:"holder"`
}

// ContentionRow is the waiting of one program for one cause. The row without a Waiter has the other programs, and
// the time that the holder held the keys.
type ContentionRow struct {
	Blame
	Waiter  string `json:"waiter"`
	Standby bool   `json:"standby"`
	Waiting
	Hold  float64 `json:"hold_ms"`
	Holds int64   `json:"holds"`
}

// TopCause is the cause of the most waiting.
type TopCause struct {
	Blame
	Share    float64 `json:"share"`
	MeanHold float64 `json:"mean_hold_ms,omitempty"`
}

// ProgramCause is the waiting that the copies of one program have caused on one pattern, or that of another cause.
type ProgramCause struct {
	TopCause          // its Holder is a program if Clients is more than 1
	Clients  int      `json:"clients"`
	Wait     float64  `json:"wait_ms"`
	Waiters  []string `json:"waiters"` // programs, the one that has waited longest first

	WaitByWaiter map[string]float64 `json:"wait_by_waiter_ms"`
}

// KeyUse is the use of a key while it was measured.
type KeyUse struct {
	Key         string      `json:"key"`
	Namespace   string      `json:"namespace"`
	Pattern     string      `json:"pattern"`
	Measured    float64     `json:"measured_ms"`
	Utilization float64     `json:"utilization"`
	MeanHolders float64     `json:"mean_holders"`
	Wait        float64     `json:"wait_ms"`
	Grants      int64       `json:"grants"`
	Timeouts    int64       `json:"timeouts"`
	Waits       Percentiles `json:"waits"`
	Holds       Percentiles `json:"holds"`
}

// Percentiles describe durations.
type Percentiles struct {
	Count int64   `json:"count"`
	P50   float64 `json:"p50_ms"`
	P90   float64 `json:"p90_ms"`
	P99   float64 `json:"p99_ms"`
	Max   float64 `json:"max_ms"`
}
