package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

type overloads struct {
	limits.Record
	dropped []string
}

func (o *overloads) Refused(limit string) { o.Note(limit) }
func (o *overloads) Dropped(key string)   { o.dropped = append(o.dropped, key) }

func TestEachLimitReportsItsRefusal(t *testing.T) {
	const long = time.Minute
	waitTwice := func(w *world, c *client) {
		c.acquire(1, "k", 0, long)
		w.commitAll()
		c.acquire(2, "k", long, long)
		c.acquire(3, "k", long, long)
	}
	acquireTwo := func(_ *world, c *client) {
		c.acquire(1, "a", 0, long)
		c.acquire(2, "b", 0, long)
	}
	report := func(w *world, c *client, i int) {
		x := &wire.Fields{Lease: long, Options: wire.Options{Run: 1, Outcome: wire.OutcomeSucceeded, Overdue: time.Hour}}
		w.s.ReportRun(c.session, 1, fmt.Sprint("job-", i), x)
	}
	for want, test := range map[string]struct {
		limits Limits
		fill   func(*world, *client)
	}{
		limits.Acquires:   {Limits{Acquires: 1}, acquireTwo},
		limits.Keys:       {Limits{Keys: 1}, acquireTwo},
		limits.Waiters:    {Limits{Waiters: 1}, waitTwice},
		limits.KeyWaiters: {Limits{WaitersPerKey: 1}, waitTwice},
		limits.Observers: {Limits{}, func(w *world, c *client) {
			for range wire.MaxObservers + 1 {
				w.s.Observe(c.session, 1, "k", &wire.Fields{Wait: long}, false)
			}
		}},
		limits.Reports: {Limits{}, func(w *world, c *client) {
			for i := range maxJobRequests + 2 { // the first is in flight
				report(w, c, i)
			}
		}},
		limits.WatchedJobs: {Limits{}, func(w *world, c *client) {
			for i := range lock.MaxWatchedJobs + 1 {
				report(w, c, i)
				if i%(maxJobRequests/2) == 0 {
					w.commitAll()
				}
			}
			w.commitAll()
		}},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var refusals overloads
				w := newSlowWorld(t, fill(test.limits), nil)
				w.s.overload = &refusals
				test.fill(w, w.open())
				if !strings.HasPrefix(refusals.Reached(), want) || refusals.Totals()[want] != 1 {
					t.Errorf("got %v, want one refusal", refusals.Totals())
				}
			})
		})
	}
}

// Released servers send this code, so programs may test for it.
func TestAFullQueueOfReportsKeepsItsCodeOnTheWire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		for i := range maxJobRequests + 2 { // the first is in flight
			w.s.ReportRun(c.session, 1, fmt.Sprint("job-", i), &wire.Fields{Lease: time.Minute, Options: wire.Options{Run: 1}})
		}
		c.Flush()
		got := c.take()
		if len(got) != 1 || got[0].Outcome != Busy || got[0].Ext.Code != "acquires" {
			t.Errorf("got %+v, want one B with the code acquires", got)
		}
	})
}
