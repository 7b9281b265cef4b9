package lock

import (
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// MaxEnded bounds how many expired grants an entry removes from the table before its
// commands run. So applying an entry takes well under a millisecond, even if 100,000 leases
// expire at once. Later entries remove the others, which are not current in the meantime.
const MaxEnded = 256

// MaxToken is the last token. The counter never wraps.
const MaxToken = math.MaxUint64

// Machine is the replicated state: the current grants, the token counter, the members and
// the feature level. It is not safe for concurrent use.
type Machine struct {
	clock   clock
	tokens  tokens
	level   uint32
	members members
	grants  map[string]*grant
	leases  due.Queue[*grant]
	ages    ages
	hasher  hasher
	staged  []byte // the parts of a backup so far
}

// grant is a row of the lock table. Snapshots share it with the machine, so it never
// changes, except for its links in the heap and in the list. A renewal replaces it.
type grant struct {
	due.Slot // due when the lease expires, ordered by token
	key      string
	owner    uint64
	holder   Holder
	since    time.Duration // time of the grant
	lease    time.Duration // as requested last
	renewals uint64

	older, newer *grant // links of Machine.ages
}

func (g *grant) token() uint64 { return g.Order() }

// New returns an empty machine. It grants nothing until an entry starts the first epoch.
func New() *Machine {
	return &Machine{level: firstLevel, grants: make(map[string]*grant)}
}

// Apply applies an entry and stores the results in out, whose slices it reuses. Leases that
// have expired at the entry's time end before the commands run.
func (m *Machine) Apply(e *Entry, out *Outcome) {
	out.Results, out.Ended = out.Results[:0], out.Ended[:0]
	if e.First != 0 {
		m.tokens.seed(e.First)
		m.clock.begin(e.Elapsed)
	} else {
		m.clock.advance(e.Epoch, e.Elapsed)
	}
	out.Epoch, out.Now = m.clock.epoch, m.clock.now
	m.sweep(out)
	for i := range e.Commands {
		out.Results = append(out.Results, m.apply(&e.Commands[i], out))
	}
	if e.First != 0 { // its commands may have restored or recovered
		m.tokens.seed(e.First)
		m.staged, out.Now = nil, m.clock.now
	}
}

// sweep removes expired grants from the table, in the order of their deadlines and then of
// their tokens. The order matters because of MaxEnded: every replica must remove the same
// grants, even if it started from a snapshot.
func (m *Machine) sweep(out *Outcome) {
	for range MaxEnded {
		g, ok := m.leases.First()
		if !ok || !m.expired(g) {
			return
		}
		if m.grants[g.key] != g {
			panic("lock: the heap contains a grant that is not in the table")
		}
		m.remove(g)
		out.Ended = append(out.Ended, g.export())
	}
}

func (m *Machine) apply(c *Command, out *Outcome) Result {
	switch c.Kind {
	case KindGrant:
		return m.grant(c, out)
	case KindRelease:
		return m.release(c)
	case KindRenew:
		return m.renew(c)
	case KindMember:
		return Result{Status: m.members.apply(c.Member)}
	case KindLevel:
		m.level = max(m.level, c.Level)
		return Result{Status: Done}
	}
	m.level = max(m.level, RecoveryLevel)
	switch c.Kind {
	case KindRecover:
		m.recover(c.Recovery)
		return Result{Status: Done}
	case KindStage:
		return Result{Status: m.stage(c.Part)}
	case KindRestore:
		return Result{Status: m.restore(c.Recovery)}
	}
	panic("lock: unknown kind of command")
}

func (m *Machine) grant(c *Command, out *Outcome) Result {
	if m.clock.graceEnd != 0 {
		return Result{Status: InGracePeriod}
	}
	if g := m.grants[c.Key]; g != nil {
		if !m.expired(g) {
			return Result{Status: Held}
		}
		m.remove(g)
		out.Ended = append(out.Ended, g.export())
	}
	token, ok := m.tokens.take()
	if !ok {
		return Result{Status: Exhausted}
	}
	g := &grant{key: c.Key, owner: c.Owner, holder: c.Holder, since: m.clock.now, lease: c.Lease}
	m.add(g, m.clock.now+c.Lease, token)
	return Result{Status: Granted, Token: token}
}

func (m *Machine) release(c *Command) Result {
	g := m.current(c.Key, c.Token)
	if g == nil {
		return Result{Status: NotCurrent}
	}
	m.remove(g)
	return m.result(g, Released)
}

func (m *Machine) renew(c *Command) Result {
	old := m.current(c.Key, c.Token)
	if old == nil {
		return Result{Status: NotCurrent}
	}
	g := &grant{
		key: old.key, owner: old.owner, holder: old.holder, since: old.since, lease: c.Lease, renewals: old.renewals + 1,
	}
	m.grants[g.key] = g
	m.ages.replace(old, g)
	m.hasher.remove(old)
	m.leases.Remove(old)
	m.leases.Add(g, max(old.DueAt(), m.clock.now+c.Lease), old.token())
	m.hasher.add(g)
	r := m.result(g, Renewed)
	r.Left = g.DueAt() - m.clock.now
	return r
}

// current returns the grant of the key if it has this token and has not expired, or nil.
func (m *Machine) current(key string, token uint64) *grant {
	g := m.grants[key]
	if g == nil || g.token() != token || m.expired(g) {
		return nil
	}
	return g
}

// result returns the result of releasing or renewing the grant.
func (m *Machine) result(g *grant, s Status) Result {
	return Result{Status: s, Owner: g.owner, Holder: g.holder, Held: m.clock.now - g.since, Renewals: g.renewals}
}

// add adds a grant to the table. Its token must be higher than all others there.
func (m *Machine) add(g *grant, deadline time.Duration, token uint64) {
	m.grants[g.key] = g
	m.ages.add(g)
	m.leases.Add(g, deadline, token)
	m.hasher.add(g)
}

func (m *Machine) remove(g *grant) {
	m.hasher.remove(g)
	m.leases.Remove(g)
	m.ages.remove(g)
	delete(m.grants, g.key)
}

// expired reports whether the lease is over. The grant is not current then, even if it is
// still in the table.
func (m *Machine) expired(g *grant) bool { return g.DueAt() <= m.clock.now }

func (g *grant) export() Grant {
	return Grant{
		Key: g.key, Token: g.token(), Owner: g.owner, Holder: g.holder,
		Since: g.since, Deadline: g.DueAt(), Lease: g.lease, Renewals: g.renewals,
	}
}
