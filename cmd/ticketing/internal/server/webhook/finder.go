package webhook

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/jobs"
)

// Limits of an outbox.
const (
	maxChatJobEvents    = 20
	maxChatHealthEvents = 5
	maxPagerEvents      = 500 // about jobs, and as many about health
)

// finder compares one view with a ledger, and adds the differences to its outbox.
type finder struct {
	*ledger
	view   *view
	pages  bool // see format.pages
	counts *eventCounts

	differences differences
	setbacks    map[string]sighting
	rounds      *rounds

	// clock is that of the job that is being compared. A rule that waits for a time must ask it, or call repeat.
	clock *jobs.Clock

	jobEvents int // in the outbox
}

func newFinder(j *journal, v *view, pages bool, counts *eventCounts) *finder {
	return &finder{
		ledger: &j.ledger, view: v, pages: pages, counts: counts,
		differences: j.differences, setbacks: j.setbacks, rounds: &j.rounds, clock: jobs.At(v.now), jobEvents: j.Outbox.size(true),
	}
}

// reportJob adds an event about a job, and reports whether that is done. If not, a later view must try again.
//
// A chat must not be flooded, so it gets a count instead of the events that have no room. Only the closing event
// of a problem that the chat knows by name waits for room. For a pager, every event waits.
func (f *finder) reportJob(s subject, p phase, describe func() event) bool {
	f.repeat() // either it must wait, or the ledger changes
	hasRoom, mustWait := f.jobEvents < maxPagerEvents, true
	if !f.pages {
		hasRoom = f.jobEvents < maxChatJobEvents
		mustWait = p == closes && !f.Open[s.String()].Unnamed
	}
	if !hasRoom && mustWait {
		return false
	}

	e := f.complete(describe(), s, p, maxJobText)
	f.record(&e, hasRoom)
	if !hasRoom {
		f.omit()
		return true
	}
	f.Outbox.add(e)
	f.jobEvents++
	return true
}

// reportHealth adds an event about health, unless a pager's outbox is full. It returns whether it has.
func (f *finder) reportHealth(s subject, p phase, e event) bool {
	if f.pages && f.Outbox.size(false) >= maxPagerEvents {
		return false
	}
	e.Kind = kindHealth
	e = f.complete(e, s, p, maxHealthText)
	f.record(&e, true)
	f.Outbox.add(e)

	// A chat's events about health have one subject in each ledger, so the newest ones say how things stand. No later
	// event replaces the post of an outage, so that is dropped last.
	if n := f.Outbox.waitingHealth(); !f.pages && n > maxChatHealthEvents {
		oldest := max(0, slices.IndexFunc(f.Outbox.Waiting[:n-1], func(e event) bool { return e.Phase != passed }))
		f.Outbox.Waiting = slices.Delete(f.Outbox.Waiting, oldest, oldest+1)
		f.omit()
	}
	return true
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
