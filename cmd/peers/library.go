package main

import (
	"context"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// These lockers use the Go library. release.sh also builds them with that of a released version.

// acquireLocker calls Acquire and Release.
type acquireLocker struct{ broker *client.Broker }

// holdLocker calls Hold.
type holdLocker struct{ acquireLocker }

func openAcquire(ctx context.Context, addrs []string) (locker, error) { return connect(ctx, addrs) }

func openHold(ctx context.Context, addrs []string) (locker, error) {
	l, err := connect(ctx, addrs)
	return holdLocker{l}, err
}

func connect(ctx context.Context, addrs []string) (acquireLocker, error) {
	broker, err := client.New(client.Config{Addrs: addrs, Token: os.Getenv("TICKETING_TOKEN")})
	if err != nil {
		return acquireLocker{}, err
	}
	return acquireLocker{broker}, broker.WaitReady(ctx)
}

// shared gives all workers the same client.
func shared(open opener) opener {
	var first locker
	return func(ctx context.Context, addrs []string) (_ locker, err error) {
		if first == nil {
			first, err = open(ctx, addrs)
		}
		return first, err
	}
}

func (l acquireLocker) lock(ctx context.Context, key string) (func() error, error) {
	ticket, err := l.broker.Acquire(ctx, key, ticketingWait*time.Second, lease, 0)
	return func() error { return ticket.Release(ctx) }, err
}

func (l holdLocker) hold(ctx context.Context, key string, work func()) error {
	return l.holdWith(ctx, key, client.HoldOptions{Lease: lease}, work)
}

func (l holdLocker) holdWith(ctx context.Context, key string, o client.HoldOptions, work func()) error {
	return l.broker.Hold(ctx, []string{key}, o, func(context.Context, []*client.Ticket) error {
		work()
		return nil
	})
}
