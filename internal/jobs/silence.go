package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// silentJobs is how many jobs of a machine must be missing before it counts as silent. One may be the line's own fault.
	silentJobs = 2
	// signGap is how long after its last sign of life a watched run should have sent another.
	signGap = 2 * time.Minute
	// dyingTime is for a machine that dies while it starts the jobs of one tick. Those that it has missed belong to its silence.
	dyingTime = time.Minute
)

// lastHeard returns the Unix time at which a request, a result or a declaration last arrived for a job.
func lastHeard(j *lock.Job) time.Duration {
	heard := j.LastSuccess.End
	if j.LastFailure.Ending != lock.Lost {
		heard = max(heard, j.LastFailure.End)
	}
	for _, a := range j.Askers {
		heard = max(heard, a.At)
	}
	for _, d := range j.Declarations {
		heard = max(heard, d.At)
	}
	return heard
}

// missingSince returns the Unix time at which something should have arrived for a watched job, or 0.
func missingSince(j *lock.Job, state State, now *Clock) time.Duration {
	if !j.OnlyWatched || !state.Bad() {
		return 0
	}
	last := lastRun(j)
	switch {
	case last.Ending == lock.Lost:
		return last.End + signGap
	case isLate(j, now):
		return j.Plan.Next
	case state == Overdue && !j.Failing():
		return unix(OverdueAt(j))
	}
	return 0
}

// machineID identifies a machine within a namespace.
type machineID struct{ prefix, name string }

func (s *Status) machineID() machineID { return machineID{s.Prefix, s.Machine} }

// hearing is what has arrived from a machine, and what has not.
type hearing struct {
	last    time.Duration // the Unix time of the last arrival
	missing int           // jobs for which something should have arrived since
	// known is an incident that already belongs to the present silence, or nil.
	known *Incident
}

// hearingsOf returns the hearing of each machine that has an Unheard incident.
func hearingsOf(list []*Status) map[machineID]*hearing {
	all := map[machineID]*hearing{}
	for _, s := range list {
		if s.isUnheard() {
			all[s.machineID()] = &hearing{}
		}
	}
	if len(all) == 0 {
		return nil
	}

	var concerned []*Status
	for _, s := range list {
		h := all[s.machineID()]
		if h != nil {
			h.last, concerned = max(h.last, s.Heard), append(concerned, s)
		}
	}
	for _, s := range concerned {
		h := all[s.machineID()]
		if s.Missing > h.last {
			h.missing++
		}
		if s.isSilenced() && s.Incident.Heard >= h.last { // last falls if the job that was heard last is forgotten
			h.known = s.Incident
		}
	}
	return all
}

func (s *Status) isUnheard() bool { return s.Machine != "" && s.Incident != nil && s.Incident.Unheard }

// isSilenced reports whether a job's incident belongs to a present or an earlier silence of its machine.
func (s *Status) isSilenced() bool {
	return s.isUnheard() && s.Incident.Group.Kind.isSilence() && s.Incident.Group.Prefix == s.Prefix
}

// explains reports whether nothing has arrived from the machine since a job has been missing.
func (h *hearing) explains(s *Status) bool { return s.Missing != 0 && s.Missing+dyingTime > h.last }

func (k GroupKind) isSilence() bool { return k == SilentMachine || k == SilentMachines }
