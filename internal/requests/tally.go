package requests

import (
	"hash/maphash"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/grouping"
)

// The limits of a tally, which lasts for one collection. Beyond them, a request is counted without that name.
const (
	maxPatterns       = 384
	maxClients        = 1024 // of all patterns, beyond freeClients each
	freeClients       = 4
	maxContendedKeys  = 1024 // of all patterns, beyond freeContendedKeys each
	freeContendedKeys = 16
	keySlots          = 16 // of one pattern
	idleCollections   = 10 // after which an unused row is removed
	rememberedGrants  = 4096
)

// The obstacles that aren't clients. A client's name has no control characters.
const (
	cooldownObstacle = "\tcooldown"
	noLeaderObstacle = "\tno_leader"
	commitObstacle   = "\tcommit"
)

// tally has the counts since the last collection. It keeps its rows, so counting allocates nothing for a known pattern and client.
type tally struct {
	patterns      map[string]*patternTally
	other         map[string]*patternTally // by namespace
	last          *patternTally
	clients       int
	contendedKeys map[contendedKey]counts
}

func newTally() *tally {
	return &tally{patterns: map[string]*patternTally{}, other: map[string]*patternTally{}, contendedKeys: map[contendedKey]counts{}}
}

type patternTally struct {
	patternID
	clients       map[string]*clientTally
	last          *clientTally
	lastName      string // with its process ID
	contendedKeys int
	keys          [keySlots]keySlot
}

type clientTally struct {
	counts
	timings
	pattern *patternTally
	name    string
	idle    int
}

// contendedKey identifies the calls of one client that have failed or waited for one key, and its expired locks.
type contendedKey struct {
	client      *clientTally
	key, holder string
}

// keySlot finds the most frequent of the keys with its hash, by a majority vote. So a new key for each lock costs no map entry.
type keySlot struct {
	key           string
	grants, votes int32
}

// grant is what a release needs to know about its acquire.
type grant struct {
	token     uint64
	committed int64        // Unix time in ns
	client    *clientTally // saves finding the pattern again
	swaps     int          // client is valid while Store.swaps has this value
}

var keySeed = maphash.MakeSeed()

// Acquired counts a call. Like Released and Expired, it runs under the service's lock.
func (s *Store) Acquired(e *service.AcquireEvent) {
	continuesElsewhere := e.Result == service.AcquireRedirected || e.Result == service.AcquireInterrupted
	if continuesElsewhere || e.Reclaimed { // the leader that made a reclaimed grant may have counted it
		return
	}
	call := counts{Outcomes: outcomeOf(e)}
	hasWait := !e.StoodBy && call.Granted+call.Timeouts+call.Cancelled > 0
	if hasWait {
		call.waited = waitOf(e).Microseconds()
	}

	s.counting.Lock()
	defer s.counting.Unlock()
	c := s.clientTally(e.Key, e.Namespace, &e.Holder)
	c.add(&call)
	if hasWait {
		c.wait.observe(call.waited, e.Key)
	}
	if e.Token != 0 {
		c.commit.observe(e.Commit.Microseconds(), "")
		s.grants[e.Token%rememberedGrants] = grant{e.Token, e.At.UnixNano() + int64(e.Waited), c, s.swaps}
	}
	switch {
	case call.Granted > 0 && call.waited == 0:
		c.pattern.vote(e.Key)
	case call.FailedTries+call.Timeouts > 0:
		s.tally.addContendedKey(contendedKey{c, e.Key, obstacleOf(e)}, &call)
	default:
		s.tally.addContendedKey(contendedKey{client: c, key: e.Key}, &call)
	}
}

func outcomeOf(e *service.AcquireEvent) Outcomes {
	o := Outcomes{Requests: 1}
	switch result := e.Result; {
	case e.Token != 0:
		o.Granted = 1
	case result == service.AcquireBusy, result == service.AcquireRejected, result == service.AcquireExhausted, result == service.AcquireUnknown:
		o.Rejected = 1
	case result == service.AcquireSkipped, result == service.AcquirePaused, e.StoodBy, e.Job && e.Wait == 0:
		o.Skipped = 1
	case result != service.AcquireTimedOut:
		o.Cancelled = 1
	case e.Wait == 0:
		o.FailedTries = 1
	default:
		o.Timeouts = 1
	}
	return o
}

// waitOf returns how long a call has waited for anything but the server's commits.
func waitOf(e *service.AcquireEvent) time.Duration {
	const leastUnexplained = 100 * time.Millisecond // a client also reports the time in which it connected
	waited := e.Waited - e.Commit
	switch {
	case e.Cause.Kind == service.CauseCommit:
		return max(0, e.Waited-e.Cause.Explains)
	case e.Cause.Kind == "" && waited < leastUnexplained:
		return 0
	}
	return waited
}

// obstacleOf names the client that has made a call fail, or another obstacle, or nothing.
func obstacleOf(e *service.AcquireEvent) string {
	switch kind := e.Cause.Kind; {
	case kind == service.CauseHolder:
		return e.Cause.Holder.Program()
	case kind == service.CauseNoLeader:
		return noLeaderObstacle
	case kind == service.CauseCommit:
		return commitObstacle
	case kind == service.CauseCooldown, e.Behind.Cooldown > 0:
		return cooldownObstacle
	}
	return e.Behind.Holder.Program()
}

// Released counts a hold, from the end of its grant's commit to the arrival of its release.
func (s *Store) Released(e *service.ReleaseEvent) {
	if !e.Current {
		return
	}
	s.counting.Lock()
	defer s.counting.Unlock()
	held := e.Held - e.Took // it includes the commit of the grant, which took about as long as that of the release
	g := &s.grants[e.Token%rememberedGrants]
	if g.token == e.Token {
		held = time.Duration(e.At.UnixNano()-g.committed) - e.Took
	}
	c := g.client
	isRemembered := c != nil && g.token == e.Token && g.swaps == s.swaps
	if !isRemembered {
		c = s.clientTally(e.Key, e.Namespace, &e.Holder)
	}
	c.hold.observe(held.Microseconds(), e.Key)
}

