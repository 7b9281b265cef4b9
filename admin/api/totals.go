package api

import "time"

// Totals are the counts of a key, a program or the server, from Since until now.
type Totals struct {
	Since      int64  `json:"since_ms"`    // before now
	WholeRange bool   `json:"whole_range"` // Since is not later than the start of the requested range
	Program    string `json:"program,omitempty"`
	Grants     uint64 `json:"grants"` // that have ended
	Succeeded  uint64 `json:"succeeded"`
	Failed     uint64 `json:"failed"`
	Expired    uint64 `json:"expired"`
	Timeout    uint64 `json:"timeout"`
	Rejected   uint64 `json:"rejected"`
	MaxWait    uint32 `json:"max_wait_ms"`

	FailedTries uint64 `json:"failed_tries,omitempty"` // acquires that didn't want to wait; they aren't in Timeout

	// The results of watched runs, which have no grant.
	WatchedSucceeded uint64 `json:"watched_succeeded,omitempty"`
	WatchedFailed    uint64 `json:"watched_failed,omitempty"`
}

// TotalsOf adds up the minutes of the last span ms. Only the last counted ms are known completely. A minute can't be
// divided, so the totals begin up to a minute before the range.
func TotalsOf(list []Minute, span, counted int64) *Totals {
	t := &Totals{Since: min(span, counted), WholeRange: counted >= span}
	limit := t.Since
	for _, m := range list {
		endedBefore := m.Ago-time.Minute.Milliseconds() >= limit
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
