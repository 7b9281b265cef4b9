package replica

import "time"

// LostGrantsTime is how long LostGrants are reported after the last request.
const LostGrantsTime = 24 * time.Hour

// LostGrants sums up the requests to one node that named a grant which its table has lost.
type LostGrants struct {
	Count  uint64    `json:"count"`
	First  time.Time `json:"first"`
	Last   time.Time `json:"last"`
	Key    string    `json:"key"`    // of the last request
	Client string    `json:"client"` // the same
}

// Recent reports whether the last request is less than LostGrantsTime ago. l may be nil.
func (l *LostGrants) Recent() bool { return l != nil && time.Since(l.Last) < LostGrantsTime }
