package service

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/lock"
)

// slowModel models a service with a slowProposer. It predicts the commands of every entry when it
// is sealed, and the messages of each session when the entry commits. The results of the commands
// come from the real table, which has its own tests.
type slowModel struct {
	w              *world
	acquires       map[uint64]*slowAcquire // all, by owner
	queues         map[string][]*slowAcquire
	proposed       map[string]*slowAcquire // by key
	probes         []*slowRelease          // waiting for the entry in flight
	releases       []*slowRelease          // for the next entry
	sealedReleases []*slowRelease          // in the entry in flight, in order
	expected       map[*client][]string
	otherGrants    map[uint64]bool // tokens for which the service may wrongly consider the key free
	draining       bool
	problem        string // the first problem found in an entry
	operator       operatorModel

	node nodeModel
}

type slowAcquire struct {
	client *client
	owner  uint64
	key    string
	wait   time.Duration
	until  time.Duration
	waits  bool

	cancelled bool // while its grant was proposed
}

// slowRelease is a release or a renewal.
type slowRelease struct {
	client *client // nil for a forced release and for the release of an undelivered grant
	forced bool    // by an operator
	key    string
	token  uint64
	renew  time.Duration
	until  time.Duration // the end of the lease before the renewal
}

func newSlowModel(w *world) *slowModel {
	m := &slowModel{
		w: w, acquires: make(map[uint64]*slowAcquire), queues: make(map[string][]*slowAcquire),
		proposed: make(map[string]*slowAcquire), expected: make(map[*client][]string),
		otherGrants: make(map[uint64]bool),
	}
	w.slow.proposed = m.sealedEntry
	return m
}

func (m *slowModel) now() time.Duration { return m.w.s.clock.read() }

func (m *slowModel) current(key string) (lock.Grant, bool) {
	return m.w.slow.Current(key, m.now())
}

func (m *slowModel) addExpected(c *client, format string, args ...any) {
	if !c.left {
		m.expected[c] = append(m.expected[c], fmt.Sprintf("%v ", m.now())+fmt.Sprintf(format, args...))
	}
}

// acquire models an acquire. Like the next methods, it must run before the call of the service.
func (m *slowModel) acquire(a *slowAcquire) {
	a.until = m.now() + a.wait
	_, held := m.current(a.key)
	taken := held || len(m.queues[a.key]) > 0 || m.proposed[a.key] != nil
	switch {
	case m.draining:
		m.addExpected(a.client, "B %s owner=%d", a.key, a.owner)
	case m.notServed(a.client, func() { m.acquire(a) }):
	case taken && !a.waits:
		m.addExpected(a.client, "T %s owner=%d", a.key, a.owner)
	default:
		m.acquires[a.owner] = a
		m.queues[a.key] = append(m.queues[a.key], a)
	}
}

// release models a release, renewal or probe.
func (m *slowModel) release(r *slowRelease) {
	if m.notServed(r.client, func() { m.release(r) }) {
		return
	}
	if r.token != 0 {
		m.releases = append(m.releases, r)
		return
	}
	for _, a := range m.proposed {
		if a.client == r.client {
			m.probes = append(m.probes, r)
			return
		}
	}
	m.addExpected(r.client, "N %s token=0", r.key)
}

// cancel models a cancel.
func (m *slowModel) cancel(c *client, key string, owner uint64) {
	same := func(a *slowAcquire) bool { return a != nil && a.client == c && a.owner == owner && !a.cancelled }
	if a := m.proposed[key]; same(a) {
		a.cancelled = true
		return
	}
	if i := slices.IndexFunc(m.queues[key], same); i >= 0 {
		m.addExpected(c, "T %s owner=%d", key, owner)
		m.queues[key] = slices.Delete(m.queues[key], i, i+1)
	}
}

// leave models Leave. The unproposed acquires of the session are removed.
func (m *slowModel) leave(c *client) {
	c.left = true
	if m.node.blocked == c {
		m.node.blocked, m.node.retry = nil, nil
	}
	for key, line := range m.queues {
		m.queues[key] = slices.DeleteFunc(line, func(a *slowAcquire) bool { return a.client == c })
	}
}

// drain models Drain.
func (m *slowModel) drain() {
	m.draining = true
	m.refuseAll()
	if m.node.blocked != nil && m.node.blockedAcquire {
		m.node.retry() // gets B
		m.node.blocked, m.node.retry = nil, nil
	}
}

// refuseAll expects B for all acquires that are not proposed.
func (m *slowModel) refuseAll() {
	for key, line := range m.queues {
		for _, a := range line {
			m.addExpected(a.client, "B %s owner=%d", a.key, a.owner)
		}
		delete(m.queues, key)
	}
}

