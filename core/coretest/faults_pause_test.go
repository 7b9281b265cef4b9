package coretest

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestPauseOutlivesAFailOverAndARestore(t *testing.T) {
	timers := simulationTimers()
	timers.Grace = time.Second
	inClusterWith(t, Config{Nodes: 3, Timers: timers}, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		run := func(want Outcome) *Operation { return attempt(t, client, "job", oncePer(time.Hour, time.Now()), want) }
		client.Release(within(t, settleTime), "job", run(Granted).Token)
		must(t, c.pauseJob("job", time.Hour))
		run(TimedOut)
		attempt(t, client, "job", wire.Options{}, TimedOut)
		failOver(t, c)
		run(TimedOut)
		must(t, (&operator{c, client.random, time.Now().Add(healTimeout)}).restore())
		c.Run(settleTime)
		run(TimedOut)
		must(t, c.resumeJob("job"))
		run(Granted)
	})
}

func TestNoWaiterTakesOverARunThatIsStoppedWithAPause(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		holder, waiter := c.NewClient(1), c.NewClient(2)
		defer holder.Close()
		defer waiter.Close()
		running := attempt(t, holder, "job", wire.Options{Job: true, Stoppable: true}, Granted)
		answer := make(chan *Operation, 1)
		go func() { answer <- waiter.Acquire(within(t, time.Minute), "job", 10*time.Second, time.Second) }()
		c.Run(time.Second)
		must(t, c.stop("job", running.Token, time.Hour))
		holder.Release(within(t, settleTime), "job", running.Token)
		if o := <-answer; o.Outcome != TimedOut {
			t.Errorf("got %v, want a timeout", o)
		}
	})
}

func TestPauseEndsOnTimeAfterAFailOver(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		running := attempt(t, client, "job", wire.Options{Job: true, Stoppable: true}, Granted)
		end := time.Now().Add(time.Minute)
		must(t, c.stop("job", running.Token, time.Minute))
		client.Release(within(t, settleTime), "job", running.Token)
		c.Run(20 * time.Second) // no entry replicates this time
		failOver(t, c)
		o := client.Acquire(within(t, 2*time.Minute), "job", 2*time.Minute, time.Second)
		if late := time.Since(end); o.Outcome != Granted || late < 0 || late > time.Second {
			t.Errorf("got %v, %v after the end of the pause", o, late)
		}
	})
}

func TestStopOutlivesAFailOverAndHitsOnlyItsGrant(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client, slot := c.NewClient(1), wire.Options{Slots: 2, Stoppable: true}
		defer client.Close()
		other, named := attempt(t, client, "key", slot, Granted), attempt(t, client, "key", slot, Granted)
		must(t, c.stop("key", named.Token, 0))
		failOver(t, c)
		attempt(t, client, "key", slot, TimedOut)
		for _, g := range []*Operation{other, named, named} {
			renewal := client.do(within(t, settleTime), &Operation{Key: "key", Token: g.Token, Lease: time.Minute, options: slot})
			watch := client.watchGrant(within(t, settleTime), "key", g.Token, time.Second)
			if renewal.Outcome != Renewed || renewal.stopped != (g == named) || watch.stopped != (g == named) {
				t.Errorf("token %d was stopped, but got\n%v\n%v", named.Token, renewal, watch)
			}
		}
	})
}
