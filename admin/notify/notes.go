package notify

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// Notes about overlaps leave in messages of their own, which no alert waits for. A program that doesn't know their
// kind may reject them for ever, with any answer or none. So their failures say nothing about the receiver.

// maxNotes is how many notes can wait for one receiver.
const maxNotes = 20

// noteDelivery is what a sender knows about its notes beside the ledger.
type noteDelivery struct {
	attempts int       // of the current message, as far as they lengthen the pause
	retryAt  time.Time // of the current message
	sealAt   time.Time // when the next batch may start
	deferred deferredMails
}

func (e *event) isNote() bool { return e.Subject.Topic == topicOverlap }

// stored returns the ledger with its notes at the end of the outbox, where all versions look for them.
func (l *ledger) stored() *ledger {
	merged := *l
	merged.Outbox.Waiting = slices.Concat(l.Outbox.Waiting, l.notes)
	return &merged
}

// separateNotes reverses stored. A stored ledger may also have notes in the batch that was being sent.
func (l *ledger) separateNotes() {
	withoutNotes := func(events []event) (alerts []event) {
		for _, e := range events {
			if e.isNote() {
				l.notes = append(l.notes, e)
			} else {
				alerts = append(alerts, e)
			}
		}
		return alerts
	}
	box := &l.Outbox
	if box.Sending != nil {
		box.Sending.Events = withoutNotes(box.Sending.Events)
	}
	box.Waiting = withoutNotes(box.Waiting)
	if box.Sending != nil && len(box.Sending.Events) == 0 {
		box.unseal()
	}
}

// sealedNotes returns the notes that are being sent.
func (l *ledger) sealedNotes() []event {
	n := 0
	for n < len(l.notes) && l.notes[n].MessageID != "" {
		n++
	}
	return l.notes[:n]
}

// sealNotes gives notes the ID of a new message.
func (l *ledger) sealNotes(notes []event) {
	id := rand.Text()
	for i := range notes {
		notes[i].MessageID = id
	}
	l.changed = true
}

// sendNotes takes the next step with the notes. Call it only while no alert is being sent.
func (s *sender) sendNotes(ctx context.Context, v *view) {
	if s.aside != nil || s.isQuiet() {
		return
	}
	now, l := time.Now(), &s.cluster.ledger
	hasNotes, isSealed := s.leads && len(l.notes) > 0, len(l.sealedNotes()) > 0
	switch {
	case hasNotes && !isSealed && !now.Before(s.notes.sealAt):
		l.sealNotes(l.notes)
		s.notes.sealAt = now.Add(chatInterval)
	case hasNotes && isSealed && !now.Before(s.notes.retryAt):
		s.attemptNotes(ctx, v)
	default:
		s.retryDeferredNote(ctx)
	}
}

// attemptNotes starts to post the next message with notes.
func (s *sender) attemptNotes(ctx context.Context, v *view) {
	sealed := s.cluster.sealedNotes()
	b := batch{ID: sealed[0].MessageID, Events: sealed, Jobs: v.counts(s.target.Namespaces)}
	m := s.format.next(b, s.target, v.Origin)
	body, count := m.body, m.events
	s.postAside(ctx, s.target, body, func(answer Answer, err error) {
		if err != nil && !answer.partial {
			s.postponeNotes(answer, err)
			return
		}
		if answer.partial {
			s.Logger.Warn("the mail server rejects a recipient; the others got the email", "error", err)
			s.deferMail(&s.notes.deferred, deferredMail{message: body, recipients: answer.deferred, attempts: 1})
		}
		s.last.show(err)
		s.notifier.delivered.Add(1)
		s.events.delivered.Add(uint64(count))
		s.notes.attempts = 0
		if s.leads {
			s.cluster.removeNotes(b.ID, count)
		}
	})
}

// postponeNotes schedules the next attempt after a failed one.
func (s *sender) postponeNotes(answer Answer, err error) {
	s.Logger.Warn("cannot post a note about a possible overlap; trying again, and alerts don't wait for it; "+
		"make sure that the receiver accepts its kind", "kind", kindOverlap, "error", err)
	s.last.show(err)
	s.notes.attempts = min(s.notes.attempts+1, maxAttempts-1)
	s.notes.retryAt = time.Now().Add(max(retryPause(s.notes.attempts), answer.RetryAfter))
}

// removeNotes removes the count notes of a delivered message, unless another leader has done that.
func (l *ledger) removeNotes(id string, count int) {
	sealed := l.sealedNotes()
	if len(sealed) < count || sealed[0].MessageID != id {
		return
	}
	l.sealNotes(sealed[count:])
	l.notes = l.notes[count:]
}

// retryDeferredNote is retryDeferredMail for an email with notes.
func (s *sender) retryDeferredNote(ctx context.Context) {
	m, isDue := s.notes.deferred.takeDue()
	if !isDue {
		return
	}
	s.postAside(ctx, m.addressed(s.target), m.message, func(answer Answer, err error) {
		s.deferMail(&s.notes.deferred, m.after(answer, err))
		s.last.show(err)
	})
}

// postAside posts in the background, so that a receiver that hangs on a note delays no alert. The sender's goroutine
// calls finish with the result, unless the post was interrupted or the receiver's address has changed.
func (s *sender) postAside(ctx context.Context, to config.Target, body []byte, finish func(Answer, error)) {
	transport, address, ended := s.Transport, s.address, make(chan func(), 1)
	s.aside = ended
	go func() {
		answer, err := post(ctx, transport, to, body)
		wasInterrupted := err != nil && ctx.Err() != nil
		ended <- func() {
			s.aside = nil
			if !wasInterrupted && address == s.address {
				finish(answer, err)
				s.publish()
			}
		}
	}()
}
