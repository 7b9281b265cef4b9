package stuck

import (
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// regularHolds is how often a client must have got and released a key to count as its regular user.
	regularHolds = 3
	// leaderHold is the length from which a hold may have been the term of an elected leader.
	leaderHold = 5 * time.Minute
	// pastTime and pastHolds limit how far back a key's holds are examined.
	pastTime  = 24 * time.Hour
	pastHolds = 1000
)

// isRegular reports whether a client used to get a key when it asked. past has the key's holds before the current one,
// the latest first.
//
// Candidates in an election also get the key now and then, for example in each rollout. But their key is nearly always
// taken by a long hold that outlasts their wait, so their requests were timing out all along.
func (v *victim) isRegular(past []*history.Hold, heldSince time.Time) bool {
	var own int
	var blocked time.Duration
	for _, h := range past {
		length := h.Length().Duration()
		if length > max(v.waited, minHold) {
			blocked += length
		}
		isOwn := grouping.Client(lock.Holder{Name: h.Client}) == v.client
		if !isOwn || h.Errored || length >= leaderHold || h.WasCutOff {
			continue
		}
		own++
		examined := heldSince.Sub(h.From.Time())
		if own >= regularHolds && 2*blocked <= examined {
			return true
		}
	}
	return false
}
