package shop

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// MaxWaiters is the limit of waiters that the shop's cluster must have. The usual scenes stay well below it, and the flash sale exceeds it.
const MaxWaiters = 30

const (
	// lease is short, so that a visitor sees renewals and expiries. With renewAfter, a holder still survives a failover.
	lease      = 8 * time.Second
	renewAfter = 2 * time.Second
	// patience is the longest wait of a program that isn't a standby.
	patience = 45 * time.Second

	// The flash sale's buyers arrive one after the other, while the first of them is still loading the offer.
	// Together they wait less than the checkouts do, so that the stock recount stays the main cause of waiting.
	buyers        = 34
	buyerInterval = 25 * time.Millisecond
	offerTime     = 4 * time.Second
	// saleInterval is longer than the five minutes for which the console warns about a limit, and shorter than the hour for which
	// Overview explains the rejections. Frequent sales would also push everything else off the first page of History.
	saleInterval = 10 * time.Minute
)

// program is a kind of client, with one copy on each of its hosts.
type program struct {
	name  string
	hosts []string
	delay time.Duration        // before its first turn
	rest  func() time.Duration // between two turns
	turn  func(ctx context.Context, b *client.Broker, host string)
}

func programs() []program {
	web := []string{"web-1", "web-2", "web-3", "web-4", "web-5"}
	workers := []string{"worker-1", "worker-2", "worker-3", "worker-4"}
	return []program{
		{name: "checkout", hosts: web, rest: about(4*time.Second, 0.5), turn: checkOut},
		{name: "stock-recount", hosts: []string{"office-1"}, delay: 2 * time.Second, rest: about(8*time.Second, 0.1), turn: recountStock},
		{name: "payments", hosts: workers, rest: about(time.Second, 0.5), turn: chargeCard},
		{name: "dispatcher", hosts: workers[:3], rest: about(time.Second, 0.5), turn: dispatch},
		{name: "flash-sale", hosts: web[:1], delay: 40 * time.Second, rest: about(saleInterval, 0), turn: sellInAFlash},
	}
}

// startPrograms connects each copy of each program as a client of its own.
func (s *Shop) startPrograms(ctx context.Context) error {
	for _, p := range programs() {
		for _, host := range p.hosts {
			b, err := s.connect(host, p.name)
			if err != nil {
				return err
			}
			s.brokers = append(s.brokers, b)
			s.repeat(ctx, p.delay, p.rest, func() { p.turn(ctx, b, host) })
		}
	}
	return nil
}

func (s *Shop) connect(host, program string) (*client.Broker, error) {
	return client.New(client.Config{Addrs: s.config.Addrs, TokenFile: s.config.TokenFile, Name: host + " " + program})
}

// hold holds a lock for a duration. It ignores errors, because the console shows them and the program soon has its next turn.
func hold(ctx context.Context, b *client.Broker, key string, options client.HoldOptions, d time.Duration) {
	options.Lease, options.RenewAfter = lease, renewAfter
	b.Hold(ctx, []string{key}, options, func(ctx context.Context, _ []*client.Ticket) error { return spend(ctx, d) })
}

func checkOut(ctx context.Context, b *client.Broker, _ string) {
	hold(ctx, b, "checkout", client.HoldOptions{Wait: patience}, about(700*time.Millisecond, 0.4)())
}

// recountStock is the slow holder: it keeps the checkout's lock while it counts the whole warehouse.
func recountStock(ctx context.Context, b *client.Broker, _ string) {
	hold(ctx, b, "checkout", client.HoldOptions{Wait: patience}, about(14*time.Second, 0.1)())
}

// chargeCard uses a payment provider that allows three calls at once.
func chargeCard(ctx context.Context, b *client.Broker, _ string) {
	hold(ctx, b, "payment-gateway", client.HoldOptions{Wait: patience, Slots: 3}, about(3*time.Second, 0.4)())
}

// dispatch stands for election, and leads for a while.
func dispatch(ctx context.Context, b *client.Broker, host string) {
	options := client.ElectOptions{Note: "dispatching orders on " + host}
	b.Elect(ctx, "dispatcher", options, func(ctx context.Context, _ *client.Ticket) error {
		return spend(ctx, about(2*time.Minute, 0.2)())
	})
}

// sellInAFlash sends more buyers to one key than the cluster lets wait.
func sellInAFlash(ctx context.Context, b *client.Broker, _ string) {
	var crowd sync.WaitGroup
	crowd.Go(func() { hold(ctx, b, "flash-sale", client.HoldOptions{Wait: patience}, offerTime) })
	for range buyers {
		spend(ctx, buyerInterval)
		crowd.Go(func() { buy(ctx, b) })
	}
	crowd.Wait()
}

// buy uses Acquire instead of Hold, so that a rejected buyer gives up.
func buy(ctx context.Context, b *client.Broker) {
	ticket, err := b.Acquire(ctx, "flash-sale", patience, lease, 0)
	if err != nil {
		return
	}
	spend(ctx, buyerInterval)
	ticket.Release(ctx) // after an error, the lease ends the lock
}
