package webhook

import (
	"errors"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/config"
)

// failure is a request that has failed. It implements api.WebhookFailure.
type failure struct {
	name, format string // of the receiver
	answer       Answer
	err          error
}

func (f *failure) Error() string {
	if f.name == config.HeartbeatName {
		return f.name + ": " + f.err.Error()
	}
	return "receiver " + f.name + ": " + f.err.Error()
}

// Answer returns the start of what the receiver has answered.
func (f *failure) Answer() string { return shorten(f.answer.Body, maxShownAnswer) }

// Advice says what to do.
func (f *failure) Advice() string {
	return f.answer.Advice(f.format) + " To test it: ticketing webhook test " + f.name
}

// lastFailure holds the result of the last request to a URL: nil after a success.
type lastFailure struct{ atomic.Pointer[failure] }

func (l *lastFailure) set(t config.Target, answer Answer, err error) {
	if err == nil {
		l.Store(nil)
		return
	}
	l.Store(&failure{t.Name, t.Format, answer, err})
}

// LastError joins an api.WebhookFailure for each receiver whose last request has failed, and for the heartbeat. It contains
// no secret.
func (n *Notifier) LastError() error {
	var all []error
	add := func(l *lastFailure) {
		if f := l.Load(); f != nil {
			all = append(all, f)
		}
	}
	senders := n.currentSenders()
	for _, name := range slices.Sorted(maps.Keys(senders)) {
		add(&senders[name].last)
	}
	add(&n.heartbeat)
	return errors.Join(all...)
}
