package catchup

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/replica"
)

// Disagreement returns the reachable members whose credentials differ from this node's, and for how long any have.
func (u *CatchUp) Disagreement() (members []string, lasted time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.disagreeing) == 0 {
		return nil, 0
	}
	return u.disagreeing, time.Since(u.since)
}

// compare updates the Disagreement. All members do, so that a new leader knows how long it has lasted.
func (u *CatchUp) compare() {
	members := u.node.Members()
	self := slices.IndexFunc(members, func(m replica.MemberState) bool { return m.ID == u.Self && m.Facts != nil })
	var ids []string
	for _, m := range members {
		isKnown := self >= 0 && m.Facts != nil && m.Health != replica.Unreachable
		if isKnown && facts.Disagree(members[self].Facts, m.Facts) {
			ids = append(ids, m.ID)
		}
	}

	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.disagreeing) == 0 {
		u.since = time.Now()
	}
	u.disagreeing = ids
}
