package service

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
	same, ok := s.cancels[cancelID{c, s.queues.find(key), owner}]
	if ok {
		s.cancel(same.oldest)
	}
}

// cancel ends an acquire for its client. A proposed one is only marked, because the table may grant it.
func (s *Service) cancel(w *waiter) {
	if w.state == proposed {
		s.cancels.markCancelled(w)
	} else {
		s.finish(w, cancelled)
	}
}

// cancelID identifies acquires as a cancel does. It is not unique.
type cancelID struct {
	session *Session
	queue   *queue
	owner   uint64
}

func (w *waiter) cancelID() cancelID { return cancelID{w.session, w.queue, w.owner} }

// cancelGroup has the first and last of the acquires with the same cancelID.
type cancelGroup struct{ oldest, newest *waiter }

// cancelIndex finds the acquire that a cancel names in constant time. It also keeps Session.waiters.
//
// Invariant: an open session lists all its undecided acquires. Those that are not cancelled are in the group of their
// cancelID. The members of a group are adjacent in the session's list, in the order of arrival.
type cancelIndex map[cancelID]cancelGroup

func (index cancelIndex) add(w *waiter) {
	id := w.cancelID()
	same, more := index[id]
	var place *link[waiter]
	if more {
		place = &same.newest.inSession
	} else {
		same.oldest = w
	}
	w.session.waiters.insert(&w.inSession, w, place)
	same.newest = w
	index[id] = same
}

// remove removes an acquire from its session, if that still lists it.
func (index cancelIndex) remove(w *waiter) {
	if !w.inSession.listed() {
		return
	}
	if !w.cancelled {
		index.leaveGroup(w)
	}
	w.session.waiters.remove(&w.inSession)
}

// markCancelled hides an acquire from later cancels. It moves to the front of its session's list, where it doesn't
// separate the others of its group.
func (index cancelIndex) markCancelled(w *waiter) {
	index.remove(w)
	w.cancelled = true
	w.session.waiters.insert(&w.inSession, w, nil)
}

func (index cancelIndex) leaveGroup(w *waiter) {
	id := w.cancelID()
	older, newer := w.inSession.prev(), w.inSession.next()
	hasOlder, hasNewer := older.inGroup(id), newer.inGroup(id)
	switch {
	case !hasOlder && !hasNewer:
		delete(index, id)
	case !hasOlder:
		index[id] = cancelGroup{oldest: newer, newest: index[id].newest}
	case !hasNewer:
		index[id] = cancelGroup{oldest: index[id].oldest, newest: older}
	}
}

// inGroup reports whether a cancel with this ID can find w, which may be nil.
func (w *waiter) inGroup(id cancelID) bool { return w != nil && !w.cancelled && w.cancelID() == id }
