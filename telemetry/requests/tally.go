package requests

import (
	"cmp"
	"hash/maphash"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// The limits of a tally, which lasts for one collection. Beyond them, a request is counted without that name.
const (
	maxTallyPrograms  = 512
	maxPatterns       = 512 // of all programs, beyond freePatterns each; as many prefixes can follow
	freePatterns      = 4
	maxSenders        = 4096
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
	programs          map[grouping.Owner]*programTally
	senders           map[string]*sender
	last              *sender
	patterns, clients int
	contendedKeys     map[contendedKey]counts
}

func newTally() *tally {
	return &tally{programs: map[grouping.Owner]*programTally{}, senders: map[string]*sender{}, contendedKeys: map[contendedKey]counts{}}
}

// sender is a process with the row of its last request, which is usually that of its next one too.
type sender struct {
	name, client string
	program      *programTally
	row          *clientTally
}

type programTally struct {
	grouping.Owner
	rules    grouping.Rules
	patterns map[string]*patternTally
}

type patternTally struct {
	grouping.Group
	clients       map[string]*clientTally
	contendedKeys int
	keys          [keySlots]keySlot
}

type clientTally struct {
	counts
	timings
	pattern *patternTally
	name    string
	key     string // of its last request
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
	kind := outcome.Of(e)
	if kind == outcome.Continued || e.Reclaimed { // the leader that made a reclaimed grant may have counted it
		return
	}
	call := counts{Outcomes: oneRequest[kind]}
	hasWait := kind.HasWait(e)
	if hasWait {
		call.waited = outcome.Wait(e).Microseconds()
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

// oneRequest has the counts of a single request with each outcome.
var oneRequest = [...]Outcomes{
	outcome.Granted:   {Requests: 1, Granted: 1},
	outcome.FailedTry: {Requests: 1, FailedTries: 1},
	outcome.Timeout:   {Requests: 1, Timeouts: 1},
	outcome.Rejected:  {Requests: 1, Rejected: 1},
	outcome.Cancelled: {Requests: 1, Cancelled: 1},
	outcome.Skipped:   {Requests: 1, Skipped: 1},
	outcome.JobTry:    {Requests: 1, Skipped: 1},
	outcome.StoodBy:   {Requests: 1, Skipped: 1},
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
	from := s.tally.sender(who)
	if from.program == nil || from.program.Namespace != namespace {
		owner := grouping.Owner{Namespace: namespace, Program: grouping.Program(from.client)}
		from.program, from.row = s.tally.program(owner, s.wildcards), nil
	}
	s.plain = grouping.AppendPattern(s.plain[:0], key, namespace)
	if learned := from.program.rules.Find(s.plain); learned != "" {
		s.plain = append(s.plain[:0], learned...)
	}
	if from.row == nil || from.row.pattern.Pattern != string(s.plain) {
		from.row = s.tally.client(s.tally.pattern(from.program, s.plain), from.client)
	}
	from.row.key = key
	return from.row
}

// sender finds or adds a sender.
func (t *tally) sender(who *lock.Holder) *sender {
	name := who.Name
	if name == "" {
		name = grouping.Client(*who)
	}
	if t.last != nil && t.last.name == name {
		return t.last
	}
	t.last = t.senders[name]
	if t.last == nil {
		t.last = &sender{name: name, client: grouping.Client(*who)}
		if len(t.senders) < maxSenders {
			t.senders[name] = t.last
		}
	}
	return t.last
}

// program finds or adds a program.
func (t *tally) program(o grouping.Owner, w grouping.Wildcards) *programTally {
	if t.programs[o] == nil && len(t.programs) >= maxTallyPrograms {
		o.Program = ""
	}
	if t.programs[o] == nil {
		t.programs[o] = &programTally{o, w[o], map[string]*patternTally{}}
	}
	return t.programs[o]
}

func (t *tally) setWildcards(w grouping.Wildcards) {
	for o, program := range t.programs {
		program.rules = w[o]
	}
}

// pattern finds or adds a pattern of a program.
func (t *tally) pattern(program *programTally, text []byte) *patternTally {
	if p := program.patterns[string(text)]; p != nil {
		return p
	}
	g := grouping.Group{Owner: program.Owner, Pattern: string(text)}
	if t.patterns >= maxPatterns && len(program.patterns) >= freePatterns {
		g.Pattern = g.Prefix()
		if program.patterns[g.Pattern] == nil && t.patterns >= 2*maxPatterns {
			g.Pattern = ""
		}
	}
	if program.patterns[g.Pattern] == nil {
		t.patterns++
		program.patterns[g.Pattern] = &patternTally{Group: g, clients: map[string]*clientTally{}}
	}
	return program.patterns[g.Pattern]
}

// client finds or adds a client of a pattern.
func (t *tally) client(p *patternTally, name string) *clientTally {
	if p.Program == "" {
		name = ""
	}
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
func (t *tally) drain(w grouping.Wildcards) tableSet {
	s := newTableSet()
	for id, c := range t.contendedKeys {
		l := id.client.pattern.labels(w)
		l[keyLabel] = id.key
		s[keysTable].add(l, &sums{counts: c})
		if c.FailedTries+c.Timeouts > 0 {
			l[holderLabel], l[clientLabel] = id.holder, id.client.name
			s[blockersTable].add(l, &sums{counts: counts{Outcomes: Outcomes{FailedTries: c.FailedTries, Timeouts: c.Timeouts}}})
		}
	}
	clear(t.contendedKeys)
	clear(t.senders)

	wasFull := t.patterns >= maxPatterns
	t.last, t.patterns, t.clients = nil, 0, 0
	for o, program := range t.programs {
		for name, p := range program.patterns {
			requests := p.drain(&s, p.labels(w))
			mustMakeRoom := wasFull && requests <= 1
			if len(p.clients) == 0 || mustMakeRoom {
				delete(program.patterns, name)
				continue
			}
			t.patterns++
			t.clients += len(p.clients)
		}
		if len(program.patterns) == 0 {
			delete(t.programs, o)
		}
	}
	return s
}

func (p *patternTally) labels(w grouping.Wildcards) labels {
	return labels{namespaceLabel: p.Namespace, patternLabel: w.Apply(p.Group), programLabel: p.Program}
}

func (p *patternTally) drain(s *tableSet, row labels) (requests int64) {
	for _, slot := range &p.keys {
		if n := int64(slot.grants); n > 0 {
			l := row
			l[keyLabel] = slot.key
			s[keysTable].add(l, &sums{counts: counts{Outcomes: Outcomes{Requests: n, Granted: n}}})
		}
	}
	*p = patternTally{Group: p.Group, clients: p.clients}

	for name, c := range p.clients {
		if c.Requests+c.hold.count == 0 {
			c.idle++
			if c.idle >= idleCollections {
				delete(p.clients, name)
			}
			continue
		}
		c.hold.maxKey = cmp.Or(c.hold.maxKey, c.key) // a report needs a key to see whether the pattern was learned
		row[clientLabel] = name
		s[clientsTable].add(row, &sums{c.counts, &c.timings})
		requests += c.Requests
		c.counts, c.idle = counts{}, 0
		for _, h := range c.all() {
			h.reset()
		}
	}
	return requests
}
