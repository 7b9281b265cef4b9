package lock

import (
	"slices"
	"time"
)

const (
	// MaxDeclarations is how many declarations a record has. A further one replaces the oldest.
	MaxDeclarations = 32
	// MaxFile is the longest Declaration.File in bytes.
	MaxFile = 128
)

// Declaration says that a file of a machine starts a job. The machine only stores the schedule: the Plan of the command
// is what the leader has computed from all declarations.
type Declaration struct {
	Host, File     string
	Schedule, Zone string // as in a Plan
	LateAfter      time.Duration
	Watched        bool
	Version        uint64        // the same for all jobs that the file had at one time
	At             time.Duration // Unix time of its latest command; the machine sets it
	Since          time.Duration // Unix time at which the file first declared the job; the machine sets it
}

// SameSource reports whether a later declaration replaces an earlier one.
func (d *Declaration) SameSource(other *Declaration) bool {
	return d.Host == other.Host && d.File == other.File
}

// DeclarationsWithout returns a copy of the declarations that lacks the one with the same source as d. j may be nil.
func (j *Job) DeclarationsWithout(d *Declaration) []Declaration {
	if j == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(j.Declarations), func(old Declaration) bool { return old.SameSource(d) })
}

func (j *Job) isDeclaredBy(host string) bool {
	return slices.ContainsFunc(j.Declarations, func(d Declaration) bool { return d.Host == host })
}

// declare applies KindDeclare.
func (m *Machine) declare(c *Command) Status {
	if !m.hasRoomForJob(c) {
		return JobsFull
	}
	j, d := m.recordFor(c), new(*c.Declaration)
	d.At, d.Since = c.Wall, c.Wall
	isUnchanged := false
	if i := slices.IndexFunc(j.Declarations, func(old Declaration) bool { return old.SameSource(d) }); i >= 0 {
		old := j.Declarations[i]
		d.Since = min(old.Since, c.Wall)
		old.Version, old.At = d.Version, d.At
		isUnchanged = old == *d
	}
	others := j.DeclarationsWithout(d)
	disagrees := func(other Declaration) bool {
		return other.Host != d.Host && (other.Schedule != d.Schedule || other.Zone != d.Zone)
	}
	contested := isUnchanged || slices.ContainsFunc(others, disagrees)

	j.Declarations = slices.Insert(others[:min(len(others), MaxDeclarations-1)], 0, *d)
	if !isUnchanged {
		j.OnlyWatched = d.Watched
	}
	j.expect(c.Options.Plan, contested)
	m.putJob(j)
	return Done
}

// expect makes a declared plan the job's. A declaration is no request, so repeating it doesn't end the state late.
// With contested, something else may have another schedule, and the two are in conflict if they keep replacing each other.
func (j *Job) expect(p Plan, contested bool) {
	switch {
	case p.ID == 0:
		return
	case p.Same(&j.Plan):
		if p.Tick == j.Plan.Tick {
			j.Plan.LateAfter, j.Plan.LateAt = p.LateAfter, p.LateAt
		}
	case contested && j.Plan.ID != 0:
		j.replacePlan(p)
	default:
		j.Plan = p
	}
	if !contested {
		j.Replaced = nil
	}
}

// withdraw applies KindWithdraw.
func (m *Machine) withdraw(c *Command) Status {
	old, host := m.Job(c.Key), c.Declaration.Host
	rest := old.DeclarationsWithout(c.Declaration)
	if old == nil || len(rest) == len(old.Declarations) {
		return NotCurrent
	}

	j := new(*old)
	j.Declarations = rest
	if m.level >= FleetLevel {
		j.Used, j.wasLocked = c.Wall, !old.neverLocked()
	}
	if !j.isDeclaredBy(host) {
		j.Askers = slices.DeleteFunc(slices.Clone(j.Askers), func(a Asker) bool { return a.Host == host })
	}
	othersStartIt := slices.ContainsFunc(j.Askers, func(a Asker) bool { return a.Tick >= j.Plan.Tick })
	hasPast := len(j.Runs) > 0 || j.InProgress() || j.Paused()
	switch {
	case len(rest) > 0:
		j.expect(c.Options.Plan, false)
	case othersStartIt:
	case hasPast:
		j.retire()
	default:
		m.forgetJob(c.Key, c.Wall)
		return Done
	}
	m.putJob(j)
	return Done
}

// retire ends all expectations. The runs and the success stay, because the line may only have moved to another file.
func (j *Job) retire() {
	j.Plan, j.Replaced, j.Unasked, j.Outages = Plan{}, nil, 0, nil
	j.Overdue, j.Drifted, j.Retired = 0, Drifted{}, true
}
