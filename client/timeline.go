package client

import "time"

// timeline records when a traced call reached each stage, on the broker's clock. 0 means not
// reached. After retries, it describes the last attempt. The broker's mu guards it. Calls that
// are not traced have a nil timeline, and its methods accept that. Timelines are not reused,
// because the writer may still use one after the call has its outcome.
type timeline struct {
	owner    uint64 // acquire: its owner number
	attempts int    // number of sessions that queued it

	waiting  time.Duration // began to wait for a permit
	admitted time.Duration // got the permit after waiting
	parked   time.Duration // began to wait for a session
	queued   time.Duration // was queued on a session
	sent     time.Duration // its write began
	written  time.Duration // its write ended
}

// restart forgets the stages of an earlier request in the same span.
func (t *timeline) restart(owner uint64) {
	if t != nil {
		*t = timeline{owner: owner, attempts: t.attempts}
	}
}

func (t *timeline) wait(now time.Duration) {
	if t != nil {
		t.waiting = now
	}
}

func (t *timeline) admit(now time.Duration) {
	if t != nil {
		t.admitted = now
	}
}

// park begins an attempt. Retries are always parked first.
func (t *timeline) park(now time.Duration) {
	if t != nil {
		t.parked, t.queued, t.sent, t.written = now, 0, 0, 0
	}
}

func (t *timeline) queue(now time.Duration) {
	if t != nil {
		t.queued = now
		t.attempts++
	}
}

func (t *timeline) send(now time.Duration) {
	if t != nil {
		t.sent = now
	}
}

// wrote records the end of the write that began at sent, unless a newer attempt has begun.
func (t *timeline) wrote(sent, now time.Duration) {
	if t.sent == sent && t.written == 0 {
		t.written = now
	}
}

// answer records that the answer was read. The write must have ended before, even if the
// writer has not recorded it yet.
func (t *timeline) answer(now time.Duration) {
	if t != nil && t.written == 0 {
		t.written = now
	}
}

// stage is a part of a call that becomes a child span.
type stage struct {
	name     string
	from, to time.Duration
}

// stages returns the stages of a call that ended at end, in order. The last stage ends with the
// call.
func (t *timeline) stages(end time.Duration) []stage {
	var all []stage
	add := func(name string, from time.Duration, to ...time.Duration) {
		if from == 0 {
			return
		}
		s := stage{name, from, end}
		for _, at := range to {
			if at > 0 {
				s.to = at
				break
			}
		}
		all = append(all, s)
	}
	add(spanPlace, t.waiting, t.admitted)
	add(spanDial, t.parked, t.queued)
	add(spanQueue, t.queued, t.sent)
	add(spanWrite, t.sent, t.written)
	add(spanReply, t.written)
	return all
}
