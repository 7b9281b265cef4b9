package service

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Namespace has the rules for the keys whose longest matching prefix is Prefix. Clients are identified by the
// holder name that was passed to Open, which is the name of their token.
type Namespace struct {
	Prefix     string
	Clients    []string // nil allows all but the Observers
	Observers  []string // may observe
	MaxLocks   int      // grants, grants in progress and cooling keys; 0 for no limit
	MaxWaiters int      // 0 for no limit
}

// NamespaceUse is a namespace and what counts towards its quotas. That is zero unless the node serves.
type NamespaceUse struct {
	*Namespace
	Locks, Waiters int
}

// Denial is a request that a namespace didn't allow.
type Denial struct {
	Namespace *Namespace
	Key       string
	Op        string // acquire, renew, release or observe
	Identity  string
	Holder    lock.Holder
}

// DenialObserver is an Observer that also receives denials. A denied acquire is an AcquireEvent too.
type DenialObserver interface{ Denied(*Denial) }

// space is a namespace and its use.
type space struct {
	rules  *Namespace // nil for the keys without one
	parent *space     // has the next shorter prefix of this one's
	outer  bool       // it is a parent

	locks     int // rows of the table, queues of free keys, and queue.reserved
	waiters   int // undecided acquires that have been parked
	acquiring int
	observers int
}

// spaces finds the space of a key.
type spaces struct {
	prefixes []string // sorted
	list     []*space // in the same order
	rest     *space
	last     *space // the latest result that is not outer; may be nil
	names    map[TokenSum]string
	stale    bool // they were counted while an entry was in flight
}

func (all *spaces) of(key string) *space {
	if len(all.list) == 0 {
		return all.rest
	}
	// A request needs its space twice, and those of one client come in batches.
	if p := all.last; p == nil || !strings.HasPrefix(key, p.rules.Prefix) {
		if p = all.search(key); p.outer {
			return p
		}
		all.last = p
	}
	return all.last
}

func (all *spaces) search(key string) *space {
	i, found := slices.BinarySearch(all.prefixes, key)
	if found {
		return all.list[i]
	}
	// Whatever sorts between a prefix of the key and the key starts with that prefix.
	p := all.rest
	if i > 0 {
		p = all.list[i-1]
	}
	for p.rules != nil && !strings.HasPrefix(key, p.rules.Prefix) {
		p = p.parent
	}
	return p
}

func (p *space) mayLock(c *Session) bool {
	r := p.rules
	return r == nil || c.exempt || slices.Contains(r.Clients, c.identity) || r.Clients == nil && !slices.Contains(r.Observers, c.identity)
}

func (p *space) mayObserve(c *Session) bool {
	return p.mayLock(c) || slices.Contains(p.rules.Observers, c.identity)
}

func (p *space) limitsLocks() bool { return p.rules != nil && p.rules.MaxLocks > 0 }

func (p *space) locksFull() bool { return p.limitsLocks() && p.locks >= p.rules.MaxLocks }

func (p *space) waitersFull() bool {
	return p.rules != nil && p.rules.MaxWaiters > 0 && p.waiters >= p.rules.MaxWaiters
}

// overShare protects a server limit that no quota covers. Anybody can use the first half.
// Then each namespace has its share of another quarter.
func (all *spaces) overShare(own, total, limit int) bool {
	return len(all.list) > 0 && total >= limit/2 && own > limit/4/(len(all.list)+1)
}

// SetNamespaces replaces the rules. The prefixes must differ, and the Proposer must be a Summarizer.
// Waiters and observers that are no longer allowed are denied. Lower quotas end nothing.
func (s *Service) SetNamespaces(rules []Namespace) { s.SetAccess(rules, nil) }

