package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// minSilence protects healthy clients with very short leases. The libraries send a probe each second while they wait.
const minSilence = 2 * time.Second

// LastingSink is a Sink with a connection on which a client renews its locks.
type LastingSink interface {
	// SilentFor returns the time since the client last sent anything. It is called like Deliver.
	SilentFor() time.Duration
}

// endSilentHolder ends the session of a grant that has expired, if its client was silent for that whole lease and still
// has waiters. The process is probably frozen, and each of those waiters would block its key for another lease.
//
// A client that is alive after all resends its claims, and keeps its places. One without claims couldn't do that.
func (s *Service) endSilentHolder(g *lock.Grant) {
	c := s.sessions.byAddr[g.Holder.Addr]
	if c == nil || c.waiters.len == 0 || g.Claim == (lock.Claim{}) || g.Reserved {
		return
	}
	connection, lasts := c.sink.(LastingSink)
	if !lasts || connection.SilentFor() < max(g.Lease, minSilence) {
		return
	}
	s.end(c, EndSilent, "")
	// The entry with the expiry may have granted the key to its next waiter. That grant must not be delivered.
	s.closeSession(c)
}
