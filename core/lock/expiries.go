package lock

import "time"

// expiriesKept is how many expired grants a machine remembers at least. It keeps at most twice as many.
const expiriesKept = 8192

// Expiry is a grant whose lease has expired. Its times are machine times.
type Expiry struct {
	Key             string
	Owner           uint64
	Holder          Holder
	Job             bool // it was the run of a job
	Lease           time.Duration
	Since, Deadline time.Duration
	Noticed         time.Duration // when the first renewal or release came too late, or 0
}

// expiries remembers the latest expired grants by token, to tell a holder that has lost its lock from one that repeats
// its release. Every replica keeps them, so that a new leader knows those of its predecessor. Snapshots don't have
// them, so this is not replicated state, and no command may depend on it.
type expiries struct{ newer, older map[uint64]*Expiry }

// find returns nil for an unknown grant.
func (all *expiries) find(key string, token uint64) *Expiry {
	e := all.newer[token]
	if e == nil {
		e = all.older[token]
	}
	if e == nil || e.Key != key {
		return nil
	}
	return e
}

func (all *expiries) add(token uint64, e *Expiry) {
	if all.newer == nil || len(all.newer) == expiriesKept {
		all.older, all.newer = all.newer, make(map[uint64]*Expiry)
	}
	all.newer[token] = e
}

// noteExpiry remembers a grant that has expired, but is still in the table.
func (m *Machine) noteExpiry(g *grant) {
	if m.expiries.find(g.key, g.token()) != nil {
		return
	}
	job := m.Job(g.key)
	m.expiries.add(g.token(), &Expiry{
		Key: g.key, Owner: g.owner, Holder: g.holder, Job: job != nil && job.Running.Token == g.token(),
		Lease: g.lease, Since: g.since, Deadline: g.DueAt(),
	})
}

// notCurrent returns the result of a renewal or release whose grant isn't current. It notes if that grant has expired.
func (m *Machine) notCurrent(c *Command) Result {
	g := m.find(m.grants[c.Key], c.Token, Claim{})
	awaitsSweep := g != nil && !g.cooling() && m.expired(g)
	if awaitsSweep {
		m.noteExpiry(g)
	}
	e := m.expiries.find(c.Key, c.Token)
	if e != nil && e.Noticed == 0 {
		e.Noticed = m.clock.now
	}
	return Result{Status: NotCurrent}
}

// Expiry returns a grant that has recently expired. False doesn't prove that it ended otherwise, and replicas may
// differ in it.
func (m *Machine) Expiry(key string, token uint64) (Expiry, bool) {
	e := m.expiries.find(key, token)
	if e == nil {
		return Expiry{}, false
	}
	return *e, true
}
