package coretest

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// attempt sends a new claim once, and checks its outcome.
func attempt(t *testing.T, c *Client, key string, options wire.Options, want Outcome) *Operation {
	t.Helper()
	o := &Operation{Client: c.Number, Key: key, Lease: 100 * time.Second, options: options, claim: claim{attempt: 1}}
	binary.BigEndian.PutUint64(o.claim.secret[:], c.random.Uint64()|1)
	if c.do(within(t, settleTime), o); o.Outcome != want {
		t.Fatalf("got %v, want %v", o, want)
	}
	return o
}

// failOver crashes the leader, and waits until the other two nodes agree.
func failOver(t *testing.T, c *Cluster) {
	t.Helper()
	c.Leader().destroy()
	checkAgrees(t, c)
}

func TestSmallestSlotsHoldAcrossAFailOver(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client, reader := c.NewClient(1), wire.Options{Slots: wire.Unlimited}
		defer client.Close()
		attempt(t, client, "key", reader, Granted)
		attempt(t, client, "key", wire.Options{}, TimedOut)
		strict := attempt(t, client, "key", wire.Options{Slots: 2}, Granted)
		failOver(t, c)
		attempt(t, client, "key", reader, TimedOut)
		client.Release(within(t, settleTime), "key", strict.Token)
		attempt(t, client, "key", reader, Granted)
		attempt(t, client, "key", wire.Options{Slots: 2}, TimedOut)
		attempt(t, client, "key", wire.Options{Slots: 3}, Granted)
	})
}

func TestSuccessOutlivesAFailOverAndARestore(t *testing.T) {
	timers := simulationTimers()
	timers.Grace = time.Second
	inClusterWith(t, Config{Nodes: 3, Timers: timers}, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		run := func(want Outcome) *Operation { return attempt(t, client, "job", oncePer(time.Hour, time.Now()), want) }
		for _, outcome := range []uint64{wire.OutcomeFailed, wire.OutcomeSucceeded} {
			client.do(within(t, settleTime), &Operation{Key: "job", Token: run(Granted).Token, options: wire.Options{Outcome: outcome}})
		}
		failOver(t, c)
		run(Skipped)
		if err := (&operator{c, client.random, time.Now().Add(healTimeout)}).restore(); err != nil {
			t.Fatal(err)
		}
		c.Run(settleTime)
		run(Skipped)
	})
}

func TestIsolatedLeaderAnswersNoObserver(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		attempt(t, client, "key", wire.Options{Note: "here"}, Granted)
		old := c.Leader()
		c.Isolate(old)
		if o := client.observe(within(t, settleTime), "key", 0, 0); o.Outcome == Observed {
			t.Errorf("answered without a majority: %v", o)
		}
		old.destroy()
		checkAgrees(t, c)
		if o := client.observe(within(t, settleTime), "key", 0, 0); o == nil || o.seen.Count != 1 {
			t.Errorf("got %v, want the holder from the next leader", o)
		}
	})
}

func TestObserverIsNotToldThatALostHolderIsGone(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		attempt(t, client, "key", wire.Options{}, Granted)
		c.damageTails(c.Nodes()...)()
		c.AwaitReady(healTimeout)
		if o := client.observe(within(t, healTimeout), "key", 0, 0); o == nil || o.Outcome != Busy {
			t.Errorf("got %v, want busy in the grace period", o)
		}
	})
}

func TestQuotaHoldsAcrossAFailOver(t *testing.T) {
	inClusterWith(t, Config{Nodes: 3, quota: 3}, func(t *testing.T, c *Cluster) {
		client, reader := c.NewClient(1), wire.Options{Slots: wire.Unlimited}
		defer client.Close()
		cooling := attempt(t, client, "key-0", wire.Options{}, Granted)
		client.do(within(t, settleTime), &Operation{Key: "key-0", Token: cooling.Token, cooldown: time.Hour})
		attempt(t, client, "key-1", reader, Granted)
		last := attempt(t, client, "key-1", reader, Granted)
		failOver(t, c)
		attempt(t, client, "key-1", reader, Busy)
		attempt(t, client, "key-2", reader, Busy)
		attempt(t, client, "elsewhere", reader, Granted)
		client.Release(within(t, settleTime), "key-1", last.Token)
		attempt(t, client, "key-2", reader, Granted)
	})
}
