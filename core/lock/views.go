package lock

import (
	"iter"
	"maps"
	"time"
)

// Current returns the current grant of the key, or its cooldown. If the key is not held exclusively,
// that is the grant that sets the limit, with the number of Holders and a Deadline that is never reached.
func (m *Machine) Current(key string) (Grant, bool) {
	g := m.grants[key]
	if g != nil && g.shared() {
		all := g.export()
		all.Holders, all.Deadline = m.rows(g), maxTime
		return all, true
	}
	if g != nil && m.expired(g) && g.allTerms().minimum > m.clock.now { // no entry has removed it yet
		rest := g.export()
		rest.Cooling, rest.Deadline, rest.Reserved = true, g.terms.minimum, false
		return rest, true
	}
	if g == nil || m.expired(g) {
		return Grant{}, false
	}
	return g.export(), true
}

// Grant returns the grant with this token. It may have expired, like those of Holders.
func (m *Machine) Grant(key string, token uint64) (Grant, bool) {
	if g := m.find(m.grants[key], token, Claim{}); g != nil && !g.cooling() {
		return g.export(), true
	}
	return Grant{}, false
}

// Rows iterates over the keys, with their numbers of grants and cooldowns. These add up to Len.
func (m *Machine) Rows() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for key, g := range m.grants {
			if !yield(key, m.rows(g)) {
				return
			}
		}
	}
}

// Len returns the number of grants and cooldowns. It includes expired grants that no entry
// has removed yet.
func (m *Machine) Len() int { return m.leases.Len() }

// Held is Len without the cooldowns.
func (m *Machine) Held() int { return m.Len() - m.cooldowns.ends.Len() }

// Grants returns a copy of the grants in the table, in no particular order. It includes
// expired grants that no entry has removed yet.
func (m *Machine) Grants() []Grant {
	list := make([]Grant, 0, m.Len())
	for g := range m.leases.All() {
		list = append(list, g.export())
	}
	return list
}

// Oldest returns the keys of the oldest grants in the table, oldest first and at most
// limit. Its cost depends only on limit and on the holders of these keys.
func (m *Machine) Oldest(limit int) []string {
	var keys []string
	for g := m.ages.oldest; g != nil && len(keys) < limit; g = g.newer {
		if !g.shared() || m.groups[g.key].ages.Front().Value.(*seat).grant == g {
			keys = append(keys, g.key)
		}
	}
	return keys
}

// Keys iterates over the keys in the table, in no particular order. Entries may be applied
// during the iteration. It may or may not include keys that they add or remove.
func (m *Machine) Keys() iter.Seq[string] { return maps.Keys(m.grants) }

// Now returns the machine's time at the latest entry.
func (m *Machine) Now() time.Duration { return m.clock.now }

// Epoch returns the number of the latest epoch, or 0 before the first.
func (m *Machine) Epoch() uint64 { return m.clock.epoch }

// Elapsed returns the elapsed time of the latest epoch at its latest entry.
func (m *Machine) Elapsed() time.Duration { return m.clock.elapsed }

// NextDeadline returns the machine time at which the next lease, cooldown or pause or the grace period ends, or the
// table gives a watched run up.
func (m *Machine) NextDeadline() (time.Duration, bool) {
	next, running := m.leases.Next()
	if grace, inGrace := m.GraceUntil(); inGrace {
		next, running = earlier(next, running, grace), true
	}
	if pause, paused := m.jobs.pauses.deadlines.Next(); paused {
		next, running = earlier(next, running, pause), true
	}
	if report, watched := m.jobs.watched.Next(); watched {
		next, running = earlier(next, running, report), true
	}
	return next, running
}

// earlier returns the earlier of two times, of which the first may not exist.
func earlier(a time.Duration, exists bool, b time.Duration) time.Duration {
	if exists {
		return min(a, b)
	}
	return b
}

// GraceUntil returns the machine time at which the grace period after a restore or a
// recovery ends. It returns false if there is none.
func (m *Machine) GraceUntil() (time.Duration, bool) { return m.clock.graceEnd, m.clock.graceEnd != 0 }

// NextToken returns the token of the next grant. It returns 0 before the first epoch and when no
// token is left.
func (m *Machine) NextToken() uint64 { return m.tokens.next() }

// Fresh reports whether no lock was ever granted and no operator has restored or recovered the
// state.
func (m *Machine) Fresh() bool { return !m.tokens.granted && m.tokens.skipped < TokenJump }

// HasGranted reports whether a lock was ever granted, here or in a restored backup. A restore would
// lose it.
func (m *Machine) HasGranted() bool { return m.tokens.granted }

// Skipped returns how many tokens all restores and recoveries have skipped.
func (m *Machine) Skipped() uint64 { return m.tokens.skipped }

// Restoring reports whether parts of a backup are staged. A snapshot doesn't contain them, so it
// can't replace the log then.
func (m *Machine) Restoring() bool { return m.staged.size > 0 }

// Level returns the replicated feature level.
func (m *Machine) Level() uint32 { return m.level }

// Members returns the current and the removed members, sorted by ID.
func (m *Machine) Members() []Member { return m.members.list() }

// Summary is what a leader must know about the state as a whole.
type Summary struct {
	Level    uint32
	Identity Identity
	// Era is higher at the start of each epoch than ever before, even after a restore.
	Era uint64
	// Cooling is the number of keys that cool down, and Paused that of paused jobs. WallEnd is the Unix time at which
	// the first of all these ends.
	Cooling int
	Paused  int
	WallEnd time.Duration
	// OnlyCooling means that cooldowns or pauses run, but no lease and no grace period.
	OnlyCooling bool
	// Grace means that the grace period is not over.
	Grace bool
	// Planned means that a job has a Plan, so entries must be at most Beat apart.
	Planned bool
	// Jobs is the number of records in the room of MaxJobs, and WatchedJobs in that of MaxWatchedJobs.
	Jobs, WatchedJobs int
}

// Summary takes constant time.
func (m *Machine) Summary() Summary {
	s := Summary{Level: m.level, Era: addTokens(m.tokens.last, m.clock.epoch), Cooling: m.cooldowns.ends.Len()}
	s.Identity = m.Identity()
	s.WallEnd, _ = m.cooldowns.ends.Next()
	s.Paused = m.jobs.pauses.wallEnds.Len()
	if end, paused := m.jobs.pauses.wallEnds.Next(); paused {
		s.WallEnd = earlier(s.WallEnd, s.Cooling > 0, end)
	}
	s.Grace = m.clock.graceEnd != 0
	s.Planned = m.jobs.planned > 0
	s.Jobs, s.WatchedJobs = m.jobs.rooms.locked.Len(), m.jobs.rooms.watched.Len()
	s.OnlyCooling = s.Cooling+s.Paused > 0 && s.Cooling == m.Len() && !s.Grace
	return s
}
