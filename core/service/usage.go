package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// usage is the ledger: it counts everything that a limit of the server or a quota of a namespace applies to.
//
// Invariant: each count equals what a recount of the queues, the watches, the backlog and the entry in flight would
// give. Only the methods in this file write a count, a spaceUse or a queueUse. Each changes the count of the
// server and that of the namespace together. The one exception to exactness is spaceUse.locks: while an entry is in
// flight or lost, the table may be ahead of it, and the next outcome corrects it.
type usage struct {
	limits Limits
	gates  [gateCount]gate
	spaces spaces
	stale  bool // the namespaces were counted while an entry was in flight
	table  *table

	acquiring int // acquires that are arriving, or were proposed without waiting
	parked    int
	unheld    int // queues whose key has no grant
	reserved  int // proposed grants that add a holder to others
	observers int
	releasing int // releases of sessions
	renewing  int
	forced    int // releases by operators

	lengths  lengths      // of the queues
	arrivals list[waiter] // undecided acquires that have been parked, oldest first
}

// spaceUse is the share of a namespace in the ledger.
type spaceUse struct {
	locks     int // rows of the table, queues of free keys, and reserved grants
	waiters   int // its part of usage.arrivals
	acquiring int
	observers int
}

// queueUse is the share of a queue in the ledger.
type queueUse struct {
	space    *space
	parked   int
	reserved int
	held     bool // the key has a grant, according to the outcomes so far
}

func newUsage(l Limits, t *table) usage {
	u := usage{limits: l, table: t, spaces: newSpaces(nil, nil)}
	u.gates[GateAcquires].limit = l.Acquires
	u.gates[GateKeys].limit = l.Keys
	u.gates[GateWaiters].limit = l.Waiters
	return u
}

// move counts an acquire in its next state instead of its current one.
func (u *usage) move(w *waiter, to state) {
	q := w.queue
	switch w.state {
	case parked:
		u.countParked(q, -1)
	case proposed: // the entry is over, and so are all reservations of the key
		u.reserve(q, -q.reserved)
	}
	switch to {
	case arriving:
		u.setInFlight(w, true)
	case parked:
		u.setInFlight(w, false)
		u.countParked(q, 1)
		u.addArrival(w)
	case ended:
		u.setInFlight(w, false)
		u.removeArrival(w)
	}
}

func (u *usage) setInFlight(w *waiter, inFlight bool) {
	change := count(inFlight) - count(w.inFlight)
	w.inFlight = inFlight
	u.acquiring += change
	w.queue.space.acquiring += change
}

func (u *usage) countParked(q *queue, change int) {
	u.lengths.change(q.parked, q.parked+change)
	q.parked += change
	u.parked += change
}

// addArrival adds a parked acquire to the arrivals, ordered by the start of the wait. It searches from the end: an
// acquire that is parked only after its grant failed must go before some later ones.
func (u *usage) addArrival(w *waiter) {
	if w.inArrivals.listed() {
		return
	}
	place := u.arrivals.tail
	for place != nil && place.element.waitStart > w.waitStart {
		place = place.before
	}
	u.arrivals.insert(&w.inArrivals, w, place)
	w.queue.space.waiters++
}

func (u *usage) removeArrival(w *waiter) {
	if w.inArrivals.listed() {
		u.arrivals.remove(&w.inArrivals)
		w.queue.space.waiters--
	}
}

// addQueue counts a new queue. The queue of a free key counts as one lock, which is that of its first grant.
func (u *usage) addQueue(q *queue, p *space, held bool) {
	q.space, q.held = p, true
	u.setHeld(q, held)
}

func (u *usage) removeQueue(q *queue) { u.setHeld(q, true) }

// setHeld records whether the key of a queue has a grant.
func (u *usage) setHeld(q *queue, held bool) {
	change := count(q.held) - count(held)
	q.held = held
	u.unheld += change
	q.space.locks += change
}

// reserve counts proposed grants that add a holder to a key.
func (u *usage) reserve(q *queue, change int) {
	q.reserved += change
	u.reserved += change
	q.space.locks += change
}

func (u *usage) countObserver(key string, change int) {
	u.observers += change
	u.spaces.of(key).observers += change
}

// countTokenRequest counts the start (1) or the end (-1) of a release or renewal. Nothing limits the releases of
// undelivered grants.
func (u *usage) countTokenRequest(r *tokenRequest, change int) {
	switch {
	case r.forced != nil:
		u.forced += change
	case r.renews():
		u.renewing += change
	case r.session != nil:
		u.releasing += change
	}
}

