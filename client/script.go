package client

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// script implements clienthook.Script.
type script struct{ b *Broker }

// Acquire implements clienthook.Script.
func (s script) Acquire(ctx context.Context, key string, o clienthook.Order) (clienthook.Grant, error) {
	h, err := s.newHolder(key, o)
	if err != nil {
		return clienthook.Grant{}, err
	}
	if err := s.b.beginHold(); err != nil {
		return clienthook.Grant{}, err
	}
	defer s.b.endHold()
	locks, err := h.acquireAll(ctx)
	if err != nil {
		return clienthook.Grant{}, err
	}

	t := locks[0]
	grant := clienthook.Grant{Token: t.token, Owner: t.owner, Domain: t.domain.String(), Remaining: t.Remaining()}
	t.Detach()
	return grant, nil
}

// newHolder returns a holder that is like that of a handle, because no process would act on a stop.
func (s script) newHolder(key string, o clienthook.Order) (*holder, error) {
	if f := checkLease(o.Lease); f != nil { // HoldOptions take 0 for the default
		return nil, &callError{op: "acquire", key: key, fault: *f}
	}
	options := HoldOptions{Try: o.Wait == 0, Wait: o.Wait, Lease: o.Lease, Note: o.Note, WaitForParent: true}
	if o.Waiting != nil {
		options.OnWait = func(status WaitStatus) { o.Waiting(status.Queued, status.Reason) }
	}
	h, err := newHolder(s.b, []string{key}, options)
	if err != nil {
		if invalid, isCall := err.(*callError); isCall {
			invalid.op = "acquire"
		}
		return nil, err
	}

	h.forHandle, h.holding = true, s.b.inherited
	if options.Try {
		h.limitWait(immediateTimeout)
		h.endsWhenBusy = true
	}
	h.dropGrace() // scripts rely on --wait
	return h, nil
}

// Renew implements clienthook.Script.
func (s script) Renew(ctx context.Context, key string, token uint64, lease time.Duration) (time.Duration, error) {
	return s.b.renew(ctx, renewRequest{key: key, token: token, lease: lease})
}

// Reserve implements clienthook.Script.
func (s script) Reserve(ctx context.Context, key string, token uint64, d time.Duration) (time.Duration, error) {
	reserved, err := s.b.renew(ctx, renewRequest{key: key, token: token, reserve: d})
	if worthRetrying(err) {
		return 0, clienthook.TransientError{Err: err}
	}
	return reserved, err
}
