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

// space is a namespace and its use.
type space struct {
	rules  *Namespace // nil for the keys without one
	parent *space     // has the next shorter prefix of this one's
	outer  bool       // it is a parent

	spaceUse
}

// spaces finds the space of a key. Its rules never change: SetAccess replaces it as a whole.
type spaces struct {
	prefixes []string // sorted
	list     []*space // in the same order
	rest     *space
	last     *space // the latest result that is not outer; may be nil
	names    map[TokenSum]string
}

func newSpaces(rules []Namespace, names map[TokenSum]string) spaces {
	all := spaces{rest: new(space), names: names}
	byPrefix := func(a, b Namespace) int { return strings.Compare(a.Prefix, b.Prefix) }
	for _, r := range slices.SortedFunc(slices.Values(rules), byPrefix) {
		p := &space{rules: &r, parent: all.search(r.Prefix)}
		p.parent.outer = true
		all.prefixes = append(all.prefixes, r.Prefix)
		all.list = append(all.list, p)
	}
	return all
}

func (all *spaces) configured() bool { return len(all.list) > 0 }

func (all *spaces) of(key string) *space {
	if len(all.list) == 0 {
		return all.rest
	}
	return all.find(key)
}

// find is search with a cache. A request needs its space twice, and those of one client come in batches.
func (all *spaces) find(key string) *space {
	if all.last != nil && strings.HasPrefix(key, all.last.rules.Prefix) {
		return all.last
	}
	p := all.search(key)
	if !p.outer {
		all.last = p
	}
	return p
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
	return p.rules == nil || c.exempt || p.rules.hasClient(c.identity)
}

// MayLock returns a function that reports whether a service with these rules lets a client acquire, renew and release
// a key. It answers for rules that are not in force.
func MayLock(rules []Namespace) func(identity, key string) bool {
	all := newSpaces(rules, nil)
	return func(identity, key string) bool { return all.search(key).mayLock(&Session{identity: identity}) }
}

func (n *Namespace) hasClient(identity string) bool {
	if n.Clients == nil {
		return !slices.Contains(n.Observers, identity)
	}
	return slices.Contains(n.Clients, identity)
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

// SetNamespaces replaces the rules. The prefixes must differ.
// Waiters and observers that are no longer allowed are denied. Lower quotas end nothing.
func (s *Service) SetNamespaces(rules []Namespace) { s.SetAccess(rules, nil) }

// SetAccess is SetNamespaces, and sets the names of the client tokens at the same instant. So a token can be
// renamed together with its rules while it holds locks.
func (s *Service) SetAccess(rules []Namespace, names map[TokenSum]string) {
	all := newSpaces(rules, names)
	s.lock(nil)
	defer s.unlock()
	s.usage.spaces = all
	s.recountSpaces()
	for c := range s.sessions.open.all() {
		c.updateIdentity(names)
	}
	for _, q := range s.queues.byKey {
		for _, w := range slices.Collect(q.waiters.all()) {
			if !q.space.mayLock(w.session) {
				s.finish(w, busy(RefusedDenied))
			}
		}
	}
	for _, w := range slices.Collect(s.watches.ends.All()) {
		if !s.usage.spaces.of(w.key).mayObserve(w.session) {
			s.watches.remove(w)
			s.deny(w.session, w.id, w.key, "observe")
		}
	}
}

func (s *Service) recountSpaces() { s.usage.recountSpaces(s.queues.byKey, s.watches.byKey, &s.flight) }

// Namespaces returns the namespaces, sorted by prefix.
func (s *Service) Namespaces() (list []NamespaceUse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.usage.spaces.list {
		use := NamespaceUse{Namespace: p.rules}
		if s.role.serves() {
			use.Locks, use.Waiters = p.locks, p.waiters
		}
		list = append(list, use)
	}
	return list
}

// deny fails an extended request other than an acquire.
func (s *Service) deny(c *Session, id uint64, key, op string) {
	rules := s.usage.spaces.of(key).rules
	s.events.denial(c, key, rules, op)
	s.out.deliver(c, &Answer{Outcome: Failed, Key: key, Owner: id, Ext: denied(c, rules)})
}

func (s *Service) denyTokenRequest(r *tokenRequest) {
	c, op := r.session, "release"
	if r.renews() {
		op = "renew"
	}
	if r.ext != nil {
		s.deny(c, r.ext.id, r.key, op)
		return
	}
	s.events.denial(c, r.key, r.space.rules, op)
	a := Answer{Outcome: NotCurrent, Key: r.key, Token: r.token}
	if c.extended {
		a.Outcome, a.Ext = Failed, denied(c, r.space.rules)
	}
	for !c.closed && !c.ended && s.hasUnanswered(c, r.token) { // clients match plain answers by their order
		s.wait(c)
	}
	if !c.ended && !c.toEnd {
		s.out.deliver(c, &a)
	}
}

// hasUnanswered reports whether a session has an earlier request with this token, from before the rules changed.
func (s *Service) hasUnanswered(c *Session, token uint64) bool {
	same := func(r tokenRequest) bool { return r.session == c && r.token == token }
	queued := slices.ContainsFunc(s.backlog.tokenRequests, same)
	return queued || slices.ContainsFunc(s.flight.unsettled(), func(p proposal) bool { return same(p.request) })
}