// countRows counts the grants and cooldowns that an entry has added or removed.
func (u *usage) countRows(changes []lock.Change) {
	for _, c := range changes {
		u.spaces.of(c.Key).locks += c.By
	}
}

// recountSpaces counts the use of all namespaces anew. If an entry is in flight, the table may or may not have it,
// so its outcome causes another recount.
func (u *usage) recountSpaces(queues map[string]*queue, watches map[string]*watchers, f *flight) {
	u.stale = f.inFlight()
	u.spaces.rest.spaceUse = spaceUse{}
	for _, p := range u.spaces.list {
		p.spaceUse = spaceUse{}
	}
	if u.spaces.configured() {
		u.table.read(func(m *lock.Machine) {
			for key, rows := range m.Rows() {
				u.spaces.of(key).locks += rows
			}
		})
	}
	for _, q := range queues {
		u.recountQueue(q, f)
	}
	for key, same := range watches {
		u.spaces.of(key).observers += same.len
	}
}

func (u *usage) recountQueue(q *queue, f *flight) {
	q.space = u.spaces.of(q.key)
	q.space.locks += q.reserved + count(!q.held)
	for w := range q.all() {
		q.space.acquiring += count(w.inFlight)
		q.space.waiters += count(w.inArrivals.listed())
	}
	if !f.inFlight() {
		return
	}
	// The entry may have removed the key's row already. Then the queue must count in its place.
	_, held := u.table.current(q.key, f.entry.Elapsed)
	if !held {
		u.setHeld(q, false)
	}
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// updateGates runs at the end of each call, so that a hand-over within one call can't switch a gate.
func (u *usage) updateGates(events *reporter) {
	acquires, keys, waiters := &u.gates[GateAcquires], &u.gates[GateKeys], &u.gates[GateWaiters]
	acquiresChanged := acquires.set(u.acquiring)
	keysChanged := keys.set(u.activeKeys())
	waitersChanged := waiters.set(u.parked)
	if acquiresChanged {
		events.gate(GateAcquires, acquires.closed)
	}
	if keysChanged {
		events.gate(GateKeys, keys.closed)
	}
	if waitersChanged {
		events.gate(GateWaiters, waiters.closed)
	}
}

// The remaining methods only read the ledger.

// activeKeys counts a key once for each holder.
func (u *usage) activeKeys() int { return u.table.proposer.Len() + u.unheld + u.reserved }

// acquiresFull reports whether no further acquire of a namespace may start.
func (u *usage) acquiresFull(p *space) bool {
	return u.gates[GateAcquires].closed || u.spaces.overShare(p.acquiring, u.acquiring, u.limits.Acquires)
}

// observersFull reports whether no further observer of a namespace may wait.
func (u *usage) observersFull(p *space) bool {
	return u.observers >= wire.MaxObservers || u.spaces.overShare(p.observers, u.observers, wire.MaxObservers)
}

// roomToWait rejects an acquire if no further one may wait. q may be nil.
func (u *usage) roomToWait(p *space, q *queue) verdict {
	switch {
	case p.waitersFull():
		return busy(RefusedWaiterQuota)
	case u.gates[GateWaiters].closed || u.parked >= u.limits.Waiters:
		return busy(RefusedWaiters)
	case q != nil && q.parked >= u.limits.WaitersPerKey:
		return busy(RefusedKeyWaiters)
	}
	return undecided
}

// holderRefusal returns why a key can't get a further holder, or 0. The gate doesn't count, because it only
// rejects acquires when they arrive.
func (u *usage) holderRefusal(q *queue) Refusal {
	switch {
	case q.space.locksFull():
		return RefusedLockQuota
	case u.activeKeys() >= u.limits.Keys:
		return RefusedKeys
	}
	return 0
}

// hasRoom reports whether the limits in flight allow another request of this kind.
func (u *usage) hasRoom(kind requestKind) bool {
	switch kind {
	case kindRelease:
		return u.releasing < u.limits.Releases
	case kindRenewal:
		return u.renewing < u.limits.Renewals
	}
	return true
}

// stats returns the part of Stats that the ledger knows.
func (u *usage) stats(now time.Duration) Stats {
	st := Stats{
		Waiters: u.parked, Observers: u.observers, LongestQueue: u.lengths.longest,
		Acquires: u.acquiring, Releases: u.releasing, Renewals: u.renewing, Limits: u.limits,
	}
	if w := u.arrivals.first(); w != nil {
		st.OldestWait = now - w.waitStart
	}
	for i, g := range u.gates {
		st.Gates[i] = GateState{Limit: g.limit, Use: g.use, Closed: g.closed}
	}
	return st
}
