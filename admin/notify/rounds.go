package notify

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

// fullRoundPause is how often a sender compares all jobs with its ledger without a reason.
const fullRoundPause = 10 * time.Minute

// rounds says which jobs a sender must compare with its ledger. With the zero value, those are all.
//
// Invariant: a further comparison changes nothing for a job whose status is still the one in seen, until its time in waiting.
type rounds struct {
	settings *Settings // of the last full round; nil if the next one must be full too
	fullAt   time.Time
	seen     []*jobs.Status
	waiting  map[*jobs.Status]time.Duration // Unix times
	due      time.Duration                  // none in waiting is earlier
	groupsAt time.Duration                  // when the groups need the next comparison, if no incident changes
}

// ofJobs reports the jobs in the namespaces, or all jobs if those are nil.
func (f *finder) ofJobs(namespaces []string) {
	r, v := f.rounds, f.view
	changed, arePlacesKept := board.Changed(r.seen, v.jobs)
	isFull := !arePlacesKept || r.settings != v.Settings || v.now.Sub(r.fullAt) >= fullRoundPause
	if isFull {
		f.ofAllJobs(namespaces)
	} else {
		f.ofChangedJobs(changed, namespaces)
	}

	if f.hasGroups() && unix(v.now) >= r.groupsAt {
		r.groupsAt = f.ofGroups(namespaces)
	}
}

// hasSingles reports whether the receiver gets the events of each job. PagerDuty gets only those of groups.
func (f *finder) hasSingles() bool { return !f.pages || formats[f.Format].forgets }

// hasGroups reports whether the receiver gets the events of groups. Alertmanager groups its alerts by itself.
func (f *finder) hasGroups() bool { return !formats[f.Format].forgets }

func (f *finder) ofChangedJobs(changed []*jobs.Status, namespaces []string) {
	r, singles := f.rounds, len(f.Outbox.Singles)
	r.forgetReplaced(f.view.jobs, len(changed) > 0)
	for _, s := range slices.Concat(changed, r.takeDue(unix(f.view.now))) {
		f.ofStatus(s, namespaces)
	}
	hasIncident := func(s *jobs.Status) bool { return s.Incident != nil }
	if slices.ContainsFunc(changed, hasIncident) || len(f.Outbox.Singles) > singles {
		r.groupsAt = 0
	}
}

// forgetReplaced moves on to a list in which each job has kept its place.
func (r *rounds) forgetReplaced(list []*jobs.Status, hasChanged bool) {
	for i := 0; hasChanged && i < len(r.seen); i++ {
		if r.seen[i] == list[i] {
			continue
		}
		delete(r.waiting, r.seen[i])
		if r.seen[i].Incident != nil {
			r.groupsAt = 0
		}
	}
	r.seen = list
}

// takeDue removes and returns the waiting jobs whose time has come.
func (r *rounds) takeDue(now time.Duration) (list []*jobs.Status) {
	if now < r.due {
		return nil
	}
	r.due = jobs.Never
	for s, at := range r.waiting {
		if at > now {
			r.due = min(r.due, at)
			continue
		}
		list = append(list, s)
		delete(r.waiting, s)
	}
	return list
}

// ofStatus reports a job if it is in the namespaces, and notes when it needs the next comparison.
func (f *finder) ofStatus(s *jobs.Status, namespaces []string) {
	if !f.hasSingles() || !f.view.routes(s, namespaces) {
		return
	}
	until := f.ofJob(f.view.ofJob(s))
	if until != jobs.Never {
		f.rounds.waiting[s], f.rounds.due = until, min(f.rounds.due, until)
	}
}

// ofAllJobs also closes the problems of the jobs that are gone.
func (f *finder) ofAllJobs(namespaces []string) {
	v := f.view
	*f.rounds = rounds{settings: v.Settings, fullAt: v.now, seen: v.jobs, waiting: map[*jobs.Status]time.Duration{}}
	routed := make(map[string]bool, len(v.jobs)) // has all jobs
	for _, s := range v.jobs {
		routed[jobs.Label(s.Key)] = v.routes(s, namespaces)
		f.ofStatus(s, namespaces)
	}

	for _, p := range f.Open {
		s := p.Last.Subject
		isRouted, exists := routed[s.Name]
		isSingle := f.hasSingles() && s.isJob() && s.Topic != topicGroup
		if !isSingle || isRouted {
			continue
		}
		way := route{lane: p.Last.lane(), single: f.wasGrouped(s)}
		closed := f.report(s, closes, way, func() event { return goneEvent(&p.Last, exists) })
		if !closed {
			f.rounds.settings = nil
		}
	}
	for label := range f.Jobs {
		if !routed[label] {
			delete(f.Jobs, label)
			f.changed = true
		}
	}
	f.forgetOldHints()
}
