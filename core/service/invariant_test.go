package service

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
)

// check returns an error if the state of the service is inconsistent. Every undecided acquire must
// wait for exactly one event, and every count must be right.
func (s *Service) check() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := census{pending: make(map[*Session]int)}
	for key, q := range s.queues {
		if err := c.countQueue(q); err != nil {
			return fmt.Errorf("queue of %q: %w", key, err)
		}
	}
	for q := s.ready.first(); q != nil; q = q.inReady.next() {
		c.listed++
		if s.queues[q.key] != q {
			return fmt.Errorf("%q is in the ready list with a queue that was removed", q.key)
		}
	}
	for _, r := range s.tokenRequests {
		c.countTokenRequest(r.session, r.renew != 0)
	}
	if s.inFlight {
		for i, p := range s.proposals {
			if p.waiter == nil {
				c.countTokenRequest(p.session, s.entry.Commands[i].Kind == lock.KindRenew)
			}
		}
	}
	if s.inFlight && !s.busy {
		return fmt.Errorf("an entry is in flight, but busy is false")
	}
	if s.servingState != serving && (len(s.queues) > 0 || len(s.tokenRequests) > 0 || len(s.probes) > 0 || len(s.orders) > 0 || s.busy || s.outcomeLost) {
		return fmt.Errorf("the node does not serve, but has %d queues, %d releases, %d probes and %d orders (busy %v, outcome lost %v)",
			len(s.queues), len(s.tokenRequests), len(s.probes), len(s.orders), s.busy, s.outcomeLost)
	}
	for w := s.arrivals.first(); w != nil; w = w.inArrivals.next() {
		c.arrived++
		if next := w.inArrivals.next(); next != nil && next.waitStart < w.waitStart {
			return fmt.Errorf("owner %d is before an older waiter in the arrivals", w.owner)
		}
	}
	if !s.ready.consistent() || !s.arrivals.consistent() || !s.sessions.consistent() {
		return fmt.Errorf("a list has wrong links")
	}
	if len(s.toEnd) > 0 {
		return fmt.Errorf("%d scheduled sessions have not ended", len(s.toEnd))
	}
	if err := s.checkSessionList(); err != nil {
		return err
	}
	for _, n := range []struct {
		what      string
		got, want int
	}{
		{"queues of free keys", s.unheld, c.unheld},
		{"reserved grants", s.reserved, c.reserved},
		{"blocked queues", s.blocked.Len(), c.blocked},
		{"ready queues", s.ready.len, c.ready},
		{"queues in the ready list", c.listed, c.ready},
		{"parked waiters", s.parked, c.parked},
		{"waiters of the longest queue", s.lengths.longest, c.longest},
		{"arrivals", c.arrived, c.wereParked},
		{"running waits", s.waits.Len(), c.waits},
		{"acquires in flight", s.acquiring, c.inFlight},
		{"releases and renewals in flight", s.releasing, c.releases},
		{"renewals in flight", s.renewing, c.renewals},
		{"waiting claims", len(s.claims), c.claims},
		{"cancelable acquires", countCancelable(s.cancelable), c.cancelable},
	} {
		if n.got != n.want {
			return fmt.Errorf("%s: got %d, want %d", n.what, n.got, n.want)
		}
	}
	return c.checkSessions()
}

// checkSessionList checks that each listed session has received the latest leader.
func (s *Service) checkSessionList() error {
	held := make(map[*Session]int)
	for _, p := range s.probes {
		held[p.session]++
	}
	for c := s.sessions.first(); c != nil; c = c.inSessions.next() {
		switch {
		case c.closed:
			return fmt.Errorf("the list contains a session that has left")
		case c.leaderVersion != s.leaderVersion:
			return fmt.Errorf("a session has not received the latest leader")
		case c.HeldProbes() != held[c]:
			return fmt.Errorf("held probes of a session: got %d, want %d", c.HeldProbes(), held[c])
		}
	}
	return nil
}

// census recounts everything that the service counts.
type census struct {
	unheld, blocked, ready, listed, parked, waits, inFlight, releases, renewals int
	longest, arrived, wereParked, cancelable, claims, reserved                  int

	waiters []*waiter
	pending map[*Session]int // proposed grants
}

