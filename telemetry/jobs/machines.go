package jobs

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Machine is a machine that asks for a job, or has declared it.
type Machine struct {
	Host       string    `json:"host"`
	LastAsked  time.Time `json:"last_asked,omitzero"`
	DeclaredIn []string  `json:"declared_in,omitempty"` // its files
	Silent     bool      `json:"silent,omitempty"`      // it should have asked for the latest tick that is due, and has not
}

// machinesOf lists the machines of a job. Those that have asked last come first.
func machinesOf(j *lock.Job) []Machine {
	var list []Machine
	for _, a := range j.Askers {
		list = append(list, Machine{Host: a.Host, LastAsked: Time(lastStart(j, a))})
	}
	slices.SortStableFunc(list, func(a, b Machine) int { return b.LastAsked.Compare(a.LastAsked) })
	for _, d := range j.Declarations {
		i := slices.IndexFunc(list, func(m Machine) bool { return m.Host == d.Host })
		if i < 0 {
			i, list = len(list), append(list, Machine{Host: d.Host})
		}
		list[i].DeclaredIn = append(list[i].DeclaredIn, d.File)
	}
	return list
}

// lastStart returns when a machine last started the job. An Asker leaves out a request that closely follows another.
// A run that begins later than that has waited for its lock, so its start is not that of the job.
func lastStart(j *lock.Job, a lock.Asker) time.Duration {
	last := a.At
	for _, r := range slices.Concat(j.Runs, j.Current()) {
		isLeftOut := !j.WouldNoteAsker(a.Host, r.Start, &lock.Schedule{})
		if r.Token != 0 && hostOf(r.Holder) == a.Host && isLeftOut {
			last = max(last, r.Start)
		}
	}
	return last
}

// markSilent marks the machines that have missed the latest tick that is due. A pod asks once, so nobody expects it again.
func (p plan) markSilent(list []Machine, j *lock.Job, now time.Time) {
	if p.ticks == nil {
		return
	}
	due := p.ticks.Latest(now)
	if now.Sub(due) <= p.LateAfter {
		due = p.before(due)
	}
	if unix(due) <= p.Since { // the machines may have had another schedule
		return
	}

	for i := range list {
		m := &list[i]
		declaredBefore := func(d lock.Declaration) bool { return d.Host == m.Host && d.Since < unix(due) }
		asker := j.Asker(m.Host)
		isExpected := asker.Returns || slices.ContainsFunc(j.Declarations, declaredBefore)
		m.Silent = isExpected && max(asker.Tick, asker.At) < unix(due)
	}
}

// absentMachines returns the Absent of a status. A machine is absent once it is late for a tick for which another has asked.
func absentMachines(j *lock.Job, now *Clock) string {
	if j.OnlyWatched || j.Plan.ID == 0 || len(j.Declarations) == 0 {
		return ""
	}
	p := parsePlan(&j.Plan)
	if p.ticks == nil {
		return ""
	}

	var hosts []string
	for _, d := range j.Declarations {
		asker := j.Asker(d.Host)
		mayBeDisplaced := asker.Host == "" && len(j.Askers) == lock.MaxAskers
		last := max(asker.Tick, asker.At, d.Since, p.Since)
		if mayBeDisplaced || last >= p.Tick {
			continue
		}
		missed := unix(p.ticks.Next(Time(last)))
		if missed <= p.Tick && now.Passed(missed+p.LateAfter) {
			hosts = append(hosts, d.Host)
		}
	}
	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), " ")
}
