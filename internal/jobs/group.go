package jobs

import (
	"cmp"
	"slices"
	"time"
)

const (
	// manySilences is the number of incidents for silent machines that become one, if they open within togetherTime.
	manySilences = 5
	togetherTime = time.Hour
	// pageAgainTime is how long after its page a group that has grown pages anew. Those that join within gatherTime
	// don't count, because the machines of one line don't end at the same moment.
	pageAgainTime = time.Hour
	gatherTime    = 5 * time.Minute
)

// origin is what the incidents of one group have in common.
type origin struct {
	prefix string
	kind   GroupKind
	name   string // of the job, the line or the machine; for SilentMachines, the group's ID, or "" for a new one
}

func originOf(i *Incident) origin {
	o := origin{i.Group.Prefix, i.Group.Kind, i.Group.Name}
	switch o.kind {
	case OneJob:
		o.name = i.Key
	case SilentMachines:
		o.name = i.Group.ID
	}
	return o
}

// member is an open incident on the way to its group.
type member struct {
	*Status
	origin origin
	heard  time.Duration // see Incident
	joined time.Duration
	// isNews means that its former group must not stand in for a page: it has reported a failure, or fallen silent again.
	isNews bool
}

// grouping is one call of Regroup.
type grouping struct {
	now      *Clock
	hearings map[machineID]*hearing
	origins  []origin // in the order of the list, so that each leader chooses the same IDs
	members  map[origin][]*member
	earlier  map[string]bool // the IDs before the call
	taken    map[string]bool // and those after it
}

// Regroup gives each open incident in a list of all jobs its group. It returns those that differ then. A further call
// changes nothing until now.Until, unless a status with an Incident or a Missing time has changed.
func Regroup(list []*Status, now *Clock) map[*Status]*Incident {
	g := grouping{
		now: now, hearings: hearingsOf(list), members: map[origin][]*member{}, earlier: map[string]bool{}, taken: map[string]bool{},
	}
	for _, s := range list {
		if s.Incident != nil {
			g.earlier[s.Incident.Group.ID] = true
			g.add(g.memberOf(s))
		}
	}
	g.dissolveSingleLines()
	g.mergeSilences()

	changed := map[*Status]*Incident{}
	for o, group := range g.nameGroups() {
		for _, m := range g.members[o] {
			old := m.Incident
			if old.Group == group && old.Heard == m.heard && old.Joined == m.joined {
				continue
			}
			next := *old
			next.Group, next.Heard, next.Joined = group, m.heard, m.joined
			changed[m.Status] = &next
		}
	}
	return changed
}

func (g *grouping) add(m *member) {
	if g.members[m.origin] == nil {
		g.origins = append(g.origins, m.origin)
	}
	g.members[m.origin] = append(g.members[m.origin], m)
}

// move gives all members of an origin another one.
func (g *grouping) move(from, to origin) {
	list := g.members[from]
	delete(g.members, from)
	for _, m := range list {
		m.origin = to
		g.add(m)
	}
}

// memberOf finds the origin of one incident, as far as its own machine tells.
func (g *grouping) memberOf(s *Status) *member {
	old := s.Incident
	m := &member{Status: s, joined: cmp.Or(old.Joined, old.Start)}
	switch {
	case s.Machine == "":
		m.origin = origin{s.Prefix, OneJob, old.Key}
	case old.Unheard:
		g.placeUnheard(m)
	default:
		m.origin = origin{s.Prefix, FailingLine, s.Line}
		m.isNews = old.Group.Kind.isSilence() || old.Group.Kind == LateLine
	}
	clockWasAhead := !g.now.Reached(m.joined)
	if m.isNews || clockWasAhead {
		m.joined = g.now.Read()
	}
	return m
}

func (g *grouping) placeUnheard(m *member) {
	h, old := g.hearings[m.machineID()], m.Incident
	belongs := h.explains(m.Status) || m.isSilenced()
	switch {
	case m.isSilenced() && old.Heard >= h.last:
		m.origin, m.heard = originOf(old), old.Heard
	case belongs && h.known != nil:
		m.origin, m.heard, m.joined = originOf(h.known), h.known.Heard, h.known.Joined
	case belongs && h.missing >= silentJobs:
		m.origin, m.heard, m.isNews = origin{m.Prefix, SilentMachine, m.Machine}, h.last, m.isSilenced()
	case m.isSilenced():
		m.origin, m.heard = originOf(old), old.Heard
	default:
		m.origin = origin{m.Prefix, LateLine, m.Line}
	}
}

