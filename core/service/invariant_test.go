package service

import "fmt"

// check returns an error if the state of the service is inconsistent. Every undecided acquire must
// wait for exactly one event, and every count must be right.
func (s *Service) check() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := census{pending: make(map[*Session]int)}
	for key, q := range s.queues.byKey {
		if err := c.countQueue(q); err != nil {
			return fmt.Errorf("queue of %q: %w", key, err)
		}
	}
	for q := s.queues.ready.first(); q != nil; q = q.inReady.next() {
		c.listed++
		if s.queues.byKey[q.key] != q {
			return fmt.Errorf("%q is in the ready list with a queue that was removed", q.key)
		}
	}
	for _, r := range s.backlog.tokenRequests {
		c.countTokenRequest(&r)
	}
	for _, p := range s.flight.unsettled() {
		c.countTokenRequest(&p.request)
	}
	for _, check := range []func() error{s.checkFlight, s.checkSpaces, s.checkWatches, s.checkClaims, s.checkRecords} {
		if err := check(); err != nil {
			return err
		}
	}
	if err := s.checkProfile(); err != nil {
		return err
	}
	left := len(s.queues.byKey) + len(s.watches.byKey) + len(s.flight.probes)
	if !s.role.serves() && (left > 0 || !s.backlog.empty() || !s.flight.idle() || s.flight.lost) {
		return fmt.Errorf("the node does not serve, but has %d queues, watches and probes (empty backlog %v, phase %d, lost %v)",
			left, s.backlog.empty(), s.flight.phase, s.flight.lost)
	}
	if due := s.nextDue(); max(due, s.clock.now) < s.timer.wakeAt && s.immediate {
		return fmt.Errorf("something is due at %v, but the timer runs at %v", due, s.timer.wakeAt)
	}
	if len(s.out.dirty) > 0 || len(s.out.callbacks) > 0 {
		return fmt.Errorf("a call has left something in the outbox")
	}
	for w := s.usage.arrivals.first(); w != nil; w = w.inArrivals.next() {
		c.arrived++
		if next := w.inArrivals.next(); next != nil && next.waitStart < w.waitStart {
			return fmt.Errorf("owner %d is before an older waiter in the arrivals", w.owner)
		}
	}
	if !s.queues.ready.consistent() || !s.usage.arrivals.consistent() || !s.sessions.open.consistent() {
		return fmt.Errorf("a list has wrong links")
	}
	if len(s.sessions.toEnd) > 0 {
		return fmt.Errorf("%d scheduled sessions have not ended", len(s.sessions.toEnd))
	}
	if err := s.checkSessionList(); err != nil {
		return err
	}
	for _, n := range []struct {
		what      string
		got, want int
	}{
		{"queues of free keys", s.usage.unheld, c.unheld},
		{"reserved grants", s.usage.reserved, c.reserved},
		{"blocked queues", s.queues.blocked.Len(), c.blocked},
		{"ready queues", s.queues.ready.len, c.ready},
		{"queues in the ready list", c.listed, c.ready},
		{"parked waiters", s.usage.parked, c.parked},
		{"waiters of the longest queue", s.usage.lengths.longest, c.longest},
		{"arrivals", c.arrived, c.wereParked},
		{"running waits", s.queues.timeouts.Len(), c.waits},
		{"acquires in flight", s.usage.acquiring, c.inFlight},
		{"releases in flight", s.usage.releasing, c.releases},
		{"renewals in flight", s.usage.renewing, c.renewals},
		{"forced releases", s.usage.forced, c.forced},
		{"observers", s.usage.observers, s.watches.ends.Len()},
		{"waiting claims", len(s.claims.waiting), c.claims},
		{"cancelable acquires", countCancelable(s.cancels), c.cancelable},
	} {
		if n.got != n.want {
			return fmt.Errorf("%s: got %d, want %d", n.what, n.got, n.want)
		}
	}
	return c.checkSessions()
}

