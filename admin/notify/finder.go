package notify

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Limits of an outbox.
const (
	maxChatJobEvents    = 200 // in each of the two lanes
	maxChatHealthEvents = 5
	maxPagerEvents      = 500 // in each lane
	maxSingles          = 100
	// maxClosingSingles replaces maxSingles for an event that closes a problem that programs know by name.
	maxClosingSingles = 1000
)

// finder compares one view with a ledger, and adds the differences to its outbox.
type finder struct {
	*ledger
	view   *view
	pages  bool // see format.pages
	counts *eventCounts

	differences differences
	rounds      *rounds

	// clock is that of the job that is being compared. A rule that waits for a time must ask it, or call repeat.
	clock *jobs.Clock

	queued [lanes]int // the outbox's events about jobs
}

func newFinder(j *journal, v *view, pages bool, counts *eventCounts) *finder {
	return &finder{
		ledger: &j.ledger, view: v, pages: pages, counts: counts,
		differences: j.differences, rounds: &j.rounds, clock: jobs.At(v.now), queued: j.Outbox.sizes(),
	}
}

// route says where an event about a job or a group waits.
type route struct {
	lane   lane
	single bool // see singles
}

// routeOf returns the route of the events about a job.
func routeOf(j *jobs.Status) route {
	if j.OnlyWatched {
		return route{lane: laneBulk}
	}
	return route{lane: laneLocked}
}

func (f *finder) hasRoom(r route, closesNamed bool) bool {
	singles := len(f.Outbox.Singles)
	if f.Outbox.Sending != nil {
		singles += len(f.Outbox.Sending.Singles)
	}
	switch {
	case f.pages:
		return f.queued[r.lane] < maxPagerEvents
	case !r.single:
		return f.queued[r.lane] < maxChatJobEvents
	case closesNamed:
		return singles < maxClosingSingles
	}
	return singles < maxSingles
}

// report adds an event about a job or a group, and reports whether that is done. If not, a later view must try again.
//
// A chat must not be flooded, so it gets a count instead of the events that have no room. Only the events of groups wait
// for room, and the closing event of a problem that the chat knows by name. For a pager, every event waits.
func (f *finder) report(s subject, p phase, r route, describe func() event) bool {
	f.repeat() // either it must wait, or the ledger changes
	closesNamed := p == closes && !f.Open[s.String()].Unnamed
	hasRoom := f.hasRoom(r, closesNamed)
	mustWait := f.pages || closesNamed || s.Topic == topicGroup
	if !hasRoom && mustWait {
		return false
	}

	e := f.complete(describe(), s, p, maxJobText)
	e.Bulk = r.lane == laneBulk
	f.record(&e, hasRoom)
	switch {
	case r.single && hasRoom:
		f.Outbox.Singles = append(f.Outbox.Singles, e)
	case r.single:
		f.Outbox.OmittedSingles++
		f.counts.omitted.Add(1)
	case hasRoom:
		f.Outbox.add(e)
		f.queued[r.lane]++
	default:
		f.omit()
	}
	return true
}

// reportJob is report for an event about one job. In a chat, that is a single while the job belongs to a group.
func (f *finder) reportJob(s subject, p phase, j *jobView, describe func() event) bool {
	r := routeOf(j.Status)
	r.single = !f.pages && (j.isGrouped() || p == closes && f.wasGrouped(s))
	return f.report(s, p, r, func() event { return j.identify(describe(), s) })
}

// wasGrouped reports whether a chat's open problem of a job belongs to a group that the chat still has.
func (f *finder) wasGrouped(s subject) bool {
	group := subject{topicGroup, f.Open[s.String()].Last.Group}
	return f.Open[group.String()] != nil
}

// reportHealth adds an event about health, unless a pager's outbox is full. It returns whether it has.
func (f *finder) reportHealth(s subject, p phase, e event) bool {
	if f.pages && f.Outbox.size(false) >= maxPagerEvents {
		return false
	}
	e.Kind = cmp.Or(e.Kind, kindHealth)
	e = f.complete(e, s, p, maxHealthText)
	f.record(&e, true)
	f.Outbox.add(e)

	if n := f.Outbox.waitingHealth(); !f.pages && n > maxChatHealthEvents {
		at := leastNeeded(f.Outbox.Waiting[:n])
		f.Outbox.Waiting = slices.Delete(f.Outbox.Waiting, at, at+1)
		f.omit()
	}
	return true
}

// leastNeeded returns the index of the event about health that a chat can best do without. That is the oldest one whose
// subject has a later event, which says how things stand. The post of an outage is dropped last.
func leastNeeded(events []event) int {
	for i, e := range events {
		replaces := func(next event) bool { return next.Subject == e.Subject && next.Phase != passed }
		if e.Phase != passed && slices.ContainsFunc(events[i+1:], replaces) {
			return i
		}
	}
	return max(0, slices.IndexFunc(events[:len(events)-1], func(e event) bool { return e.Phase != passed }))
}

func (f *finder) omit() {
	f.Outbox.Omitted++
	f.counts.omitted.Add(1)
}

// complete fills in what an event's description has left empty.
func (f *finder) complete(e event, s subject, p phase, maxText int) event {
	e.Subject, e.Phase, e.Text = s, p, shorten(e.Text, maxText)
	e.Time = f.view.now.UTC().Truncate(time.Millisecond)
	if e.Since.IsZero() {
		e.Since = e.Time
	}
	if e.Cluster == "" {
		e.Cluster, e.ClusterID = f.view.Cluster, f.ClusterID
	}
	return e
}
