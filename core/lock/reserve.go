package lock

// A reservation is an exclusive grant that its token has extended, often by hours. It needs no renewals, and its
// deadline is an ordinary one. It stays a reservation until it ends.
//
// Invariant: the lease of a grant is never the length of its reservation, because grace periods follow the leases.
//
// Invariant: a reservation is neither made nor renewed during a grace period. It may have ended in the lost part of the
// log, and another client may hold its key until that period is over.

func (g *grant) reserved() bool { return g.terms != nil && g.terms.reserved }

// reserve applies KindReserve.
func (m *Machine) reserve(c *Command) Result {
	if m.clock.graceEnd != 0 {
		return Result{Status: InGracePeriod}
	}
	old := m.current(c.Key, c.Token)
	if old == nil {
		return m.notCurrent(c)
	}
	j := m.Job(c.Key)
	isRun := j != nil && j.Running.Token == c.Token
	if old.shared() || isRun {
		return Result{Status: Refused}
	}

	g := old.with(new(old.allTerms()))
	g.terms.reserved = true
	g.renewals++
	m.replace(old, g, max(old.DueAt(), m.clock.now+c.Lease))
	r := m.result(g, Renewed)
	r.Left = g.DueAt() - m.clock.now
	return r
}