// checkFlight checks that the entry in flight has a grant for each proposed acquire, and for no other.
func (s *Service) checkFlight() error {
	waiting := 0
	for _, q := range s.queues.byKey {
		waiting += q.proposed.len
	}
	if s.flight.inFlight() && len(s.flight.proposals) != len(s.flight.entry.Commands) {
		return fmt.Errorf("%d proposals for %d commands", len(s.flight.proposals), len(s.flight.entry.Commands))
	}
	for i, p := range s.flight.unsettled() {
		w, cmd := p.waiter, &s.flight.entry.Commands[i]
		if w == nil {
			continue
		}
		if w.state != proposed || w.key != cmd.Key || w.owner != cmd.Owner {
			return fmt.Errorf("command %d is for owner %d of %q, but its record is %+v", i, cmd.Owner, cmd.Key, w)
		}
		waiting--
	}
	if waiting != 0 {
		return fmt.Errorf("%d proposed acquires are not in the entry in flight", waiting)
	}
	return nil
}

// checkSpaces recounts the use of each namespace. Tests of quotas check the locks, which depend on the table.
func (s *Service) checkSpaces() error {
	all := &s.usage.spaces
	want := map[*space]*spaceUse{all.rest: {locks: all.rest.locks}}
	for _, p := range all.list {
		want[p] = &spaceUse{locks: p.locks}
	}
	for key, q := range s.queues.byKey {
		if q.space != all.of(key) {
			return fmt.Errorf("the queue of %q has the wrong namespace", key)
		}
		for w := range q.all() {
			want[q.space].acquiring += count(w.inFlight)
			want[q.space].waiters += count(w.inArrivals.listed())
		}
	}
	for w := range s.watches.ends.All() {
		want[all.of(w.key)].observers++
	}
	for p, use := range want {
		if p.spaceUse != *use {
			return fmt.Errorf("use of namespace %+v: got %+v, want %+v", p.rules, p.spaceUse, *use)
		}
	}
	return nil
}

// checkWatches checks that each watch is in all its lists.
func (s *Service) checkWatches() error {
	n := 0
	for key, same := range s.watches.byKey {
		if same.len == 0 {
			return fmt.Errorf("%q has an empty list of watches", key)
		}
		for w := range same.all() {
			if w.key != key || !w.Queued() || !w.inSession.listed() || w.session.closed {
				return fmt.Errorf("watch %d of %q is missing from a list, or its session has left", w.id, key)
			}
			n++
		}
	}
	if n != s.watches.ends.Len() {
		return fmt.Errorf("watches with an end: got %d, want %d", s.watches.ends.Len(), n)
	}
	return nil
}

// checkClaims checks that each claim leads to its own undecided acquire.
func (s *Service) checkClaims() error {
	for claim, w := range s.claims.waiting {
		if w.claim != claim || !w.inQueue.listed() {
			return fmt.Errorf("a claim leads to owner %d, which has another one or is decided", w.owner)
		}
	}
	return nil
}

// checkRecords checks that nothing has written to a record after its end.
func (s *Service) checkRecords() error {
	for _, q := range s.queues.spares.list {
		if *q != (queue{}) {
			return fmt.Errorf("a spare queue is in use: %+v", q)
		}
	}
	for _, w := range s.records.list {
		if *w != (waiter{}) {
			return fmt.Errorf("a spare record is in use: %+v", w)
		}
	}
	return nil
}

// checkSessionList checks that each listed session has received the latest leader.
func (s *Service) checkSessionList() error {
	held := make(map[*Session]int)
	for _, p := range s.flight.probes {
		held[p.session]++
	}
	for c := s.sessions.open.first(); c != nil; c = c.inSessions.next() {
		switch {
		case c.closed:
			return fmt.Errorf("the list contains a session that has left")
		case c.leaderVersion != s.sessions.leaderVersion:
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
	longest, arrived, wereParked, cancelable, claims, reserved, forced          int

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

func (c *census) countTokenRequest(r *tokenRequest) {
	c.releases += count(r.session != nil && !r.renews())
	c.renewals += count(r.renew != 0)
	c.forced += count(r.forced != nil)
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
