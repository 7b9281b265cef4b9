package forward

import (
	"net/http"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access"
	consoles "github.com/ticketing-io/ticketing/admin/feed"
	"github.com/ticketing-io/ticketing/core/link"
)

// Open consoles must never use up what operators need.
//
// A node has only link.MaxAdmin admin streams, for operators and for the questions of other nodes. So it sets apart the
// streams of feeds and of forwarded requests. The node that forwards them limits their number.
//
// That node keeps a reserve of requests for actions and commands, because consoles poll. It allows as many feeds as the
// leader does, with the same reserve for admins. Requests about the health may use half of the first reserve, because
// queries keep their slots while they wait for a busy leader.
const (
	// maxRequests limits the requests that a node forwards at a time. Actions and commands have reservedRequests more.
	maxRequests      = link.MaxAdmin / 4
	reservedRequests = 4
	// maxIdle is how many unused streams to one node stay open.
	maxIdle = 2
	// maxDials limits the handshakes for reads and feeds. A stream counts as an admin stream until its request arrives,
	// and all consoles reconnect at once after a change of leader.
	maxDials = 4

	// This fails to compile if the leader has no room for all that one node forwards.
	_ = uint(link.ApartShare - (consoles.MaxConsoles + maxRequests + reservedRequests + maxIdle))
)

// slots counts what is in progress.
type slots struct {
	mu   sync.Mutex
	used int
}

// take takes a slot, unless limit slots are in use.
func (s *slots) take(limit int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used >= limit {
		return false
	}
	s.used++
	return true
}

func (s *slots) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used--
}

// slotsFor returns the slots that a request uses, and its limit there.
func (f *Forwarder) slotsFor(r *http.Request, k kind, who User) (*slots, int) {
	isCommand := r.Context().Value(peerKey{}) != nil
	asksForHealth := r.URL.Path == prefix+"overview" || r.URL.Path == prefix+"admission"
	switch {
	case k == feed:
		role, _ := access.ParseRole(who.Role) // an unknown role gets no reserve
		return &f.feeds, consoles.Limit(role)
	case changes(r) || isCommand:
		return &f.requests, maxRequests + reservedRequests
	case asksForHealth:
		return &f.requests, maxRequests + reservedRequests/2
	}
	return &f.requests, maxRequests
}

// setApart frees the admin stream of a request, if it came on one.
func setApart(r *http.Request) {
	if c, ok := r.Context().Value(peerKey{}).(interface{ SetApart() }); ok {
		c.SetApart()
	}
}
