package lock

import "time"

const (
	// MaxBy is the longest name of an operator in bytes.
	MaxBy = 128
	// MaxReason is the longest reason of a stop or a pause in bytes.
	MaxReason = 512
)

// Cause says which operator wants a stop or a pause, and why.
type Cause struct{ By, Reason string }

// Stop is an operator's request that a holder end its work. It changes nothing else about the grant, so the key
// stays held until the holder releases it or its lease expires. The zero Stop means none.
type Stop struct {
	By, Reason string
	At         time.Duration // the leader's Unix time; never 0
}

func (c *Command) stop() Stop {
	return Stop{By: c.Cause.By, Reason: c.Cause.Reason, At: max(c.Wall, 1)}
}

func (g *grant) stop() *Stop {
	if g.terms == nil {
		return nil
	}
	return g.terms.stop
}

// stop applies KindStop. It does all that the command asks for, or nothing. The first request for a grant stays.
func (m *Machine) stop(c *Command, out *Outcome) Status {
	g, j := m.current(c.Key, c.Token), m.Job(c.Key)
	switch {
	case g == nil:
		return m.stopWatched(c, out)
	case !g.allTerms().stoppable:
		return Refused
	case c.Cooldown > 0 && j == nil:
		return NoRecord
	}

	if g.terms.stop == nil {
		m.askToStop(g, new(c.stop()))
		out.Intervened = append(out.Intervened, c.Key)
	}
	m.pauseWithStop(c, out)
	return Done
}

// pauseWithStop pauses the job if KindStop asks for that. It never shortens a pause.
func (m *Machine) pauseWithStop(c *Command, out *Outcome) {
	if c.Cooldown > 0 && !m.Job(c.Key).pausedBeyond(m.clock.now+c.Cooldown) {
		m.pause(c, out)
	}
}

// askToStop stores the request in a grant, and in its run if it is one.
func (m *Machine) askToStop(old *grant, request *Stop) {
	g := old.with(new(*old.terms))
	g.terms.stop = request
	m.replace(old, g, old.DueAt())

	if j := m.Job(g.key); j != nil && j.Running.Token == g.token() {
		j = new(*j)
		j.Running.Stopped = *request
		m.putJob(j)
	}
}