// Expired counts an expired lock, and its hold.
func (s *Store) Expired(e *service.LeaseEvent) {
	s.counting.Lock()
	defer s.counting.Unlock()
	c := s.clientTally(e.Key, e.Namespace, &e.Holder)
	c.Expired++
	c.hold.observe((e.Held - e.Lag).Microseconds(), e.Key)
	s.tally.addContendedKey(contendedKey{client: c, key: e.Key}, &counts{Outcomes: Outcomes{Expired: 1}})
}

func (s *Store) clientTally(key string, space *service.Namespace, who *lock.Holder) *clientTally {
	namespace := ""
	if space != nil {
		namespace = space.Prefix
	}
	p := s.patternTally(key, namespace)
	if who.Name == "" || who.Name != p.lastName {
		p.last, p.lastName = s.tally.client(p, grouping.Client(*who)), who.Name
	}
	return p.last
}

func (s *Store) patternTally(key, namespace string) *patternTally {
	t := s.tally
	s.plain = grouping.AppendPattern(s.plain[:0], key, namespace)
	p := t.last
	if p == nil || p.pattern != string(s.plain) {
		p = t.patterns[string(s.plain)]
	}
	if p == nil {
		s.general = s.wildcards.apply(s.general[:0], s.plain, len(namespace), nil)
		p = t.pattern(s.general, namespace)
	}
	t.last, p.namespace = p, namespace // a reload can change the namespaces
	return p
}

// pattern finds or adds a pattern.
func (t *tally) pattern(text []byte, namespace string) *patternTally {
	if p := t.patterns[string(text)]; p != nil {
		return p
	}
	if len(t.patterns) < maxPatterns {
		p := &patternTally{patternID: patternID{pattern: string(text)}, clients: map[string]*clientTally{}}
		t.patterns[p.pattern] = p
		return p
	}
	if t.other[namespace] == nil {
		t.other[namespace] = &patternTally{clients: map[string]*clientTally{}}
	}
	return t.other[namespace]
}

// client finds or adds a client of a pattern.
func (t *tally) client(p *patternTally, name string) *clientTally {
	if c := p.clients[name]; c != nil {
		return c
	}
	full := t.clients >= maxClients && len(p.clients) >= freeClients
	if full && name != "" {
		return t.client(p, "")
	}
	t.clients++
	p.clients[name] = &clientTally{pattern: p, name: name}
	return p.clients[name]
}

func (p *patternTally) vote(key string) {
	slot := &p.keys[maphash.String(keySeed, key)%keySlots]
	switch {
	case slot.key == key:
		slot.grants++
		slot.votes++
	case slot.votes > 0:
		slot.votes--
	default:
		*slot = keySlot{key: key, grants: 1}
	}
}

func (t *tally) addContendedKey(id contendedKey, c *counts) {
	p := id.client.pattern
	sum, known := t.contendedKeys[id]
	if !known && len(t.contendedKeys) >= maxContendedKeys && p.contendedKeys >= freeContendedKeys {
		id.key = ""
		sum, known = t.contendedKeys[id]
		if !known && len(t.contendedKeys) >= 2*maxContendedKeys {
			id.holder = ""
			sum = t.contendedKeys[id]
		}
	}
	if !known {
		p.contendedKeys++
	}
	sum.add(c)
	t.contendedKeys[id] = sum
}

// drain moves the counts into a tableSet.
func (t *tally) drain(w wildcards) tableSet {
	s := newTableSet()
	for id, c := range t.contendedKeys {
		l := id.client.pattern.labels()
		l[keyLabel] = id.key
		s[keysTable].add(l, &sums{counts: c})
		if c.FailedTries+c.Timeouts > 0 {
			l[programLabel], l[holderLabel], l[clientLabel] = grouping.Program(id.client.name), id.holder, id.client.name
			s[blockersTable].add(l, &sums{counts: counts{Outcomes: Outcomes{FailedTries: c.FailedTries, Timeouts: c.Timeouts}}})
		}
	}
	clear(t.contendedKeys)

	t.last, t.clients = nil, 0
	for _, group := range []map[string]*patternTally{t.patterns, t.other} {
		for name, p := range group {
			p.drain(&s)
			t.clients += len(p.clients)
			if len(p.clients) == 0 || w.patternOf(p.patternID) != p.pattern {
				delete(group, name)
			}
		}
	}
	return s
}

func (p *patternTally) labels() labels {
	return labels{namespaceLabel: p.namespace, patternLabel: p.pattern}
}

func (p *patternTally) drain(s *tableSet) {
	for _, slot := range &p.keys {
		if n := int64(slot.grants); n > 0 {
			l := p.labels()
			l[keyLabel] = slot.key
			s[keysTable].add(l, &sums{counts: counts{Outcomes: Outcomes{Requests: n, Granted: n}}})
		}
	}
	*p = patternTally{patternID: p.patternID, clients: p.clients}

	for name, c := range p.clients {
		if c.Requests+c.hold.count == 0 {
			c.idle++
			if c.idle >= idleCollections {
				delete(p.clients, name)
			}
			continue
		}
		l := p.labels()
		l[programLabel], l[clientLabel] = grouping.Program(name), name
		s[clientsTable].add(l, &sums{c.counts, &c.timings})
		c.counts, c.idle = counts{}, 0
		for _, h := range c.all() {
			h.reset()
		}
	}
}
