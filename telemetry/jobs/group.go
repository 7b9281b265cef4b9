package jobs

import (
	"time"
)

const (
	// manyMachines is the number of machines from which a problem is widespread. That many silent machines share a group,
	// and a group that grows to that size alerts again.
	manyMachines = 5
	// alertInterval is how long after its last alert a group takes new machines, and so how long they can stay unannounced.
	// It is also how long a machine that still reports can add late jobs to its group.
	alertInterval = time.Hour
)

// Grouper decides which incidents share an alert. An incident gets its group when it opens, and keeps it until its problem
// changes (see updated and hasFallenSilent). The zero value is ready.
type Grouper struct {
	// urgentSince has the Unix time since which each group has needed an early alert, by its ID. A new leader starts afresh.
	urgentSince map[string]time.Duration
	// sharedIDs has the IDs that groups of several jobs had after the last call. If one of them has ended since, a pager would
	// take a new group with its ID for an update, and notify nobody.
	sharedIDs map[string]bool
}

// member is a job with the next version of its open incident.
type member struct {
	job *Status
	Incident
	group *openGroup
}

// openGroup is a group during one call of Update.
type openGroup struct {
	Group
	members []*member
}

// groupKey describes the incidents that a group takes.
type groupKey struct {
	prefix string
	kind   GroupKind
	name   string
}

// grouping is one call of Update.
type grouping struct {
	now       *Clock
	heard     heardTimes
	groups    map[string]*openGroup   // by each ID that is or was in use
	sharedIDs map[string]bool         // see Grouper
	accepting map[groupKey]*openGroup // the groups that take new incidents
	unheard   map[machineID][]*member // the Unheard incidents that have a group
	// recentlySilent has the machines that fell silent within alertInterval and still are, by namespace.
	recentlySilent map[string]map[string]bool
}

// Update gives each new incident in a list of all jobs its group, and renews the ID of each group that must alert again.
// It returns the incidents that have changed. A further call changes nothing until now.Until, unless a job with an incident changes.
func (gr *Grouper) Update(list []*Status, now *Clock) map[*Status]*Incident {
	g := grouping{
		now: now, heard: heardTimesOf(list), groups: map[string]*openGroup{}, accepting: map[groupKey]*openGroup{},
		unheard: map[machineID][]*member{}, recentlySilent: map[string]map[string]bool{}, sharedIDs: gr.sharedIDs,
	}
	groups, ungrouped := g.load(list)
	gr.urgentSince = g.alertAgain(groups, gr.urgentSince)
	for _, group := range groups {
		for _, m := range group.members {
			g.index(m)
		}
	}
	for _, m := range ungrouped { // first, so that machines that fall silent at the same moment give one alert
		if g.heard.explains(m.job, now) {
			g.countSilent(m.job)
		}
	}
	for _, m := range ungrouped {
		g.place(m)
		g.index(m)
	}

	gr.sharedIDs = map[string]bool{}
	for id, group := range g.groups {
		gr.sharedIDs[id] = group.Kind != OneJob
	}
	return g.changes()
}

// load returns the existing groups and the incidents without one. Both are in the order of the list, so every leader chooses the same IDs.
func (g *grouping) load(list []*Status) (groups []*openGroup, ungrouped []*member) {
	for _, s := range list {
		if s.Incident == nil {
			continue
		}
		m := &member{job: s, Incident: *s.Incident}
		if m.Group.Kind == OneJob {
			m.Group.Prefix = s.Prefix
		}
		if m.Group.ID == "" || m.Group.Prefix != s.Prefix || g.hasFallenSilent(m) {
			ungrouped = append(ungrouped, m)
			continue
		}

		m.Joined, m.Group.Paged = g.now.notAfter(m.Joined), g.now.notAfter(m.Group.Paged)
		m.group = g.groups[m.Group.ID]
		if m.group == nil {
			m.group = &openGroup{}
			g.groups[m.Group.ID], groups = m.group, append(groups, m.group)
		}
		// After a failover, some members may still have an older and narrower version of their group.
		isWidest := m.group.Kind == OneJob || m.Group.Kind == SilentMachines
		if isWidest {
			m.group.Group = m.Group
		}
		m.group.members = append(m.group.members, m)
	}
	return groups, ungrouped
}

// hasFallenSilent reports whether a job became late while its machine still reported, and the machine no longer does.
// If all jobs of that machine are late already, no new incident would show its death.
//
// This happens only once to an incident, because a machine that reports less often than the job is due would alert after each report.
func (g *grouping) hasFallenSilent(m *member) bool {
	return m.Heard == 0 && g.heard.explains(m.job, g.now)
}

// index notes which new incidents can join the group of a member.
func (g *grouping) index(m *member) {
	s := m.job
	if s.isUnheard() {
		g.unheard[s.machineID()] = append(g.unheard[s.machineID()], m)
	}

	takesMachines := !g.now.Reached(m.group.Paged + alertInterval)
	switch {
	case s.Machine == "":
	case m.group.Kind == ClonedMachine:
		g.accepting[groupKey{s.Prefix, ClonedMachine, s.Machine}] = m.group
	case m.Heard == 0 && takesMachines:
		g.accepting[lineKeyOf(s)] = m.group
	case g.heard.isStillSilent(s, &m.Incident):
		if !g.now.Reached(m.Joined + alertInterval) {
			g.countSilent(s)
		}
		if m.group.Kind == SilentMachines && takesMachines {
			g.accepting[groupKey{s.Prefix, SilentMachines, ""}] = m.group
		}
	}
}