// dissolveSingleLines leaves a job alone until its line has trouble on a second machine. A group that has shrunk stays.
func (g *grouping) dissolveSingleLines() {
	for _, o := range g.origins {
		list := g.members[o]
		isLine := o.kind == FailingLine || o.kind == LateLine
		if isLine && len(list) == 1 && originOf(list[0].Incident) != o {
			g.move(o, origin{o.prefix, OneJob, list[0].Incident.Key})
		}
	}
}

// mergeSilences turns the recent origins that consist of silence into one for each namespace, if they are many.
func (g *grouping) mergeSilences() {
	silences, shared := map[string][]origin{}, map[string]origin{} // by prefix
	for _, o := range g.origins {
		list := g.members[o]
		switch {
		case !slices.ContainsFunc(list, g.isRecent):
		case o.kind == SilentMachines:
			shared[o.prefix] = o
		case !slices.ContainsFunc(list, g.hasOwnTrouble):
			silences[o.prefix] = append(silences[o.prefix], o)
		}
	}

	for prefix, list := range silences {
		target, exists := shared[prefix]
		if !exists && len(list) < manySilences {
			continue
		}
		target.prefix, target.kind = prefix, SilentMachines
		for _, o := range list {
			for _, m := range g.members[o] {
				m.heard = max(m.heard, g.hearings[m.machineID()].last)
			}
			g.move(o, target)
		}
	}
}

// isRecent reports whether an incident has got its origin within togetherTime.
func (g *grouping) isRecent(m *member) bool {
	return originOf(m.Incident) != m.origin || !g.now.Reached(max(m.joined, m.Incident.Group.Paged)+togetherTime)
}

// hasOwnTrouble reports whether the present silence of a job's machine doesn't explain its incident.
func (g *grouping) hasOwnTrouble(m *member) bool {
	if !m.isUnheard() {
		return true
	}
	h := g.hearings[m.machineID()]
	return m.heard < h.last && m.Missing <= h.last
}

// nameGroups returns the group of each origin. Those that continue choose first, and then those that absorb one that has ended.
func (g *grouping) nameGroups() map[origin]Group {
	continues := func(m *member) bool { return originOf(m.Incident) == m.origin }
	inherits := func(m *member) bool { // the page for one machine doesn't tell of hundreds
		return m.origin.kind != SilentMachines || m.Incident.Group.Kind == LateLine
	}
	groups := map[origin]Group{}
	for _, mayKeepID := range []func(*member) bool{continues, inherits} {
		for _, o := range g.origins {
			if groups[o].ID == "" && g.members[o] != nil {
				groups[o] = g.takeID(g.members[o], mayKeepID)
			}
		}
	}

	for _, o := range g.origins {
		group, list := groups[o], g.members[o]
		if list == nil {
			continue
		}
		if group.ID == "" || g.pagesAgain(o.kind, list, group.Paged) {
			group.ID, group.Paged = g.newID(list[0].Incident.Key), g.now.Read()
		}
		if !g.now.Reached(group.Paged) { // a clock was ahead
			group.Paged = g.now.Read()
		}
		group.Prefix, group.Kind = o.prefix, o.kind
		if o.kind != OneJob && o.kind != SilentMachines {
			group.Name = o.name
		}
		groups[o] = group
	}
	return groups
}

// takeID returns the ID and the time of the latest page that a member may keep, or zero.
func (g *grouping) takeID(list []*member, mayKeepID func(*member) bool) (latest Group) {
	for _, m := range list {
		former := m.Incident.Group
		isFree := former.ID != "" && !g.taken[former.ID]
		if isFree && !m.isNews && mayKeepID(m) && former.Paged > latest.Paged {
			latest = Group{ID: former.ID, Paged: former.Paged}
		}
	}
	g.taken[latest.ID] = true
	return latest
}

// pagesAgain reports whether further machines have joined a group, and its last page is old enough.
func (g *grouping) pagesAgain(kind GroupKind, list []*member, paged time.Duration) bool {
	if kind == OneJob || kind == SilentMachine {
		return false
	}
	firstJoined := map[string]time.Duration{} // by machine; only its first job counts
	for _, m := range list {
		firstJoined[m.Machine] = min(cmp.Or(firstJoined[m.Machine], Never), m.joined)
	}
	isFurther := func(m *member) bool { return firstJoined[m.Machine] > paged+gatherTime }
	return slices.ContainsFunc(list, isFurther) && g.now.Reached(paged+pageAgainTime)
}

func (g *grouping) newID(key string) string {
	id := key
	for at := g.now.Read(); g.earlier[id] || g.taken[id]; at += time.Second {
		id = key + " " + Time(at).Format(time.RFC3339)
	}
	g.taken[id] = true
	return id
}
