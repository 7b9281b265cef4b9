package client

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The release of a lost lock says why it was lost. A wrong reason would mislead an admin, so the client names one only
// if it accounts for most of the time in which the lock could have been renewed.

const (
	// minStandstill is how late the sweeper must be before the process counts as having stood still.
	minStandstill = 100 * time.Millisecond
	// pulseInterval is how often the sweeper wakes while a renewal stays unanswered. A standstill may have begun at any
	// time since the last wake-up, so with rarer ones, a few short standstills would hide an outage.
	pulseInterval = 100 * time.Millisecond
)

// loss is why a lock was given up, as in wire.Fields. It is zero if the client can't tell.
type loss struct {
	reason wire.Loss
	lasted time.Duration
}

// String returns the reason for an error's text, or "".
func (l loss) String() string {
	switch l.reason {
	case wire.LossMaximum:
		return errMaximum.Error()
	case wire.LossNoAnswer:
		return "no server answered for " + roundForDisplay(l.lasted).String()
	case wire.LossStalled:
		return "this process was paused for at least " + roundForDisplay(l.lasted).String()
	case wire.LossRefused:
		return "the server no longer accepts the client token"
	}
	return ""
}

// pulse is what the broker knows about when its process runs. The sweeper wakes at least once a second while a lock is
// held, so this needs no timer of its own.
type pulse struct {
	ranAt   instant       // the latest moment at which the process is known to have run
	wakesIn time.Duration // how long after ranAt the sweeper's timer fires at the latest
}

// renewalDelay is what has happened since the last renewal of a lock.
type renewalDelay struct {
	triedAt time.Duration // the first attempt, on the monotonic clock; 0 before it
	stood   time.Duration // the process has stood still for at least this long while the renewal was due
	unseen  time.Duration // it has stood still for at most this long since triedAt
	longest time.Duration // the longest standstill that is part of stood
}

// noteRunning records that the process runs at now, and any standstill that has just ended. Callers hold b.mu, as for
// all functions below.
func (b *Broker) noteRunning(now instant) {
	last := b.pulse
	elapsed := max(now.mono-last.ranAt.mono, now.boot-last.ranAt.boot)
	if elapsed <= 0 {
		return
	}
	b.pulse = pulse{ranAt: now, wakesIn: max(last.wakesIn-elapsed, 0)}
	late := elapsed - last.wakesIn
	if late < minStandstill {
		return
	}
	for i := range b.held {
		for t := b.held[i].head; t != nil; t = t.next {
			if t.renewal != nil {
				t.noteStandstill(last, now, late)
			}
		}
	}
}

// noteStandstill records that the sweeper was late by now. The standstill began after last.ranAt, and before its timer.
func (t *Ticket) noteStandstill(last pulse, now instant, late time.Duration) {
	k := t.renewal
	leftBefore, left := t.left(last.ranAt), t.left(now)
	if stood := k.dueBetween(leftBefore-last.wakesIn, left); stood > 0 {
		k.delay.stood += stood
		k.delay.longest = max(k.delay.longest, late)
	}
	if k.delay.triedAt != 0 {
		k.delay.unseen += leftBefore - max(left, 0)
	}
	if left <= 0 { // decide now, because the loss of another key of its Hold can end its renewals
		t.giveUpFor(t.whyUnrenewed(now))
	}
}

// dueBetween returns for how long a renewal was due while the rest of the lease went from one value to another.
func (k *autoRenewal) dueBetween(from, to time.Duration) time.Duration {
	leftWhenDue := time.Duration(k.lease)*time.Second - k.interval
	return max(min(from, leftWhenDue)-max(to, 0), 0)
}

// whyUnrenewed returns why the lease of t is ending at now.
func (t *Ticket) whyUnrenewed(now instant) loss {
	b, k := t.b, t.renewal
	if k == nil { // the program renews it, or not, as it likes
		return loss{}
	}
	end := time.Duration(t.endMono.Load())
	renewedAt := end - time.Duration(k.lease)*time.Second
	due := k.dueBetween(never, t.left(now))
	switch {
	case due == 0:
		return loss{}
	case k.delay.stood > due/2:
		return loss{wire.LossStalled, k.delay.longest}
	case b.tokenRefusedAt > renewedAt:
		return loss{reason: wire.LossRefused}
	case k.rejected != nil, b.mismatchAt > renewedAt:
		return loss{}
	}

	// A server that has renewed another lock wasn't silent, although this one may have waited for a permit.
	silence := min(now.mono, end) - max(k.delay.triedAt, b.renewedAt)
	wasUnanswered := k.delay.triedAt != 0 && silence-k.delay.unseen > due/2
	if wasUnanswered {
		return loss{wire.LossNoAnswer, silence}
	}
	return loss{}
}

// giveUp notes that the lock counts as lost, because its lease is over or nearly over.
func (t *Ticket) giveUp() {
	now := t.b.clock.recent()
	t.b.noteRunning(now) // after a standstill, the sweeper may not be the first to run
	t.giveUpFor(t.whyUnrenewed(now))
}

// giveUpFor notes that the lock counts as lost, unless it already does, or its work has ended.
func (t *Ticket) giveUpFor(why loss) {
	if !t.gaveUp && t.workEnded == 0 {
		t.gaveUp, t.loss = true, why
	}
}
