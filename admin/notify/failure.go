package notify

import (
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/config"
)

// failure is a request that has failed. It implements api.WebhookFailure.
type failure struct {
	config.Receiver
	answer Answer
	err    error
	// onlyReports means that the receiver lacks nothing but reports about other receivers.
	onlyReports bool
}

func (f *failure) Error() string {
	if f.Name == config.HeartbeatName {
		return f.Name + ": " + f.err.Error()
	}
	return "receiver " + f.Name + ": " + f.err.Error()
}

// reachesSomebody reports whether the receiver's last message has arrived, at least for some recipients. f is nil after a success.
func (f *failure) reachesSomebody() bool { return f == nil || f.answer.partial }

// Answer returns the start of what the receiver has answered.
func (f *failure) Answer() string { return shorten(f.answer.Body, maxShownAnswer) }

// Advice says what to do.
func (f *failure) Advice() string {
	return f.answer.Advice(f.Format) + " To test it: ticketing webhook test " + f.Name
}

// lastFailure holds the result of the last request to a URL: nil after a success.
type lastFailure struct {
	atomic.Pointer[failure]
	delivery atomic.Pointer[inventory.Delivery] // also set after a success, and kept after a leader change
}

func (l *lastFailure) set(f failure) {
	l.show(f.err)
	if f.err == nil {
		l.Store(nil)
		return
	}
	l.Store(&f)
}

// show records a request for the console's list of receivers, without any effect on the health.
func (l *lastFailure) show(err error) {
	delivery := inventory.Delivery{At: time.Now()}
	if err != nil {
		delivery.Error = err.Error()
	}
	l.delivery.Store(&delivery)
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
