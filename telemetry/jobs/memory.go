package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Memory is what the leader has decided about a job earlier. The zero value knows nothing, which delays an alert
// by frequentPeriod at most.
type Memory struct {
	Last *Incident // the open one, or else the latest; may be nil
	Note
}

// Note has what a job's record forgets too soon. Its times are Unix times.
type Note struct {
	Tolerated time.Duration `json:"excused,omitempty"` // the end of the last period whose failure was tolerated: see waitsForNextRun
	Paused    time.Duration `json:"paused,omitempty"`  // when it was first paused since its last success
	Known     time.Duration `json:"known,omitempty"`   // when a pause last closed an incident
	Unasked   time.Duration `json:"unasked,omitempty"` // the first tick of a gap before a pause, if it has had no incident
}

// Open returns the open incident, or nil.
func (m *Memory) Open() *Incident {
	if m.Last == nil || m.Last.End != 0 {
		return nil
	}
	return m.Last
}

// Closed returns a copy of an open incident that has ended at a Unix time.
func (i *Incident) Closed(by Closure, at time.Duration) *Incident {
	closed := *i
	closed.End, closed.EndedBy = max(at, i.Start, 1), by
	return &closed
}

// nextIncident returns the Last of a job's memory after a verdict. A new incident has no group yet.
func nextIncident(m *Memory, s *Status, now *Clock) *Incident {
	open, v := m.Open(), &s.Verdict
	switch {
	case open == nil && v.MustAct():
		start := now.Read()
		if m.Last != nil && m.Last.Start == start {
			start++
		}
		return updated(&Incident{Key: Label(s.Key), Start: start, Since: cmp.Or(v.Since, start), Cause: v.Cause}, s)
	case open == nil:
		return m.Last
	case v.MustAct(), v.Undecided:
		return updated(open, s)
	}
	return updated(open, s).Closed(closureOf(open, s), now.Read())
}

// isAboutWork reports whether a success is what ends an incident.
func (i *Incident) isAboutWork() bool { return i.State != Conflict && i.State != Impossible }

func closureOf(open *Incident, s *Status) Closure {
	switch {
	case s.State == Paused:
		return ByPause
	case s.Retired:
		return ByRemoval
	case open.isAboutWork() && s.LastSuccess.End >= open.Since:
		return BySuccess
	}
	return ByChange
}

// updated returns an open incident with what a status adds to it. Without news, it returns the same pointer.
//
// If a machine's job gets another type of problem, such as a reported failure after a silence, the incident leaves its group.
// The Grouper then treats it as new, so that the earlier alert doesn't hide the new problem.
func updated(open *Incident, s *Status) *Incident {
	next, v := *open, &s.Verdict
	if v.MustAct() {
		next.State, next.Unheard = v.Problem, v.Unheard
		isOtherProblem := v.Unheard != open.Unheard || v.Cloned != (open.Group.Kind == ClonedMachine)
		if isOtherProblem && s.Machine != "" {
			next.Group = Group{}
		}
	}
	news := []lock.Run{v.Earlier, v.Last}
	if v.Slow {
		next.State, news = Slow, append(news, OldestRun(s.Job))
	}
	next.Runs = withRuns(open.Runs, s.Job, news)

	isSame := next.State == open.State && next.Unheard == open.Unheard && next.Group == open.Group && slices.Equal(next.Runs, open.Runs)
	if isSame {
		return open
	}
	return &next
}

// withRuns returns the runs of an incident with their current endings, and with further ones, which may be zero.
func withRuns(earlier []IncidentRun, j *lock.Job, news []lock.Run) []IncidentRun {
	list := slices.Clone(earlier)
	for i := range list {
		run, hasEnded := j.EndedRun(list[i].Token)
		if hasEnded && run.Token != 0 {
			list[i] = incidentRun(&run)
		}
	}
	for _, run := range news {
		isListed := func(r IncidentRun) bool { return r.Token == run.Token && r.Start == run.Start }
		if run.Start != 0 && !slices.ContainsFunc(list, isListed) {
			list = append(list, incidentRun(&run))
		}
	}

	slices.SortStableFunc(list, func(a, b IncidentRun) int { return cmp.Compare(a.Start, b.Start) })
	if len(list) > MaxIncidentRuns {
		list = slices.Delete(list, 1, len(list)-MaxIncidentRuns+1)
	}
	return list
}

func incidentRun(r *lock.Run) IncidentRun {
	run := IncidentRun{Token: r.Token, Start: r.Start, End: r.End, Ending: r.Ending, Code: r.Code}
	if r.Ending != lock.Missed { // its holder is who was in the way
		run.Host = hostOf(r.Holder)
	}
	return run
}
