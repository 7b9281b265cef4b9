package service

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// findSimilarJobs answers a declaration that has FindSimilar, and stores nothing. It blocks like a probe.
func (s *Service) findSimilarJobs(r *jobRequest, x *wire.Fields) {
	ticks, err := schedule.Parse(x.Schedule, zoneName(x.Zone)) // without the lock, because it is slow

	c := r.session
	s.lock(c)
	defer s.unlock()
	if err != nil {
		s.out.deliver(c, &Answer{Outcome: Failed, Owner: r.id, Ext: failure(wire.CodeSchedule, "%v", err)})
		return
	}
	admitted := s.admitJobRequest(r)
	if !admitted {
		return
	}

	var all []*lock.Job
	s.table.read(func(m *lock.Machine) { all = m.Jobs() })
	var keys []string
	for _, j := range all {
		hasSchedule := j.Plan.ID == ticks.ID() || j.Plan.Text == ticks.String()
		if hasSchedule && differsInLastPart(j.Key, r.key) && s.usage.spaces.of(j.Key).mayLock(c) {
			keys = append(keys, j.Key)
		}
	}
	slices.Sort(keys)
	fitting := wire.MaxSimilar / (len(r.key) + len(" "))
	r.fields.Similar = strings.Join(keys[:min(len(keys), fitting)], " ")
	s.out.deliver(c, &Answer{Outcome: Declared, Key: r.key, Owner: r.id, Ext: &r.fields})
}

// differsInLastPart reports whether two keys have the same length, and differ only after their last hyphen.
func differsInLastPart(a, b string) bool {
	hyphen := strings.LastIndexByte(b, '-')
	return hyphen >= 0 && len(a) == len(b) && a != b && strings.HasPrefix(a, b[:hyphen+1])
}
