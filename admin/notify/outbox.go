package notify

import (
	"crypto/rand"
	"slices"
	"sort"
	"strconv"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// outbox has the events that a receiver has not accepted yet, and counts those that it will never get.
type outbox struct {
	Sending *batch  `json:"sending,omitempty"`
	Waiting []event `json:"waiting,omitempty"` // by lane
	singles
	Omitted     int `json:"omitted,omitempty"`
	Undelivered int `json:"undelivered,omitempty"`
}

// singles are a chat's events about the jobs of a group. People read the group's event instead, so these are only for
// programs, and cause no message. They leave with the next batch.
type singles struct {
	Singles        []event `json:"singles,omitempty"` // oldest first
	OmittedSingles int     `json:"omitted_singles,omitempty"`
}

// lane is the rank of an event in an outbox. Each lane has its own room, so a flood in one delays no earlier one.
type lane int

const (
	laneHealth lane = iota
	laneLocked      // jobs with the lock
	laneBulk        // watched jobs and hints, of which one cause can have thousands
	lanes
)

func (e *event) lane() lane {
	switch {
	case e.Bulk:
		return laneBulk
	case !e.Subject.isJob():
		return laneHealth
	}
	return laneLocked
}

// batch is a group of events that are sent together, in as many messages as their format needs.
type batch struct {
	ID          string      `json:"id"` // of the next message; the same in all attempts
	Events      []event     `json:"events"`
	Omitted     int         `json:"omitted,omitempty"`     // events that had no room in the outbox
	Undelivered int         `json:"undelivered,omitempty"` // events of dropped messages
	Jobs        jobs.Counts `json:"jobs,omitempty"`
	singles
}

// first returns the message with the first n events. The last message has the counts.
// Singles go with the events of their time, so that programs get the events of each job in order.
func (b batch) first(n int) batch {
	if n == len(b.Events) {
		return b
	}
	b.Events, b.Omitted, b.Undelivered, b.OmittedSingles = b.Events[:n], 0, 0, 0
	last := &b.Events[n-1]
	isEarlier := func(i int) bool { return last.Bulk && !b.Singles[i].Time.After(last.Time) }
	b.Singles = b.Singles[:sort.Search(len(b.Singles), func(i int) bool { return !isEarlier(i) })]
	return b
}

// sizes returns the number of events in each lane.
func (o *outbox) sizes() (n [lanes]int) {
	lists := [][]event{o.Waiting}
	if o.Sending != nil {
		lists = append(lists, o.Sending.Events)
	}
	for _, list := range lists {
		for i := range list {
			n[list[i].lane()]++
		}
	}
	return n
}

// size returns the number of events about jobs, or else of those about health.
func (o *outbox) size(ofJobs bool) int {
	n := o.sizes()
	if ofJobs {
		return n[laneLocked] + n[laneBulk]
	}
	return n[laneHealth]
}

// waitingHealth returns the number of events about health at the start of Waiting.
func (o *outbox) waitingHealth() int {
	firstJob := slices.IndexFunc(o.Waiting, func(e event) bool { return e.lane() != laneHealth })
	if firstJob < 0 {
		return len(o.Waiting)
	}
	return firstJob
}

// overtakes reports whether an event leaves before an older one. That is never one of its own subject, whose job may
// have changed lanes.
func (e *event) overtakes(older *event) bool {
	if e.Subject.Topic == topicOutage {
		return older.Subject.Topic != topicOutage
	}
	return e.lane() < older.lane() && e.Subject != older.Subject
}

// add puts an event at the end of its lane, but one about an outage before all others.
func (o *outbox) add(e event) {
	at := len(o.Waiting)
	for at > 0 && e.overtakes(&o.Waiting[at-1]) {
		at--
	}
	o.Waiting = slices.Insert(o.Waiting, at, e)
}

// seal starts to send up to most events.
func (o *outbox) seal(most int, counts jobs.Counts) {
	n := min(most, len(o.Waiting))
	o.Sending = &batch{ID: rand.Text(), Events: slices.Clone(o.Waiting[:n]), Omitted: o.Omitted, Undelivered: o.Undelivered, Jobs: counts}
	o.Waiting, o.Omitted, o.Undelivered = slices.Delete(o.Waiting, 0, n), 0, 0
	o.Sending.singles, o.singles = o.singles, singles{}
}

// delivered removes the first n events of the batch.
func (o *outbox) delivered(n int) {
	o.Sending.Singles = o.Sending.Singles[len(o.Sending.first(n).Singles):]
	id := rand.Text()
	if o.Sending.Events[n-1].Subject.isJob() {
		id += "." + strconv.Itoa(o.Sending.jobMessages()+1)
	}
	o.Sending.ID, o.Sending.Events = id, o.Sending.Events[n:]
	if len(o.Sending.Events) == 0 {
		o.Sending = nil
	}
}

// withdrawOpening removes the events that open or update a problem. The receiver may have got the one that is being sent.
func (o *outbox) withdrawOpening() {
	isOpening := func(e event) bool { return e.Phase == opens }
	o.Waiting = slices.DeleteFunc(o.Waiting, isOpening)
	if o.Sending == nil {
		return
	}
	o.Sending.Events = slices.DeleteFunc(o.Sending.Events, isOpening)
	if len(o.Sending.Events) == 0 {
		o.Sending = nil
	}
}

// unseal removes the batch with its events. Its counts and singles wait for the next one.
func (o *outbox) unseal() {
	o.Omitted += o.Sending.Omitted
	o.Undelivered += o.Sending.Undelivered
	o.singles = singles{slices.Concat(o.Sending.Singles, o.Singles), o.Sending.OmittedSingles + o.OmittedSingles}
	o.Sending = nil
}

// drop gives up the batch. It keeps the last event of each problem for a later message, because the receiver must
// learn how things stand. It returns the number of the other events, which are lost.
func (o *outbox) drop() (lost int) {
	type series struct {
		subject
		passed bool // such an event doesn't replace a closing one
	}
	all := slices.Concat(o.Waiting, o.Sending.Events) // an event that the receiver rejects must not block the others
	latest := map[series]event{}
	for _, e := range slices.Concat(o.Sending.Events, o.Waiting) {
		latest[series{e.Subject, e.Phase == passed}] = e
	}
	o.unseal()
	o.Waiting = nil

	for _, e := range all {
		s := series{e.Subject, e.Phase == passed}
		if last, ok := latest[s]; ok {
			o.add(last)
			delete(latest, s)
		}
	}
	lost = len(all) - len(o.Waiting)
	o.Undelivered += lost
	return lost
}
