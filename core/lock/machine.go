package lock

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// MaxEnded bounds how many expired grants an entry removes from the table before its
// commands run. So applying an entry takes well under a millisecond, even if 100,000 leases
// expire at once. Later entries remove the others, which are not current in the meantime.
const MaxEnded = 256

// MaxToken is the last token. The counter never wraps.
const MaxToken = math.MaxUint64

// Machine is the replicated state: the current grants, the job records, the token counter, the members,
// the identity and the feature level. It is not safe for concurrent use.
type Machine struct {
	clock     clock
	tokens    tokens
	level     uint32
	members   members
	lineage   Lineage
	lostAt    time.Duration // see loss.go
	restored  bool          // see JustRestored
	issued    issued
	expiries  expiries
	grants    map[string]*grant // of several rows of a key, the one that sets the limit
	groups    map[string]*group
	jobs      jobs
	leases    due.Queue[*grant]
	ages      ages
	hasher    hasher
	cooldowns cooldowns
	overdue   time.Duration // set by KindOverdue for the rest of its entry
	changes   []Change      // of the current entry
	outcome   *Outcome      // of the current entry; nil between entries
	staged    parts         // of a backup so far
	decoded   *Machine      // staged, if DecodeStaged has read it; else nil

	graceCauses GraceCause // of the last grace period; see GraceCauses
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
	terms    *terms // may be nil

	older, newer *grant // links of Machine.ages
}

func (g *grant) token() uint64 { return g.Order() }

// New returns an empty machine. It grants nothing until an entry starts the first epoch.
func New() *Machine {
	return &Machine{level: firstLevel, grants: make(map[string]*grant), groups: make(map[string]*group)}
}

// Apply applies an entry and stores the results in out, whose slices it reuses. Leases that
// have expired at the entry's time end before the commands run.
func (m *Machine) Apply(e *Entry, out *Outcome) {
	out.Results, out.Ended, out.Cooled = out.Results[:0], out.Ended[:0], out.Cooled[:0]
	out.Intervened, out.Runs, out.Dropped = out.Intervened[:0], out.Runs[:0], out.Dropped[:0]
	m.outcome = out
	m.changes = slices.Grow(out.Changes[:0], len(e.Commands))
	if e.First != 0 {
		m.tokens.seed(e.First)
		m.clock.begin(e.Elapsed)
	} else {
		before := m.clock.now
		m.clock.advance(e.Epoch, e.Elapsed)
		if m.clock.now-before >= minOutage { // the leader was suspended, or no job has a Plan
			m.markOutage(before+m.jobs.wallOffset, m.clock.now+m.jobs.wallOffset)
		}
	}
	out.Epoch, out.Now = m.clock.epoch, m.clock.now
	if !e.onlyClock() {
		m.endExpired(out)
	}
	for i := range e.Commands {
		out.Results = append(out.Results, m.apply(&e.Commands[i], out))
	}
	m.overdue, m.outcome = 0, nil
	out.Changes, m.changes = m.changes, nil
	if e.First != 0 { // its commands may have restored or recovered
		m.tokens.seed(e.First)
		m.staged, m.decoded, out.Now = parts{}, nil, m.clock.now
		m.noteOutage(e.First)
	}
}

// onlyClock reports whether an entry has nothing but KindClock. It changes only the token counter, so its proposer
// can ignore the outcome.
func (e *Entry) onlyClock() bool { return len(e.Commands) == 1 && e.Commands[0].Kind == KindClock }

func (m *Machine) endExpired(out *Outcome) {
	m.sweep(out)
	if m.jobs.pauses.any() {
		m.endPauses(&m.jobs.pauses.deadlines, m.clock.now, out)
	}
	m.endSilentRuns()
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
		if m.find(m.grants[g.key], g.token(), Claim{}) != g {
			panic("lock: the heap contains a grant that is not in the table")
		}
		m.expire(g, out)
	}
}

// expire ends a lease or a cooldown whose time is over.
func (m *Machine) expire(g *grant, out *Outcome) {
	if g.cooling() {
		out.Cooled = append(out.Cooled, g.key)
	} else {
		m.noteExpiry(g)
		ended := g.export()
		ended.Job = m.endRun(g, Report{Ending: Lost}, 0)
		out.Ended = append(out.Ended, ended)
	}
	m.end(g, afterExpiry, 0, 0)
}