func (g *grouping) countSilent(s *Status) {
	if g.recentlySilent[s.Prefix] == nil {
		g.recentlySilent[s.Prefix] = map[string]bool{}
	}
	g.recentlySilent[s.Prefix][s.Machine] = true
}

// lineKeyOf returns the key that a job's incident shares with those of the same crontab entry on other machines.
func lineKeyOf(s *Status) groupKey {
	if s.Incident.Unheard {
		return groupKey{s.Prefix, LateLine, s.Line}
	}
	return groupKey{s.Prefix, FailingLine, s.Line}
}

// place gives an incident its group. These are all the rules for that.
func (g *grouping) place(m *member) {
	s := m.job
	line := lineKeyOf(s)
	sibling := g.siblingOf(s)
	m.Joined, m.Heard = g.now.Read(), 0
	if g.heard.explains(s, g.now) {
		m.Heard = g.heard[s.machineID()]
	}
	switch {
	case s.Machine == "":
		g.startGroup(m)
	case s.Verdict.Cloned:
		g.share(m, groupKey{s.Prefix, ClonedMachine, s.Machine})
	case sibling != nil:
		m.Joined = sibling.Joined
		sibling.group.add(m, groupKey{s.Prefix, SilentMachine, s.Machine})
	case m.Heard != 0:
		g.placeSilentMachine(m)
	case g.accepting[line] != nil:
		g.accepting[line].add(m, line)
	default:
		g.startGroup(m)
	}
}

// siblingOf returns an incident of the same machine whose alert also stands for a job's new incident, or nil.
func (g *grouping) siblingOf(s *Status) *member {
	if !s.isUnheard() {
		return nil
	}
	for _, earlier := range g.unheard[s.machineID()] {
		if !g.isNews(s, earlier) {
			return earlier
		}
	}
	return nil
}

// isNews reports whether a job's missing report needs an alert although its machine has had one for an earlier incident.
func (g *grouping) isNews(s *Status, earlier *member) bool {
	switch {
	case g.heard.explains(s, g.now): // the machine may have died since
		return !g.heard.isStillSilent(s, &earlier.Incident)
	case s.hasLostRun(): // a run that was killed since is a new failure
		return s.expectedAt() > earlier.Joined
	}
	return s.expectedAt() > earlier.Joined+alertInterval
}

// placeSilentMachine places the first incident of a machine that has fallen silent.
func (g *grouping) placeSilentMachine(m *member) {
	shared := groupKey{m.job.Prefix, SilentMachines, ""}
	if g.accepting[shared] != nil || len(g.recentlySilent[shared.prefix]) >= manyMachines {
		g.share(m, shared)
		return
	}
	g.startGroup(m)
}

// share adds an incident to the group with a key. Without such a group, it starts one.
func (g *grouping) share(m *member, key groupKey) {
	if g.accepting[key] != nil {
		g.accepting[key].add(m, key)
		return
	}
	g.startGroup(m)
	m.group.Kind, m.group.Name = key.kind, key.name
}

// startGroup gives an incident a group of its own, which raises an alert.
func (g *grouping) startGroup(m *member) {
	m.group = &openGroup{Group: Group{Prefix: m.job.Prefix}, members: []*member{m}}
	g.newAlert(m.group)
}

// add adds a member. A group of one job is named after what the second job has in common with it. Late jobs can join both
// through their machine and through their line, and then the group has neither in common.
func (o *openGroup) add(m *member, key groupKey) {
	switch {
	case o.Kind == OneJob:
		o.Kind, o.Name = key.kind, key.name
	case o.Kind != key.kind:
		o.Kind, o.Name = SilentMachines, ""
	}
	m.group, o.members = o, append(o.members, m)
}

// newAlert gives a group a new ID, which pagers take for a new incident. An incident that is older than this call has had
// an alert, so its bare key would not look new.
func (g *grouping) newAlert(group *openGroup) {
	first, now := group.members[0], g.now.Read()
	id := first.Key
	looksOld := func(id string) bool {
		return g.groups[id] != nil || g.sharedIDs[id] || id == first.Key && first.Start < now
	}
	for at := now; looksOld(id); at += time.Second {
		id = first.Key + " " + Time(at).Format(time.RFC3339)
	}
	group.ID, group.Paged, g.groups[id] = id, now, group
}

func (g *grouping) changes() map[*Status]*Incident {
	changed := map[*Status]*Incident{}
	for _, group := range g.groups {
		for _, m := range group.members {
			old := m.job.Incident
			m.Group = group.Group
			if m.Group != old.Group || m.Joined != old.Joined || m.Heard != old.Heard {
				changed[m.job] = new(m.Incident)
			}
		}
	}
	return changed
}
