package webhook

import (
	"crypto/rand"
	"slices"

	"github.com/ticketing-io/ticketing/internal/jobs"
)

// outbox has the events that a receiver has not accepted yet, and counts those that it will never get.
type outbox struct {
	Sending     *batch  `json:"sending,omitempty"`
	Waiting     []event `json:"waiting,omitempty"` // those about health first
	Omitted     int     `json:"omitted,omitempty"`
	Undelivered int     `json:"undelivered,omitempty"`
}

// batch is a group of events that are sent together, in as many messages as their format needs.
type batch struct {
	ID          string      `json:"id"` // of the next message; the same in all attempts
	Events      []event     `json:"events"`
	Omitted     int         `json:"omitted,omitempty"`     // events that had no room in the outbox
	Undelivered int         `json:"undelivered,omitempty"` // events of dropped messages
	Jobs        jobs.Counts `json:"jobs,omitempty"`
}

// size returns the number of events about jobs, or else of those about health.
func (o *outbox) size(ofJobs bool) (n int) {
	lists := [][]event{o.Waiting}
	if o.Sending != nil {
		lists = append(lists, o.Sending.Events)
	}
	for _, list := range lists {
		for i := range list {
			if list[i].Subject.isJob() == ofJobs {
				n++
			}
		}
	}
	return n
}

// waitingHealth returns the number of events about health at the start of Waiting.
func (o *outbox) waitingHealth() int {
	firstJob := slices.IndexFunc(o.Waiting, func(e event) bool { return e.Subject.isJob() })
	if firstJob < 0 {
		return len(o.Waiting)
	}
	return firstJob
}

func (o *outbox) add(e event) {
	at := len(o.Waiting)
	if !e.Subject.isJob() {
		at = o.waitingHealth()
	}
	o.Waiting = slices.Insert(o.Waiting, at, e)
}

// seal starts to send up to most events.
func (o *outbox) seal(most int, counts jobs.Counts) {
	n := min(most, len(o.Waiting))
	o.Sending = &batch{ID: rand.Text(), Events: slices.Clone(o.Waiting[:n]), Omitted: o.Omitted, Undelivered: o.Undelivered, Jobs: counts}
	o.Waiting, o.Omitted, o.Undelivered = slices.Delete(o.Waiting, 0, n), 0, 0
}

// delivered removes the first n events of the batch.
func (o *outbox) delivered(n int) {
	o.Sending.ID, o.Sending.Events = rand.Text(), o.Sending.Events[n:]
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
	o.Omitted += o.Sending.Omitted
	o.Undelivered += o.Sending.Undelivered
	o.Sending, o.Waiting = nil, nil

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