// sealedEntry checks an entry when it is proposed. Any goroutine can call it, with the service's
// lock held.
func (m *slowModel) sealedEntry(e *lock.Entry) {
	m.node.sealedAt = m.now()
	if m.node.servingState != serving {
		m.setProblem("a node that does not serve sealed an entry")
	}
	if e.Elapsed != m.now() {
		m.setProblem("time of the entry: got %v, want %v", e.Elapsed, m.now())
	}
	freed := make(map[string]bool)
	m.sealedReleases = nil
	for _, c := range e.Commands {
		if c.Kind != lock.KindGrant {
			m.sealRelease(&c, freed)
		} else {
			m.sealGrant(&c, freed)
		}
	}
	if m.node.lenient {
		return
	}
	if len(m.releases) > 0 {
		m.setProblem("the entry lacks the release or renewal of %s %d", m.releases[0].key, m.releases[0].token)
	}
	for key, line := range m.queues {
		if _, held := m.current(key); len(line) > 0 && m.proposed[key] == nil && (!held || freed[key]) && !m.node.outcomeLost {
			m.setProblem("the entry has no grant of %s, although the key is free and has a waiter", key)
		}
	}
}

func (m *slowModel) sealRelease(c *lock.Command, freed map[string]bool) {
	i := slices.IndexFunc(m.releases, func(r *slowRelease) bool { return r.key == c.Key && r.token == c.Token && r.renew == c.Lease })
	if i < 0 {
		m.setProblem("the entry has an unexpected release or renewal of %s %d", c.Key, c.Token)
		return
	}
	if m.proposed[c.Key] != nil {
		m.setProblem("a release of %s comes after a grant of the same key", c.Key)
	}
	m.sealedReleases = append(m.sealedReleases, m.releases[i])
	m.releases = slices.Delete(m.releases, i, i+1)
	g, held := m.current(c.Key)
	m.sealedReleases[len(m.sealedReleases)-1].until = g.Deadline
	if held && g.Token == c.Token && c.Kind == lock.KindRelease {
		freed[c.Key] = true
	}
}

func (m *slowModel) sealGrant(c *lock.Command, freed map[string]bool) {
	line := m.queues[c.Key]
	g, held := m.current(c.Key)
	switch {
	case m.proposed[c.Key] != nil:
		m.setProblem("two proposed grants of %s", c.Key)
	case len(line) == 0 || line[0].owner != c.Owner:
		m.setProblem("owner %d gets %s, but is not first in the queue", c.Owner, c.Key)
	case held && !freed[c.Key] && !m.otherGrants[g.Token]: // the service can't know about other grants
		m.setProblem("a grant of %s is proposed, but the key is held", c.Key)
	default:
		m.proposed[c.Key], m.queues[c.Key] = line[0], line[1:]
	}
}

func (m *slowModel) setProblem(format string, args ...any) {
	if m.problem == "" {
		m.problem = fmt.Sprintf(format, args...)
	}
}

// committed expects the answers to the commands of an entry, before the service sends them.
func (m *slowModel) committed(e *lock.Entry, out *lock.Outcome) {
	m.node.outcomeLost = false
	releases := 0
	for i, c := range e.Commands {
		if c.Kind != lock.KindGrant {
			m.releaseDecided(m.sealedReleases[releases], out.Results[i])
			releases++
		} else {
			m.grantDecided(m.proposed[c.Key], out.Results[i])
		}
	}
	for _, p := range m.probes {
		m.addExpected(p.client, "N %s token=0", p.key)
	}
	m.probes, m.sealedReleases = nil, nil
}

func (m *slowModel) releaseDecided(r *slowRelease, result lock.Result) {
	letter := "N"
	switch result.Status {
	case lock.Released:
		letter = "R"
	case lock.Renewed:
		letter = "K"
		if r.until <= m.now() {
			m.otherGrants[r.token] = true // a new acquire may have found the key free
		}
	}
	switch {
	case r.forced:
		m.operator.expect(r, letter == "R", nil)
	case r.client != nil:
		m.addExpected(r.client, "%s %s token=%d", letter, r.key, r.token)
	}
}

func (m *slowModel) grantDecided(a *slowAcquire, result lock.Result) {
	delete(m.proposed, a.key)
	switch {
	case result.Status == lock.Granted && a.client.left:
		m.releases = append(m.releases, &slowRelease{key: a.key, token: result.Token})
	case result.Status == lock.Granted:
		m.addExpected(a.client, "A %s owner=%d token=%d", a.key, a.owner, result.Token)
	case a.client.left:
	case a.cancelled:
		m.addExpected(a.client, "T %s owner=%d", a.key, a.owner)
	case m.draining:
		m.addExpected(a.client, "B %s owner=%d", a.key, a.owner)
	case !a.waits || a.until <= m.now():
		m.addExpected(a.client, "T %s owner=%d", a.key, a.owner)
	default:
		m.queues[a.key] = slices.Insert(m.queues[a.key], 0, a)
	}
}

