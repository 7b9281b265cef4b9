package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// state is what is wrong with a job, a key or the server right now.
type state struct {
	*problems.Episode
	concern *apitypes.Concern // nil for a pause
	since   units.Millis      // harm that ended earlier doesn't belong to it
}

// subject is a problem with the state that continues it, if there is one.
type subject struct {
	*problems.Problem
	state *state
}

// subjects gives each concern the problems that it continues, and orders the result like the rows.
func (l *Listing) subjects(concerns []apitypes.Concern) []subject {
	var list []subject
	for _, p := range l.problems() {
		list = append(list, subject{Problem: p})
	}
	var current []subject
	var ofJobs []*state
	for i := range concerns {
		c := &concerns[i]
		s := &state{diagnosis.EpisodeOf(c, l.Now), c, units.UnixMillis(c.Since)}
		if s.Finding.IsOfJobs() {
			ofJobs = append(ofJobs, s)
		}
		var own *problems.Problem
		list, own = s.take(list, l.Now)
		isContinued := func(other subject) bool { return s.continues(other.Problem, l.Now) }
		isSaid := func() bool {
			return slices.ContainsFunc(list, isContinued) || slices.ContainsFunc(current, isContinued)
		}
		mayShareRow := c.Incident == nil && (c.Kind == "job" || c.Kind == "queue")
		switch {
		case own != nil:
			current = append(current, s.with(own, s.leads(own)))
		case !mayShareRow || !isSaid():
			current = append(current, s.with(&problems.Problem{Parts: []problems.Part{{s.Episode}}}, true))
		}
	}

	// What remains of a job's problem is shared by several hosts, or belongs to a paused job.
	ofJobs = append(ofJobs, l.pauses()...)
	for i, rest := range list {
		if at := slices.IndexFunc(ofJobs, func(s *state) bool { return s.continues(rest.Problem, l.Now) }); at >= 0 {
			list[i] = ofJobs[at].beside(rest.Problem)
		}
	}
	list = append(current, list...)
	slices.SortStableFunc(list, func(x, y subject) int { return x.rank(l.Now) - y.rank(l.Now) })
	return list
}

func (s subject) rank(now units.Millis) int {
	switch {
	case s.IsHarmless() && !s.StateLeads:
		return 3
	case s.IsCurrent(now):
		return 0
	case s.IsSevere():
		return 1
	}
	return 2
}

// pauses returns the states of the paused jobs. They have no rows of their own.
func (l *Listing) pauses() (list []*state) {
	for _, j := range l.jobs {
		if j.State == jobs.Paused {
			e, f := problems.Detected("job", "Job paused", j.Key, "")
			e.Keys, e.CurrentUntil, f.Summary = []string{j.Key}, l.Now+1, "The job "+j.Key+" is paused."
			list = append(list, &state{Episode: e, since: units.MillisOf(j.LastSuccess.Start)})
		}
	}
	slices.SortFunc(list, func(x, y *state) int { return cmp.Compare(x.Pattern, y.Pattern) })
	return list
}

// take removes from a list what the state continues, and returns that as one problem, or nil.
// Jobs and deadlocks take only the episodes of their keys, so that none gets the link or the start of another.
func (s *state) take(list []subject, now units.Millis) (rest []subject, own *problems.Problem) {
	isOwn := func(e *problems.Episode) bool {
		isOfGroup := s.concern.Key == "" && slices.ContainsFunc(s.Keys, e.HasKey)
		return isOfGroup || slices.Equal(e.Keys, s.Keys)
	}
	rest = list[:0]
	for _, p := range list {
		switch {
		case !s.continues(p.Problem, now):
		case p.Main().Finding == nil && (s.Finding.IsOfJobs() || s.Finding.Kind == "deadlock"):
			if part := p.Only(isOwn); part != nil && s.continues(part, now) {
				own, p.Problem = own.Join(part), p.Without(isOwn)
			}
		case own == nil:
			own, p.Problem = p.Problem, nil
		}
		if p.Problem != nil {
			rest = append(rest, p)
		}
	}
	return rest, own
}

// continues reports whether the state is how a problem stands now. A job's safety finding keeps its own row.
func (s *state) continues(p *problems.Problem, now units.Millis) bool {
	detected := p.Parts[0][0].Finding
	return p.Has(func(e *problems.Episode) bool {
		switch kind := s.Finding.Kind; {
		case detected != nil && kind == "deadlock":
			return detected.Kind == kind && e.IsCurrent(now) && slices.ContainsFunc(s.Keys, e.HasKey)
		case detected != nil:
			return kind == "nodes" && detected.Kind == "node" && detected.Where == s.Finding.Where && e.IsCurrent(now)
		case s.Finding.IsOfJobs():
			isOfJob := e.Symptom.IsOfJob() || e.Symptom == problems.Lost && kind == "job"
			return isOfJob && e.To >= s.since && !p.IsSafety() && slices.ContainsFunc(s.Keys, e.HasKey)
		case kind == "queue": // a stuck hold is still in the way, however seldom requests come
			goesOn := e.IsCurrent(now) || s.From != 0 && e.To >= s.since
			return e.Symptom.IsWaiting() && goesOn && slices.ContainsFunc(s.Keys, e.HasKey)
		case kind == "deadlock":
			return e.Cause.Kind == problems.Deadlock && e.IsCurrent(now) && slices.ContainsFunc(s.Keys, e.HasKey)
		case kind == "quota":
			return e.Symptom == problems.Rejected && e.IsCurrent(now) && e.Namespace == s.Finding.Where
		}
		isBehindWarning := e.Symptom == problems.Rejected && e.To >= now-units.MillisOf(limits.Window)
		return isBehindWarning && s.concern.Lines[0].IsAboutLimit()
	})
}

// leads reports whether the state words the row of a problem. It doesn't if the episodes know the cause better, as
// they do for the load, or for a job whose trouble began otherwise: a hung run that is killed has not just failed.
func (s *state) leads(p *problems.Problem) bool {
	if s.Finding.Kind == "job" {
		return s.Finding.Code == p.Main().Code()
	}
	return s.Finding.Kind != "queue" && s.Finding.Kind != "quota" && !s.isAfterRejections() && !p.IsSafety()
}

func (s *state) isAfterRejections() bool { return s.concern.Lines[0].Kind == apitypes.KindRefusedWork }

// with returns a problem in this state. A warning outlasts its rejections, and a pause goes on only for the runs
// that it skips, so those leave the tense to the episodes.
func (s *state) with(p *problems.Problem, leads bool) subject {
	joined := *p
	joined.State, joined.StateLeads = s.Episode, leads
	isOnlyContext := s.concern == nil && p.Main().Cause.Kind != problems.Paused || s.concern != nil && s.isAfterRejections()
	if isOnlyContext && !leads {
		joined.State = new(*s.Episode)
		joined.State.CurrentUntil = 0
	}
	return subject{&joined, s}
}

// beside is like with, for a problem that isn't about the same jobs as the state. It offers no actions.
func (s *state) beside(p *problems.Problem) subject {
	return subject{s.with(p, false).Problem, &state{Episode: s.Episode, since: s.since}}
}
