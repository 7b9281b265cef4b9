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

// nodeModel is the part of slowModel that models the serving state of the node.
type nodeModel struct {
	servingState servingState
	leader       string
	timeout      time.Duration
	sealedAt     time.Duration
	firstEntryAt time.Duration
	outcomeLost  bool          // an entry was lost, and no entry has been applied since
	lost         []*lock.Entry // lost entries that may still be applied, before the next one
	lenient      bool          // the next entry may lack the latest request

	// The one request that is blocked until the elected node serves.
	blocked        *client
	blockedAcquire bool
	retry          func() // models the request again

	ended    map[*client]bool
	optional map[*client]string // a message that the session may or may not receive
}

// open opens a session and expects its first message.
func (m *slowModel) open() *client {
	c := m.w.open()
	if at := m.node.servingState; m.node.leader != "" && (at == serving || at == following) {
		m.addExpected(c, "L %s", m.node.leader)
	}
	return c
}

// call calls the service, from another goroutine if the call will block.
func (m *slowModel) call(c *client, acquires bool, call func()) {
	if m.node.blocked == c {
		m.node.blockedAcquire = acquires
		go func() {
			call()
			c.Flush()
		}()
	} else {
		call()
		c.Flush()
	}
	synctest.Wait()
}

// notServed models a request to a node that does not serve. It returns false if the node serves.
// Otherwise, if the node serves later, again models the request then.
func (m *slowModel) notServed(c *client, again func()) bool {
	switch m.node.servingState {
	case serving:
		return false
	case elected:
		m.node.blocked, m.node.retry = c, again
	case stalled:
		m.expectEnd(c, "E not_active")
	default:
		m.expectEnd(c, m.endNotice())
	}
	return true
}

// endNotice returns the notice with which the node ends a session that it does not serve.
func (m *slowModel) endNotice() string {
	switch {
	case m.node.servingState == following && m.node.leader != "":
		return "M " + m.node.leader
	case m.draining:
		return "E not_active"
	}
	return "E no_leader"
}

func (m *slowModel) expectEnd(c *client, word string) {
	if c != nil && !c.left && !m.node.ended[c] {
		m.node.ended[c] = true
		m.addExpected(c, "%s", word)
	}
}

func (m *slowModel) commit(e *lock.Entry) {
	m.applyLost(true)
	m.w.commit(func(out *lock.Outcome) { m.committed(e, out) })
}

// applyLost applies the lost entries, or discards them.
func (m *slowModel) applyLost(applied bool) {
	for _, e := range m.node.lost {
		if !applied {
			continue
		}
		out, _ := m.w.slow.Proposer.Propose(e)
		for _, r := range out.Results {
			if r.Status == lock.Granted {
				m.otherGrants[r.Token] = true // the next waiter may already be ready
			}
		}
	}
	m.node.lost = nil
}

// forget models an entry in flight whose outcome stays unknown. Operators get the error why. It
// returns the sessions that end, and the releases that the service proposes again.
func (m *slowModel) forget(why error) (owing []*client, own []*slowRelease) {
	for key, a := range m.proposed {
		owing = append(owing, a.client)
		delete(m.proposed, key)
	}
	for _, r := range m.sealedReleases {
		switch {
		case r.forced:
			m.operator.expect(r, false, why)
		case r.client == nil:
			own = append(own, r)
		default:
			owing = append(owing, r.client)
		}
	}
	m.sealedReleases, m.probes = nil, nil
	return owing, own
}

func (m *slowModel) endAll(clients []*client) {
	for _, c := range clients {
		m.expectEnd(c, m.endNotice())
	}
}

// lose models Lost. The entry was applied, or is applied later, or never.
func (m *slowModel) lose(t *rapid.T) {
	if m.w.slow.inFlight == nil {
		t.Skip("no entry in flight")
	}
	for _, c := range m.w.slow.inFlight.Commands {
		if c.Kind == lock.KindRenew {
			m.otherGrants[c.Token] = true // the old lease may end and the next waiter be ready before the renewal is applied
		}
	}
	owing, own := m.forget(ErrUnknown)
	m.endAll(owing)
	m.releases = append(m.releases, own...)
	m.node.outcomeLost = true
	switch rapid.SampledFrom([]string{"never", "now", "later"}).Draw(t, "applied") {
	case "now":
		m.applyLost(true)
		m.w.lose(true)
	case "later":
		m.node.lost = append(m.node.lost, m.w.slow.inFlight)
		m.w.lose(false)
	default:
		m.w.lose(false)
	}
}

// refuse models Refused.
func (m *slowModel) refuse(t *rapid.T) {
	if m.w.slow.inFlight == nil {
		t.Skip("no entry in flight")
	}
	for key, a := range m.proposed {
		letter := "B"
		if a.cancelled {
			letter = "T"
		}
		m.addExpected(a.client, "%s %s owner=%d", letter, key, a.owner)
		delete(m.proposed, key)
	}
	for _, p := range m.probes {
		m.addExpected(p.client, "N %s token=0", p.key)
	}
	m.probes = nil
	owing, own := m.forget(ErrNotServing)
	m.endAll(owing)
	m.releases = append(m.releases, own...)
	m.w.refuse()
}