// pass advances the time, from one deadline to the next.
func (m *slowModel) pass(until time.Duration) {
	for {
		at := min(m.next(), until)
		m.w.sleepUntil(at)
		for key, line := range m.queues {
			m.queues[key] = slices.DeleteFunc(line, func(a *slowAcquire) bool {
				over := a.waits && a.until <= at
				if over {
					m.addExpected(a.client, "T %s owner=%d", a.key, a.owner)
				}
				return over
			})
		}
		m.checkElectedTimeout(at)
		if at == until {
			return
		}
	}
}

// next returns the next deadline: a timeout or, if no entry is in flight, the next due entry.
func (m *slowModel) next() time.Duration {
	at := never
	if end, ok := m.w.slow.NextDeadline(); ok && m.w.slow.inFlight == nil && m.node.servingState == serving {
		at = end
		if m.w.s.clustered {
			at = min(at, m.node.sealedAt+Tick)
		}
	}
	if m.now() < m.node.firstEntryAt && m.node.servingState == serving {
		at = m.node.firstEntryAt
	}
	if m.node.servingState == elected {
		at = min(at, m.node.timeout)
	}
	for _, line := range m.queues {
		for _, a := range line {
			if a.waits {
				at = min(at, a.until)
			}
		}
	}
	return at
}

// check compares the messages of all sessions with the expected ones. It also checks that nothing
// is stuck: without an entry in flight, no command and no waiter of a free key is left.
func (m *slowModel) check(t *rapid.T, clients []*client) {
	for _, c := range clients {
		var got []string
		for _, a := range c.take() {
			got = append(got, a.String())
		}
		want := m.expected[c]
		delete(m.expected, c)
		slices.Sort(got)
		slices.Sort(want)
		if maybe := m.node.optional[c]; maybe != "" && len(got) > len(want) {
			want = append(want, maybe)
			slices.Sort(want)
		}
		delete(m.node.optional, c)
		if !slices.Equal(got, want) {
			t.Fatalf("at %v: a session received\n\t%q\nwant\n\t%q", m.now(), got, want)
		}
	}
	if m.problem != "" {
		t.Fatalf("at %v: %s", m.now(), m.problem)
	}
	m.operator.check(t)
	if m.w.slow.inFlight == nil && m.now() >= m.node.firstEntryAt {
		if len(m.releases) > 0 || len(m.proposed) > 0 || len(m.probes) > 0 {
			t.Fatalf("at %v: commands are pending, but no entry is in flight", m.now())
		}
		for key, line := range m.queues {
			if _, held := m.current(key); len(line) > 0 && !held {
				t.Fatalf("at %v: %s is free, but has a waiter", m.now(), key)
			}
		}
	}
	m.w.check()
}

// However long entries take, each has exactly the right commands, and each session gets the right
// answers.
func TestServiceWithASlowProposer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			w.watchKeys()
			m := newSlowModel(w)
			m.node.servingState = serving
			clients := []*client{w.open(), w.open(), w.open()}
			actions := m.actions(clients)
			actions[""] = func(t *rapid.T) { m.check(t, clients) }
			t.Repeat(actions)
			m.finish(t, clients)
		})
	})
}

// finish advances the time until all leases and waits have ended.
func (m *slowModel) finish(t *rapid.T, clients []*client) {
	for range 1000 {
		commitOrPass(m)
	}
	m.check(t, clients)
	if m.w.slow.inFlight != nil || len(m.w.s.queues.byKey) > 0 || m.w.slow.Len() > 0 {
		t.Fatal("after all leases and waits have ended, an entry, queue or grant is left")
	}
}

