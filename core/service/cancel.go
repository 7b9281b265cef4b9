package service

// cancelID identifies acquires as a cancel does. It is not unique.
type cancelID struct {
	session *Session
	queue   *queue
	owner   uint64
}

// cancelGroup has the first and last of the acquires with the same cancelID. These are adjacent in
// the list of their session, in the order of arrival.
type cancelGroup struct{ oldest, newest *waiter }

// Cancel cancels the oldest undecided acquire of session c with this key and owner. The acquire is
// answered with TimedOut at once. If its grant is in progress, the outcome decides between Granted
// and TimedOut. If there is no such acquire, Cancel does nothing. It never blocks and never ends a
// session.
func (s *Service) Cancel(c *Session, key string, owner uint64) {
	s.lock(c)
	defer s.unlock()
	if c.closed || c.ended {
		return
	}
	same, ok := s.cancelable[cancelID{c, s.queues[key], owner}]
	if !ok {
		return
	}
	s.cancel(same.oldest)
}

func (s *Service) cancel(w *waiter) {
	s.removeCancelable(w)
	w.cancelled = true
	if w.state != proposed {
		s.refuse(w, TimedOut, 0)
		return
	}
	// It stays in the session's list, but must not separate the others of its group.
	w.session.waiters.remove(&w.inSession)
	w.session.waiters.insert(&w.inSession, w, nil)
}

// addToSession adds an undecided acquire to its session, where Cancel and Leave find it.
func (s *Service) addToSession(w *waiter) {
	id := cancelID{w.session, w.queue, w.owner}
	same, more := s.cancelable[id]
	var place *link[waiter]
	if more {
		place = &same.newest.inSession
	} else {
		same.oldest = w
	}
	w.session.waiters.insert(&w.inSession, w, place)
	same.newest = w
	s.cancelable[id] = same
	if w.claimed() {
		s.claims[w.claim] = w
	}
}

// removeFromSession removes an acquire from its session, if it was added.
func (s *Service) removeFromSession(w *waiter) {
	if !w.inSession.listed() {
		return
	}
	if !w.cancelled {
		s.removeCancelable(w)
	}
	w.session.waiters.remove(&w.inSession)
	if w.claimed() && s.claims[w.claim] == w {
		delete(s.claims, w.claim)
	}
}

// removeCancelable hides an acquire from later cancels.
func (s *Service) removeCancelable(w *waiter) {
	id := cancelID{w.session, w.queue, w.owner}
	same := s.cancelable[id]
	switch {
	case same.oldest == same.newest:
		delete(s.cancelable, id)
		return
	case same.oldest == w:
		same.oldest = w.inSession.next()
	case same.newest == w:
		same.newest = w.inSession.prev()
	default:
		return
	}
	s.cancelable[id] = same
}