// stopServing models a change to a state in which the node does not serve.
func (m *slowModel) stopServing(to servingState, leader string, clients []*client) {
	was := m.node
	m.node.servingState, m.node.leader = to, leader
	var owing []*client
	if was.servingState == serving {
		owing, _ = m.forget(ErrUnknown)
		for _, r := range m.releases {
			switch {
			case r.forced:
				m.operator.expect(r, false, ErrNotServing)
			case r.client != nil:
				owing = append(owing, r.client)
			}
		}
		m.releases, m.node.outcomeLost = nil, false
		m.refuseAll()
		m.endAll(owing)
	}
	if c := was.blocked; c != nil {
		m.node.blocked, m.node.retry = nil, nil
		m.expectEnd(c, m.endNotice())
		if leader != "" {
			m.node.optional[c] = fmt.Sprintf("%v L %s", m.now(), leader)
		}
	}
	if leader != "" && (leader != was.leader || to != was.servingState) {
		m.expectLeader(clients, leader)
	}
}

// expectLeader expects that all sessions receive the leader's address.
func (m *slowModel) expectLeader(clients []*client, leader string) {
	for _, c := range clients {
		if !m.node.ended[c] {
			m.addExpected(c, "L %s", leader)
		}
	}
}

func (m *slowModel) follow(t *rapid.T, clients []*client) {
	leader := rapid.SampledFrom([]string{"", "n1", "n2"}).Draw(t, "leader")
	applied := rapid.Bool().Draw(t, "applied")
	m.stopServing(following, leader, clients)
	m.applyLost(applied)
	m.w.changeState(applied, func() { m.w.s.Follow(leader) })
}

func (m *slowModel) elect(t *rapid.T, clients []*client) {
	applied := rapid.Bool().Draw(t, "applied")
	if m.node.servingState == elected || m.node.servingState == stalled {
		m.w.s.Elected()
		return
	}
	m.stopServing(elected, "", clients)
	m.node.timeout = m.now() + ElectedTimeout
	m.applyLost(applied)
	m.w.changeState(applied, m.w.s.Elected)
}

// lead models Lead. The blocked request is processed then.
func (m *slowModel) lead(clients []*client, addr string) {
	if m.node.servingState != serving || m.node.leader != addr {
		m.expectLeader(clients, addr)
	}
	if m.node.servingState != serving {
		m.node.sealedAt = m.now()
	}
	if m.node.servingState == elected {
		m.node.firstEntryAt = m.now() + startPause(m.now()-m.node.timeout+ElectedTimeout)
	}
	m.node.servingState, m.node.leader = serving, addr
	if request := m.node.retry; request != nil {
		m.node.blocked, m.node.retry = nil, nil
		request()
		m.node.lenient = true
	}
	m.w.s.Lead(addr)
	synctest.Wait()
	m.node.lenient = false
}

// checkElectedTimeout models the end of ElectedTimeout, if that is reached at the given time.
func (m *slowModel) checkElectedTimeout(at time.Duration) {
	if m.node.servingState != elected || at < m.node.timeout {
		return
	}
	m.node.servingState = stalled
	if c := m.node.blocked; c != nil {
		m.node.blocked, m.node.retry = nil, nil
		m.expectEnd(c, "E not_active")
	}
}

// No waiter is lost, whatever clients request, however often the leader changes, and whichever
// entries are lost or refused. Each acquire is answered in the order of the queue, or its session
// ends.
func TestClusteredServiceAgreesWithModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			w := newCluster(t, DefaultLimits(), nil)
			w.watchKeys()
			m := newSlowModel(w)
			m.node.ended, m.node.optional = make(map[*client]bool), make(map[*client]string)
			clients := []*client{w.open(), w.open(), w.open()}
			m.lead(clients, "self")
			actions := m.actions(clients)
			for name, act := range actions {
				actions[name] = func(t *rapid.T) {
					if m.node.blocked != nil && slices.Contains([]string{"acquire", "acquire ", "release", "release ", "renew", "cancel", "probe"}, name) {
						t.Skip("a request is blocked")
					}
					act(t)
				}
			}
			actions["follow"] = func(t *rapid.T) { m.follow(t, clients) }
			actions["elected"] = func(t *rapid.T) { m.elect(t, clients) }
			for _, name := range []string{"lead", "lead "} {
				actions[name] = func(t *rapid.T) {
					m.lead(clients, rapid.SampledFrom([]string{"self", "self", "renamed"}).Draw(t, "addr"))
				}
			}
			actions["lose"] = m.lose
			actions["refuse"] = m.refuse
			actions[""] = func(t *rapid.T) {
				m.check(t, clients)
				for i, c := range clients {
					if m.node.ended[c] {
						m.leave(c)
						c.leave()
						clients[i] = m.open()
					}
				}
				m.check(t, clients)
			}
			t.Repeat(actions)
			m.lead(clients, "self")
			m.finish(t, clients)
			if n := w.s.QueuedCommands(); n != 0 {
				t.Fatalf("commands left for the next entry: got %d, want none", n)
			}
		})
	})
}