func (c *census) countQueue(q *queue) error {
	waitsFor := 0
	for _, is := range []bool{q.inReady.listed(), q.Queued(), q.proposed.len > 0} {
		if is {
			waitsFor++
		}
	}
	if waitsFor != 1 {
		return fmt.Errorf("waits for %d events, want 1: ready %v, blocked %v, proposed %v", waitsFor, q.inReady.listed(), q.Queued(), q.proposed.len)
	}
	if q.empty() {
		return fmt.Errorf("is empty")
	}
	c.reserved += min(q.reserved, q.proposed.len)
	c.unheld += count(!q.held)
	c.blocked += count(q.Queued())
	c.ready += count(q.inReady.listed())
	parkedBefore := c.parked
	if !q.waiters.consistent() {
		return fmt.Errorf("has wrong links")
	}
	for w := q.waiters.first(); w != nil; w = w.inQueue.next() {
		if w.state == proposed || w.state == arriving && w.inQueue.prev() != nil && (!q.shared || w.inQueue.prev().state != arriving) || w.queue != q {
			return fmt.Errorf("owner %d has the wrong state %d or queue", w.owner, w.state)
		}
		if waits := w.waitEnd > w.waitStart && (w.state == parked || !w.extended); waits != w.Queued() {
			return fmt.Errorf("owner %d can wait: %v, but has a timeout: %v", w.owner, waits, w.Queued())
		}
		c.parked += count(w.state == parked)
		if w.state == parked && !w.inArrivals.listed() {
			return fmt.Errorf("owner %d is parked, but not in the arrivals", w.owner)
		}
		c.countWaiter(w)
	}
	if q.parked != c.parked-parkedBefore {
		return fmt.Errorf("parked waiters: got %d, want %d", q.parked, c.parked-parkedBefore)
	}
	c.longest = max(c.longest, q.parked)
	for w := range q.proposed.all() {
		if w.state != proposed || w.Queued() {
			return fmt.Errorf("owner %d is proposed, but has state %d and a timeout: %v", w.owner, w.state, w.Queued())
		}
		c.pending[w.session]++
		c.countWaiter(w)
	}
	return nil
}

func (c *census) countWaiter(w *waiter) {
	c.waiters = append(c.waiters, w)
	c.waits += count(w.Queued())
	c.wereParked += count(w.inArrivals.listed())
	c.claims += count(w.inSession.listed() && w.claimed())
	c.inFlight += count(w.inFlight)
	c.cancelable += count(w.inSession.listed() && !w.cancelled)
}

func (c *census) countTokenRequest(session *Session, renewal bool) {
	c.releases += count(session != nil)
	c.renewals += count(renewal)
}

// countCancelable returns the number of acquires that a cancel can find, or -1 if a group is wrong.
func countCancelable(all map[cancelID]cancelGroup) (n int) {
	for id, same := range all {
		n++
		for w := same.oldest; w != same.newest; w = w.inSession.next() {
			if w == nil || (cancelID{w.session, w.queue, w.owner}) != id || w.id > w.inSession.next().id {
				return -1 // not adjacent, or not in order
			}
			n++
		}
	}
	return n
}

// checkSessions checks that each session lists exactly its undecided acquires.
func (c *census) checkSessions() error {
	known := make(map[*waiter]bool)
	for _, w := range c.waiters {
		if !w.session.waiters.consistent() {
			return fmt.Errorf("the session of owner %d has wrong links", w.owner)
		}
		for o := w.session.waiters.first(); o != nil; o = o.inSession.next() {
			known[o] = true
		}
	}
	for _, w := range c.waiters {
		switch {
		case w.session.closed && w.state != proposed:
			return fmt.Errorf("owner %d waits, but its session has left", w.owner)
		case !w.session.closed && !known[w]:
			return fmt.Errorf("the session of owner %d does not list it", w.owner)
		case w.session.pending != c.pending[w.session]:
			return fmt.Errorf("proposed grants of the session of owner %d: got %d, want %d", w.owner, w.session.pending, c.pending[w.session])
		}
		delete(known, w)
	}
	for w := range known {
		return fmt.Errorf("a session still lists owner %d, which is decided", w.owner)
	}
	return nil
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// consistent reports whether the list has the same elements in both directions, and the right
// length.
func (l *list[T]) consistent() bool {
	var last *link[T]
	n := 0
	for k := l.head; k != nil; k = k.after {
		if k.before != last || !k.listed() {
			return false
		}
		last = k
		n++
	}
	return l.tail == last && l.len == n
}
