package coretest

import (
	"context"
	"time"
)

// reserveFactor is how many times longer than a lease, and so than a grace period, a reservation can be.
const reserveFactor = 3

// reserve makes a grant a reservation, and sometimes extends or renews it. Like a real client, it sends nothing once
// its own count has run out.
func (w Workload) reserve(ctx context.Context, c *Client, grant *Operation) {
	until := grant.call.at + grant.Lease
	for i := range 1 + c.random.IntN(3) {
		o := &Operation{Client: c.Number, Key: grant.Key, Token: grant.Token, Lease: time.Second}
		if i == 0 || c.random.IntN(2) == 0 {
			o.reserves, o.Lease = true, time.Second+upTo(c.random, reserveFactor*w.MaxLease-time.Second)
		}
		held, cancel := context.WithDeadline(ctx, c.cluster.History.began.Add(until))
		answered := c.do(held, o)
		cancel()
		if answered == nil || o.Outcome == NotCurrent {
			return
		}
		if o.Outcome == Renewed {
			until = max(until, o.call.at+o.Lease)
		}
		pause(ctx, upTo(c.random, o.Lease))
	}
}

// limitReservations shortens each reservation to what is left of its promise if entries were lost: the grace period.
func limitReservations(operations []Operation, grace time.Duration) {
	for i := range operations {
		if o := &operations[i]; o.reserves {
			o.Lease = min(o.Lease, grace)
		}
	}
}
