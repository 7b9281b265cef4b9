package notify

import (
	"cmp"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The board decides which groups exist. PagerDuty gets one incident for each, and a chat one problem for each group of
// several jobs. This file only keeps the deliveries in step with the board, and paces the updates.

const (
	// pagerGroupPause is the shortest time between two updates of a group in PagerDuty.
	pagerGroupPause = time.Minute
	// chatGroupPause is the same for a chat, where each update is a message.
	chatGroupPause = 30 * time.Minute
)

// ofGroups compares the groups in the namespaces with the ledger. It returns the Unix time until which that need not be
// repeated for the same incidents.
func (f *finder) ofGroups(namespaces []string) (until time.Duration) {
	f.clock = jobs.At(f.view.now)
	isOther := func(t *jobs.IncidentGroup) bool {
		return !f.view.routes(t.Jobs[0], namespaces) || !f.pages && t.Kind == jobs.OneJob
	}
	groups := slices.DeleteFunc(jobs.IncidentGroups(f.view.jobs), isOther)
	slices.SortStableFunc(groups, func(a, b *jobs.IncidentGroup) int { return cmp.Compare(a.Paged, b.Paged) })
	current := make(map[string]bool, len(groups))
	for _, t := range groups {
		current[t.ID] = true
	}

	delivered := f.deliveredGroups()
	var known []*jobs.IncidentGroup
	for _, t := range groups {
		if delivered[t.ID] == nil {
			f.ofGroup(f.newSubject(t), t)
		} else {
			known = append(known, t)
		}
	}
	f.closeGroups(current, namespaces)
	for _, t := range known { // last, because an update gives way to all other events
		f.ofGroup(delivered[t.ID].Last.Subject, t)
	}
	return f.clock.Until()
}

func (f *finder) isOfGroup(p *problem) bool {
	s := p.Last.Subject
	return s.Topic == topicGroup || f.pages && s.isJob()
}

// deliveredGroups returns the open problems of groups by their IDs. If a stored ledger has two for a job, it has the usual one.
func (f *finder) deliveredGroups() map[string]*problem {
	byID := map[string]*problem{}
	for _, p := range f.Open {
		id := p.Last.groupID()
		if f.isOfGroup(p) && (byID[id] == nil || p.Last.Subject.Topic == topicJob) {
			byID[id] = p
		}
	}
	return byID
}

// newSubject returns the subject of a group that the receiver doesn't have.
func (f *finder) newSubject(t *jobs.IncidentGroup) subject {
	if !f.pages {
		return subject{topicGroup, t.ID}
	}
	s := f.subjectOf(t.ID, t.Jobs[0].Incident)
	for f.Open[s.String()] != nil { // in a stored ledger, another group can have this subject
		s.Name += " again"
	}
	return s
}

// ofGroup opens or updates the problem of a group.
func (f *finder) ofGroup(s subject, t *jobs.IncidentGroup) {
	j, open := f.view.ofJob(t.Jobs[0]), f.Open[s.String()]
	if open != nil {
		f.follow(open, t)
	}
	if t.Kind == jobs.OneJob {
		f.withEntry(j, func(r *reported) { f.openOrUpdate(s, j.Incident.State, j, r) })
		return
	}

	if open == nil && !f.pages {
		for _, member := range t.Jobs {
			f.foldIntoGroup(subject{topicJob, jobs.Label(member.Key)}, t.ID)
		}
	}
	isDue := open == nil || open.Stale || f.needsUpdate(&open.Last, t)
	if isDue {
		f.report(s, opens, routeOf(j.Status), func() event { return groupEvent(t, f.view) })
	}
}

// recountGroups lets the events that have waited in the outbox describe their groups as they are now.
func (f *finder) recountGroups() {
	byID := sync.OnceValue(func() map[string]*jobs.IncidentGroup {
		all := map[string]*jobs.IncidentGroup{}
		for _, t := range jobs.IncidentGroups(f.view.jobs) {
			all[t.ID] = t
		}
		return all
	})
	for i := range f.Outbox.Waiting {
		e := &f.Outbox.Waiting[i]
		open := f.Open[e.Subject.String()]
		isLatest := e.Members > 0 && e.Phase == opens && open != nil && open.Last.Time.Equal(e.Time)
		if !isLatest {
			continue
		}
		t := byID()[e.Group]
		if t == nil || t.Kind == jobs.OneJob || digestOf(t) == e.Digest {
			continue
		}
		current := f.complete(groupEvent(t, f.view), e.Subject, opens, maxJobText)
		current.Bulk = e.Bulk
		f.record(&current, true)
		*e = current
	}
}

// foldIntoGroup turns a chat's event about a job into a single if it still waits when the job joins a group.
// Otherwise, one message would name the job twice.
func (f *finder) foldIntoGroup(s subject, group string) {
	waiting := f.Outbox.Waiting
	at := slices.IndexFunc(waiting, func(e event) bool { return e.Subject == s })
	isOnly := at >= 0 && !slices.ContainsFunc(waiting[at+1:], func(e event) bool { return e.Subject == s })
	if !isOnly || waiting[at].Phase != opens || !f.hasRoom(route{single: true}, false) {
		return
	}
	e := waiting[at]
	e.Group = group
	place := sort.Search(len(f.Outbox.Singles), func(i int) bool { return f.Outbox.Singles[i].Time.After(e.Time) })
	f.Outbox.Singles = slices.Insert(f.Outbox.Singles, place, e)
	f.Outbox.Waiting = slices.Delete(waiting, at, at+1)
	f.queued[e.lane()]--
	f.changed = true
}

// follow lets a problem name its group, and a job that is still in it. That job later says why the group is gone.
func (f *finder) follow(p *problem, t *jobs.IncidentGroup) {
	if p.Last.Group != t.ID {
		p.Last.Group, f.changed = t.ID, true
	}
	isNamed := func(s *jobs.Status) bool { return jobs.Label(s.Key) == p.Last.job() }
	if !slices.ContainsFunc(t.Jobs, isNamed) {
		p.Last.Job, f.changed = jobs.Label(t.Jobs[0].Key), true
	}
}

// needsUpdate reports whether the receiver should get a group again, whose last event was last.
func (f *finder) needsUpdate(last *event, t *jobs.IncidentGroup) bool {
	if f.pages {
		return f.needsTrigger(last, t)
	}
	hasChanged := last.Digest != digestOf(t)
	hasSingles := slices.ContainsFunc(f.Outbox.Singles, func(e event) bool { return e.Group == t.ID })
	return (hasChanged || hasSingles) && f.clock.Reached(unix(last.Time)+chatGroupPause)
}

// needsTrigger is needsUpdate for PagerDuty. An update reopens an incident that somebody has resolved by hand, so it takes
// a further job or, as for a single job, another failure after reminderPause.
func (f *finder) needsTrigger(last *event, t *jobs.IncidentGroup) bool {
	at := unix(last.Time) + time.Millisecond // the event's time is rounded down
	isNew := func(s *jobs.Status) bool { return max(s.Incident.Start, s.Incident.Joined) > at }
	hasFailedAgain := func(s *jobs.Status) bool { return s.FailureOrMiss.End > at+reminderPause }
	hasGrown := len(t.Jobs) > last.Members || slices.ContainsFunc(t.Jobs, isNew)
	hasNews := hasGrown || slices.ContainsFunc(t.Jobs, hasFailedAgain)
	wasAlone := last.Members == 0
	isDue := hasNews && (wasAlone || f.clock.Reached(unix(last.Time)+pagerGroupPause))
	if isDue && len(f.Outbox.Waiting) > 0 { // other events would wait for it
		f.repeat()
		return false
	}
	return isDue
}

// closeGroups closes the problems of the groups that are gone.
func (f *finder) closeGroups(current map[string]bool, namespaces []string) {
	var byLabel map[string]*jobs.Status
	for _, p := range f.Open {
		if !f.isOfGroup(p) || current[p.Last.groupID()] {
			continue
		}
		if byLabel == nil {
			byLabel = make(map[string]*jobs.Status, len(f.view.jobs))
			for _, s := range f.view.jobs {
				byLabel[jobs.Label(s.Key)] = s
			}
		}
		f.closeGroup(p, byLabel[p.Last.job()], namespaces)
	}
}

// closeGroup closes the problem of a group that is gone. last is the status of one of its last jobs, or nil.
func (f *finder) closeGroup(p *problem, last *jobs.Status, namespaces []string) {
	s, isRouted := p.Last.Subject, last != nil && f.view.routes(last, namespaces)
	if isRouted && f.mayReturn(p, f.view.ofJob(last)) {
		f.repeat() // the job has no incident whose change would say when
		return
	}

	hasMoved := isRouted && last.Incident != nil
	if hasMoved && !f.pages && last.Incident.Group.Kind != jobs.OneJob { // the other group's event says how things stand
		delete(f.Open, s.String())
		f.changed = true
		return
	}

	f.report(s, closes, route{lane: p.Last.lane()}, func() event { return groupEndEvent(&p.Last, last, isRouted) })
}
