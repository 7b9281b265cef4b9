package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// signGap is how long after its last sign of life a watched run should have sent another.
const signGap = 2 * time.Minute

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

// machineID identifies a machine within a namespace.
type machineID struct{ prefix, name string }

func (s *Status) machineID() machineID { return machineID{s.Prefix, s.Machine} }

// heardTimes has the Unix time at which anything last arrived from a machine.
type heardTimes map[machineID]time.Duration

// heardTimesOf returns the times of the machines that have an Unheard incident. None of them is 0.
func heardTimesOf(list []*Status) heardTimes {
	heard := heardTimes{}
	for _, s := range list {
		if s.isUnheard() {
			heard[s.machineID()] = 1
		}
	}
	if len(heard) == 0 {
		return nil
	}
	for _, s := range list {
		heard.add(s)
	}
	return heard
}

// add raises the known times of a job's machines. A job with the lock, or one that machines share, has no site,
// but its record says which machine has sent what.
func (h heardTimes) add(s *Status) {
	raise := func(machine string, at time.Duration) {
		id := machineID{s.Prefix, machine}
		if h[id] != 0 {
			h[id] = max(h[id], at)
		}
	}
	if s.Machine != "" {
		raise(s.Machine, s.Heard)
		return
	}
	for _, a := range s.Askers {
		raise(a.Host, a.At)
	}
	for _, d := range s.Declarations {
		raise(d.Host, d.At)
	}
	for _, r := range []*lock.Run{&s.LastSuccess, &s.LastFailure} {
		if r.Ending != lock.Lost && r.Ending != lock.Revoked {
			raise(lock.Holder{Name: r.Holder}.Host(), r.End)
		}
	}
}

func (s *Status) isUnheard() bool { return s.Machine != "" && s.Incident != nil && s.Incident.Unheard }

// hasLostRun reports whether an Unheard incident is about a run that began, rather than only about ticks without one.
func (s *Status) hasLostRun() bool { return s.Verdict.Last.Token != 0 }

// expectedAt returns the Unix time at which a job with an Unheard incident should have reported.
func (s *Status) expectedAt() time.Duration {
	if s.hasLostRun() {
		return s.Verdict.Last.End + signGap
	}
	return s.Verdict.Since
}

// explains reports whether a job should have reported since anything last arrived from its machine.
func (h heardTimes) explains(s *Status, now *Clock) bool {
	if !s.isUnheard() {
		return false
	}
	heard := h[s.machineID()]
	if heard < s.expectedAt() {
		return true
	}
	p := parsePlan(&s.Plan)
	if p.ticks == nil {
		return false
	}
	nextTick := unix(p.ticks.Next(Time(heard)))
	return now.Passed(nextTick + p.LateAfter)
}

// isStillSilent reports whether a job's incident began with a silent machine, and nothing has arrived from that machine since.
func (h heardTimes) isStillSilent(s *Status, i *Incident) bool {
	return i.Heard != 0 && h[s.machineID()] <= i.Heard
}

// IsMachineSilent reports whether a job's incident began with a silent machine that is still silent. list has all jobs.
func (s *Status) IsMachineSilent(list []*Status) bool {
	beganSilent := s.Incident != nil && s.Incident.Heard != 0
	return beganSilent && heardTimesOf(list).isStillSilent(s, s.Incident)
}
