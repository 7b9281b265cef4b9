package lock

import "slices"

// An admin can say that a machine is gone. Its own watched jobs go with it.
//
// Invariant: any other job keeps its runs, its pause and a schedule. Unlike a withdrawal, this doesn't say that the work is
// no longer wanted. So a job that has lost its last machine becomes late.

// OnlyWatchedBy reports whether no client has locked the job's key, and no other machine has asked for the job or declared it.
func (j *Job) OnlyWatchedBy(host string) bool {
	asksElsewhere := func(a Asker) bool { return a.Host != host }
	isDeclaredElsewhere := func(d Declaration) bool { return d.Host != host }
	return j.neverLocked() && !slices.ContainsFunc(j.Askers, asksElsewhere) && !slices.ContainsFunc(j.Declarations, isDeclaredElsewhere)
}

// leave applies KindLeave.
func (m *Machine) leave(c *Command, out *Outcome) Status {
	old, host := m.Job(c.Key), c.Declaration.Host
	if old == nil {
		return NoRecord
	}

	removes := c.Declaration.Watched && old.OnlyWatchedBy(host)
	if removes {
		if old.Paused() {
			out.Intervened = append(out.Intervened, c.Key)
		}
		m.forgetJob(c.Key, c.Wall)
		return Done
	}

	isListed := old.isDeclaredBy(host) || old.Asker(host).Host != ""
	if !isListed {
		return NotCurrent
	}
	j := new(*old)
	j.Askers = slices.DeleteFunc(slices.Clone(j.Askers), func(a Asker) bool { return a.Host == host })
	j.Declarations = slices.DeleteFunc(slices.Clone(j.Declarations), func(d Declaration) bool { return d.Host == host })
	j.Used, j.wasLocked = c.Wall, !old.neverLocked()
	if old.isDeclaredBy(host) {
		j.expect(c.Options.Plan, false)
	}
	m.putJob(j)
	return Done
}