// row returns the key's current grant or cooldown, or nil. It first ends what has expired.
func (m *Machine) row(key string, out *Outcome) *grant {
	g := m.grants[key]
	for g != nil && m.expired(g) {
		m.expire(g, out)
		g = m.grants[key]
	}
	return g
}

// findCurrent is find, but first ends the row if it has expired. first is the result of row.
func (m *Machine) findCurrent(first *grant, token uint64, claim Claim, out *Outcome) *grant {
	g := m.find(first, token, claim)
	if g != nil && m.expired(g) {
		m.expire(g, out)
		return nil
	}
	return g
}

func (m *Machine) raiseLevel(level uint32) {
	before := m.level
	if level > before {
		m.level = level
		m.splitRooms(before)
	}
}

func (m *Machine) apply(c *Command, out *Outcome) Result {
	m.raiseLevel(c.Kind.Level())
	if c.Kind.Grants() {
		return m.grant(c, out)
	}
	switch c.Kind {
	case KindRelease, KindCool, KindFinish, KindInterrupt:
		return m.release(c)
	case KindRenew:
		return m.renew(c)
	case KindReserve:
		return m.reserve(c)
	case KindFinishInTime:
		return m.finishInTime(c, out)
	case KindRevoke:
		return m.revoke(c, out)
	case KindOverdue:
		m.endOverdue(c.Wall, out)
		return Result{Status: Done}
	case KindAwait, KindAsk:
		return Result{Status: m.await(c)}
	case KindReset, KindForget, KindClear, KindRemove:
		return Result{Status: m.reset(c)}
	case KindStop:
		return Result{Status: m.stop(c, out)}
	case KindPause:
		return Result{Status: m.pause(c, out)}
	case KindResume:
		return Result{Status: m.resume(c, out)}
	case KindDescribe:
		return Result{Status: m.describe(c)}
	case KindNotice:
		return Result{Status: m.notice(c)}
	case KindWatch, KindReport:
		return m.watch(c)
	case KindGiveUp:
		return Result{Status: m.giveUp(c)}
	case KindDeclare:
		return Result{Status: m.declare(c)}
	case KindWithdraw:
		return Result{Status: m.withdraw(c)}
	case KindLeave:
		return Result{Status: m.leave(c, out)}
	case KindMember:
		return Result{Status: m.members.apply(c.Member)}
	case KindLevel:
		m.raiseLevel(c.Level)
		return Result{Status: Done}
	case KindLife:
		return Result{Status: m.beginLife(c.Lineage, out)}
	case KindClock:
		m.tokens.follow(c.Token)
		return Result{Status: Done}
	case KindLoss:
		m.lostAt = c.Wall
		return Result{Status: Done}
	case KindRecover:
		m.recover(m.allowForRestore(*c.Recovery))
		m.doubt(c.Recovery)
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
	first, slots := m.row(c.Key, out), c.share().Slots
	switch g := m.findCurrent(first, 0, c.Claim, out); {
	case g == nil:
	case c.Attempt <= g.terms.attempt, max(slots, 1) != max(g.share().Slots, 1):
		return Result{Status: Superseded}
	case !g.cooling():
		return m.reclaim(g, c)
	default: // the grant has expired without arriving, so its minimum is void
		m.remove(g)
		first = nil
	}
	if status := m.checkJob(c); status != 0 {
		return Result{Status: status}
	}
	if m.stillPaused(c.Key, out) {
		if c.isJob() {
			m.await(c)
		}
		return Result{Status: Held}
	}
	if !m.fits(first, slots) {
		return Result{Status: Held}
	}
	token, ok := m.tokens.take()
	if !ok {
		return Result{Status: Exhausted}
	}
	m.issued.add(token)
	m.restored = false
	g := &grant{key: c.Key, owner: c.Owner, holder: c.Holder, since: m.clock.now, lease: c.Lease, terms: m.termsOf(c)}
	m.add(g, m.clock.now+c.Lease, token)
	isRun := m.startRun(c, token)
	return Result{Status: Granted, Token: token, Job: isRun}
}

func (m *Machine) release(c *Command) Result {
	g := m.current(c.Key, c.Token)
	if g == nil {
		if m.repeated(c) {
			return Result{Status: Cooling}
		}
		return m.notCurrent(c)
	}
	if c.Cooldown > 0 && g.shared() {
		return Result{Status: Refused}
	}
	r := m.result(g, Released)
	r.Lease, r.Unrenewed = g.lease, max(0, g.lease-(g.DueAt()-m.clock.now))
	r.Job = m.endRun(g, cmp.Or(c.Report, Report{Ending: Finished}), c.Wall)
	r.Left = m.end(g, afterRelease, c.Cooldown, c.Wall)
	return r
}

// repeated reports whether the report or the cooldown of a release is already in effect.
func (m *Machine) repeated(c *Command) bool {
	reports := c.Kind == KindFinish || c.Kind == KindInterrupt || c.Kind == KindFinishInTime
	if run, known := m.Job(c.Key).EndedRun(c.Token); known && reports {
		return run.Report == c.Report
	}
	g := m.grants[c.Key]
	return c.Kind != KindRelease && g != nil && g.token() == c.Token && g.allTerms().phase == afterRelease
}

func (m *Machine) renew(c *Command) Result {
	old := m.current(c.Key, c.Token)
	if m.clock.graceEnd != 0 && old != nil && old.reserved() {
		return Result{Status: InGracePeriod}
	}
	if old == nil || old.DueAt() <= m.clock.doubtEnd {
		return m.notCurrent(c)
	}
	return m.extend(old, old.with(old.terms), c.Lease)
}

// extend replaces a grant by its copy g, with a new lease.
func (m *Machine) extend(old, g *grant, lease time.Duration) Result {
	g.lease = lease
	g.renewals++
	m.replace(old, g, max(old.DueAt(), m.clock.now+lease))
	r := m.result(g, Renewed)
	r.Left = g.DueAt() - m.clock.now
	return r
}

// replace puts a row in the place of one with the same key, token and phase.
func (m *Machine) replace(old, g *grant, deadline time.Duration) {
	if !g.cooling() {
		m.ages.replace(old, g)
	}
	m.hasher.remove(old)
	m.leases.Remove(old)
	m.leases.Add(g, deadline, old.token())
	m.index(g)
	m.hasher.add(g)
}

// current returns the grant of the key if it has this token and has not expired, or nil.
func (m *Machine) current(key string, token uint64) *grant {
	g := m.find(m.grants[key], token, Claim{})
	if g == nil || g.cooling() || m.expired(g) {
		return nil
	}
	return g
}

// result returns the result of releasing or renewing the grant.
func (m *Machine) result(g *grant, s Status) Result {
	return Result{
		Status: s, Slots: g.share().Slots, Owner: g.owner, Holder: g.holder, Held: m.clock.now - g.since, Renewals: g.renewals,
		Stop: g.stop(), Reserved: g.reserved(),
	}
}

// add adds a row to the table. The token of a grant must be higher than those of all other grants.
func (m *Machine) add(g *grant, deadline time.Duration, token uint64) {
	m.leases.Add(g, deadline, token)
	m.index(g)
	m.changes = append(m.changes, Change{g.key, 1})
	m.hasher.add(g)
	if g.cooling() {
		m.cooldowns.add(g)
	} else {
		m.ages.add(g)
	}
}

func (m *Machine) remove(g *grant) {
	m.hasher.remove(g)
	m.leases.Remove(g)
	m.unindex(g)
	m.changes = append(m.changes, Change{g.key, -1})
	if g.cooling() {
		m.cooldowns.remove(g)
	} else {
		m.ages.remove(g)
	}
}

// expired reports whether the lease or the cooldown is over. The row is not current then, even if it
// is still in the table.
func (m *Machine) expired(g *grant) bool {
	return g.DueAt() <= m.clock.now || g.cooling() && g.terms.wallEnd <= m.overdue
}

func (g *grant) export() Grant {
	t := g.allTerms()
	return Grant{
		Key: g.key, Token: g.token(), Owner: g.owner, Holder: g.holder,
		Since: g.since, Deadline: g.DueAt(), Lease: g.lease, Renewals: g.renewals,
		Claim: t.claim, Cooling: g.cooling(), WallEnd: t.wallEnd, Share: g.share(), Stoppable: t.stoppable, Stop: t.stop,
		Reserved: t.reserved,
	}
}