// SetAccess is SetNamespaces, and sets the names of the client tokens at the same instant. So a token can be
// renamed together with its rules while it holds locks.
func (s *Service) SetAccess(rules []Namespace, names map[TokenSum]string) {
	all := spaces{rest: new(space), names: names}
	for _, r := range slices.SortedFunc(slices.Values(rules), func(a, b Namespace) int { return strings.Compare(a.Prefix, b.Prefix) }) {
		p := &space{rules: &r, parent: all.search(r.Prefix)}
		p.parent.outer = true
		all.prefixes, all.list = append(all.prefixes, r.Prefix), append(all.list, p)
	}
	s.lock(nil)
	defer s.unlock()
	s.spaces = all
	for c := range s.sessions.all() {
		s.updateIdentity(c)
	}
	s.countSpaces()
	for _, q := range s.queues {
		for _, w := range slices.Collect(q.waiters.all()) {
			if !q.space.mayLock(w.session) {
				s.refuse(w, Busy, RefusedDenied)
			}
		}
	}
	for _, w := range slices.Collect(s.watchEnds.All()) {
		if !s.spaces.of(w.key).mayObserve(w.session) {
			s.removeWatch(w)
			s.deny(w.session, w.id, w.key, "observe")
		}
	}
}

// Namespaces returns the namespaces, sorted by prefix.
func (s *Service) Namespaces() (list []NamespaceUse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.spaces.list {
		use := NamespaceUse{Namespace: p.rules}
		if s.servingState == serving {
			use.Locks, use.Waiters = p.locks, p.waiters
		}
		list = append(list, use)
	}
	return list
}

// countSpaces counts the use of all namespaces anew.
func (s *Service) countSpaces() {
	for _, p := range append([]*space{s.spaces.rest}, s.spaces.list...) {
		*p = space{rules: p.rules, parent: p.parent, outer: p.outer}
	}
	if s.spaces.stale = s.inFlight; len(s.spaces.list) > 0 {
		s.read(func(m *lock.Machine) {
			for key, rows := range m.Rows() {
				s.spaces.of(key).locks += rows
			}
		})
	}
	for _, q := range s.queues {
		q.space = s.spaces.of(q.key)
		if q.space.locks += q.reserved; !q.held {
			q.space.locks++
		}
		if _, held := s.current(q.key, s.entry.Elapsed); s.inFlight && !held { // the table can be ahead of q.held
			s.setHeld(q, false)
		}
		for w := range q.all() {
			if w.inFlight {
				q.space.acquiring++
			}
			if w.inArrivals.listed() {
				q.space.waiters++
			}
		}
	}
	for key, same := range s.watches {
		s.spaces.of(key).observers += same.len
	}
}

// countChanges updates the use of the namespaces after an entry.
func (s *Service) countChanges(out *lock.Outcome) {
	switch {
	case len(s.spaces.list) == 0:
	case s.spaces.stale || s.outcomeLost:
		s.countSpaces()
	default:
		for _, c := range out.Changes {
			s.spaces.of(c.Key).locks += c.By
		}
	}
}

// deny fails an extended request other than an acquire.
func (s *Service) deny(c *Session, id uint64, key, op string) {
	s.observeDenial(c, key, op)
	s.deliver(c, Answer{Outcome: Failed, Key: key, Owner: id, Ext: s.rejection(c, key, nil, RefusedDenied)})
}

func (s *Service) denyTokenRequest(r *tokenRequest) {
	op := "release"
	if r.renew != 0 {
		op = "renew"
	}
	if r.ext != nil {
		s.deny(r.session, r.ext.id, r.key, op)
		return
	}
	s.observeDenial(r.session, r.key, op)
	a := Answer{Outcome: NotCurrent, Key: r.key, Token: r.token}
	if r.session.extended {
		a.Outcome, a.Ext = Failed, s.rejection(r.session, r.key, nil, RefusedDenied)
	}
	for s.unanswered(r) { // clients match plain answers by their order
		s.wait(r.session)
	}
	if !r.session.ended && !r.session.toEnd {
		s.deliver(r.session, a)
	}
}

// unanswered reports whether the session has an earlier request with the same token, from before the rules changed.
func (s *Service) unanswered(r *tokenRequest) bool {
	same := func(other tokenRequest) bool { return other.session == r.session && other.token == r.token }
	return !r.session.closed && !r.session.ended &&
		(slices.ContainsFunc(s.tokenRequests, same) || s.inFlight && slices.ContainsFunc(s.proposals, func(p proposal) bool { return same(p.tokenRequest) }))
}

func (s *Service) observeDenial(c *Session, key, op string) {
	if o, ok := s.observer.(DenialObserver); ok {
		o.Denied(&Denial{Namespace: s.spaces.of(key).rules, Key: key, Op: op, Identity: c.identity, Holder: c.holder})
	}
}