// actions returns the random steps of the model tests.
func (m *slowModel) actions(clients []*client) map[string]func(*rapid.T) {
	w := m.w
	owner := uint64(0)

	aClient := rapid.Custom(func(t *rapid.T) *client { return clients[rapid.IntRange(0, 2).Draw(t, "client")] })
	aKey := rapid.SampledFrom([]string{"a", "a", "b", "c"})
	seconds := func(t *rapid.T, name string, from int) time.Duration {
		return time.Duration(rapid.IntRange(from, 5).Draw(t, name)) * time.Second
	}

	acquire := func(t *rapid.T) {
		owner++
		wait, lease := seconds(t, "wait", 0), seconds(t, "lease", 1)
		a := &slowAcquire{client: aClient.Draw(t, "client"), owner: owner, key: aKey.Draw(t, "key"), wait: wait, waits: wait > 0}
		m.acquire(a)
		m.call(a.client, true, func() {
			w.s.Acquire(a.client.session, Acquire{Key: a.key, Owner: a.owner, Wait: wait, Lease: lease})
		})
	}
	release := func(t *rapid.T) {
		r := &slowRelease{client: aClient.Draw(t, "client"), key: aKey.Draw(t, "key")}
		r.token = rapid.Uint64Range(1, owner+1).Draw(t, "token")
		if g, held := m.current(r.key); held && rapid.IntRange(0, 3).Draw(t, "exact") > 0 {
			r.token = g.Token
		}
		m.release(r)
		m.call(r.client, false, func() { w.s.Release(r.client.session, r.key, r.token) })
	}
	renew := func(t *rapid.T) {
		r := &slowRelease{client: aClient.Draw(t, "client"), key: aKey.Draw(t, "key"), renew: seconds(t, "lease", 1)}
		r.token = rapid.Uint64Range(1, owner+1).Draw(t, "token")
		if g, held := m.current(r.key); held && rapid.IntRange(0, 3).Draw(t, "exact") > 0 {
			r.token = g.Token
		}
		m.release(r)
		m.call(r.client, false, func() { w.s.Renew(r.client.session, r.key, r.token, r.renew) })
	}
	cancel := func(t *rapid.T) {
		c, key, which := aClient.Draw(t, "client"), aKey.Draw(t, "key"), rapid.Uint64Range(0, owner+1).Draw(t, "owner")
		line := slices.Clone(m.queues[key])
		if a := m.proposed[key]; a != nil {
			line = append(line, a)
		}
		if n := len(line); n > 0 && rapid.IntRange(0, 3).Draw(t, "exact") > 0 {
			a := line[rapid.IntRange(0, n-1).Draw(t, "waiting")]
			c, which = a.client, a.owner
		}
		if c.left {
			t.Skip("the session has left")
		}
		m.cancel(c, key, which)
		m.call(c, false, func() { w.s.Cancel(c.session, key, which) })
	}
	commit := func(t *rapid.T) {
		e := w.slow.inFlight
		if e == nil {
			t.Skip("no entry in flight")
		}
		m.commit(e)
	}
	return map[string]func(*rapid.T){

		"acquire": acquire, "acquire ": acquire,
		"release": release, "release ": release,
		"renew": renew, "cancel": cancel,
		"commit": commit, "commit ": commit,
		"probe": func(t *rapid.T) {
			r := &slowRelease{client: aClient.Draw(t, "client"), key: aKey.Draw(t, "key")}
			m.release(r)
			m.call(r.client, false, func() { w.s.Release(r.client.session, r.key, 0) })
		},
		"pass": func(t *rapid.T) {
			d := time.Duration(rapid.Int64Range(0, int64(2*time.Second)).Draw(t, "time"))
			if next := m.next(); next != never && rapid.Bool().Draw(t, "to the next end") {
				d = next - m.now() - rapid.SampledFrom([]time.Duration{0, 1}).Draw(t, "before it")
			}
			m.pass(m.now() + max(d, 0))
		},
		"force": func(t *rapid.T) {
			r := &slowRelease{forced: true, key: aKey.Draw(t, "key"), token: rapid.Uint64Range(0, owner+1).Draw(t, "token")}
			if g, held := m.current(r.key); held && rapid.IntRange(0, 3).Draw(t, "exact") > 0 {
				r.token = g.Token
			}
			m.force(r)
		},
		"drop": func(t *rapid.T) { m.drop(t, aKey.Draw(t, "key")) },
		"leave": func(t *rapid.T) {
			i := rapid.IntRange(0, 2).Draw(t, "client")
			m.leave(clients[i])
			clients[i].leave()
			m.check(t, clients)
			clients[i] = m.open()
		},
		"a grant from elsewhere": func(t *rapid.T) {
			key := aKey.Draw(t, "key")
			if _, held := m.current(key); held || w.slow.inFlight == nil {
				t.Skip("held, or no entry in flight")
			}
			m.otherGrants[w.slow.grantElsewhere(key, seconds(t, "lease", 1))] = true
			w.s.missMarks() // as after a lost entry
		},
		"drain": func(t *rapid.T) {
			if rapid.IntRange(0, 30).Draw(t, "really") < 30 {
				t.Skip("not yet")
			}
			m.drain()
			w.s.Drain()
			synctest.Wait()
		},
	}
}

// commitOrPass commits the entry in flight, or advances the time to the next deadline.
func commitOrPass(m *slowModel) {
	if e := m.w.slow.inFlight; e != nil {
		m.commit(e)
	} else if next := m.next(); next != never {
		m.pass(max(next, m.now()))
	}
}
