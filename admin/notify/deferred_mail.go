package notify

import (
	"context"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// A mail server can defer some recipients of an email, as in greylisting, and accept the others. The retries wait outside the
// outbox, so that one full mailbox doesn't delay the next alert for everybody. They are not stored, so a restart ends them.

const (
	// maxDeferredMails is how many emails can wait in one list. A further one replaces the oldest.
	maxDeferredMails = 20
	// maxDeferredAttempts is how often a deferred recipient is tried. The last attempt is 23 minutes after the first.
	maxDeferredAttempts = maxAttempts + 1
)

// deferredMail is an email that some recipients have yet to get.
type deferredMail struct {
	message    []byte
	recipients []string
	attempts   int
	retryAt    time.Time
}

// addressed returns a receiver with only the recipients who lack the email.
func (m deferredMail) addressed(t config.Target) config.Target {
	t.To = m.recipients
	return t
}

// after returns the email after another attempt.
func (m deferredMail) after(answer Answer, err error) deferredMail {
	hasReplyForEach := err == nil || answer.step == stepRecipient && answer.Status != 0
	if hasReplyForEach {
		m.recipients = answer.deferred
	}
	m.attempts++
	return m
}

// deferredMails wait for a retry. A receiver has one list for alerts, and one for notes.
type deferredMails []deferredMail

// takeDue removes and returns one email whose time has come.
func (list *deferredMails) takeDue() (m deferredMail, found bool) {
	at := slices.IndexFunc(*list, func(m deferredMail) bool { return !time.Now().Before(m.retryAt) })
	if at < 0 {
		return deferredMail{}, false
	}
	m = (*list)[at]
	*list = slices.Delete(*list, at, at+1)
	return m, true
}

// deferMail schedules the next attempt of an email, if it has recipients and attempts left.
func (s *sender) deferMail(list *deferredMails, m deferredMail) {
	if len(m.recipients) == 0 {
		return
	}
	if m.attempts == maxDeferredAttempts {
		s.Logger.Error("the mail server keeps deferring a recipient, who won't get the email")
		return
	}
	if len(*list) == maxDeferredMails {
		s.Logger.Error("too many emails wait for a deferred recipient, who won't get the oldest one")
		*list = slices.Delete(*list, 0, 1)
	}
	m.retryAt = time.Now().Add(retryPause(m.attempts))
	*list = append(*list, m)
}

// retryDeferredMail sends one email whose time has come, only to the recipients who lack it.
func (s *sender) retryDeferredMail(ctx context.Context) {
	m, isDue := s.deferred.takeDue()
	if !isDue {
		return
	}
	answer, err := post(ctx, s.Transport, m.addressed(s.target), m.message)
	s.deferMail(&s.deferred, m.after(answer, err))

	answer.partial = true // the other recipients have the email
	s.last.set(failure{Receiver: s.target.Receiver, answer: answer, err: err})
}
