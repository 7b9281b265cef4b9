package service

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// lateRequests counts the late renewals and releases, and the lost locks among them.
func (r *recorder) lateRequests() (late, lost int) {
	for _, e := range r.renewals {
		late, lost = late+count(e.Late != nil), lost+count(e.Late.LostLock())
	}
	for _, e := range r.releases {
		late, lost = late+count(e.Late != nil), lost+count(e.Late.LostLock())
	}
	return late, lost
}

func TestLockIsLostOnceIfItsHolderReturnsAfterTheExpiry(t *testing.T) {
	expire := func(w *world) { w.sleep(12 * time.Second) }
	for name, c := range map[string]struct {
		job        bool
		then       func(w *world, c *client)
		late, lost int
	}{
		"silence": {then: func(w *world, _ *client) { expire(w) }},
		"several requests": {late: 3, lost: 1, then: func(w *world, c *client) {
			expire(w)
			c.renew("k", 1, time.Second)
			c.release("k", 1)
			w.sleep(time.Second)
			c.release("k", 1)
		}},
		"an admin who came too late": {late: 1, lost: 1, then: func(w *world, c *client) {
			expire(w)
			w.forceKey(1)
			w.sleep(time.Second)
			c.release("k", 1)
		}},
		"a resent release": {then: func(w *world, c *client) {
			c.release("k", 1)
			expire(w)
			c.release("k", 1)
		}},
		"a cancel, another key and another token": {then: func(w *world, c *client) {
			expire(w)
			c.cancelClaim(1)
			c.release("other", 1)
			c.release("k", 2)
		}},
		"a job": {job: true, late: 1, then: func(w *world, c *client) {
			expire(w)
			c.release("k", 1)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var rec recorder
				w := newWorld(t, DefaultLimits(), &rec)
				c.then(w, w.post(1, wire.Fields{Options: wire.Options{Job: c.job}}))
				if late, lost := rec.lateRequests(); late != c.late || lost != c.lost {
					t.Errorf("got %d late requests and %d lost locks, want %d and %d", late, lost, c.late, c.lost)
				}
			})
		})
	}
}

func TestNewLeaderKnowsTheExpiriesOfItsPredecessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newCluster(t, DefaultLimits(), &rec)
		silent, noticed := w.slow.grantElsewhere("silent", time.Second), w.slow.grantElsewhere("noticed", time.Second)
		renewal := lock.Command{Kind: lock.KindRenew, Key: "noticed", Token: noticed, Lease: time.Second}
		w.slow.Proposer.Propose(&lock.Entry{Elapsed: 2 * time.Second, Commands: []lock.Command{renewal}})
		w.sleep(5 * time.Second)
		w.s.Lead("self")

		w.open().release("silent", silent)
		w.open().release("noticed", noticed)
		w.commitAll()
		if late, lost := rec.lateRequests(); late != 2 || lost != 1 {
			t.Fatalf("got %d late requests and %d lost locks, want 2 and 1", late, lost)
		}
		if got := rec.releases[0].Late; !got.First || got.Held != time.Second || got.After != 4*time.Second {
			t.Errorf("got %+v, want a hold of 1s and a release that is 4s late", got)
		}
	})
}

func TestLostEntryDoesNotHideALostLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newLeader(t, DefaultLimits(), &rec)
		w.post(1, tryOnce).wantOutcome(Granted)
		token := w.s.Key("k").Token
		w.sleep(time.Minute)
		w.commitAll()

		w.open().release("k", token)
		w.lose(true)
		w.sleep(time.Second)
		w.open().release("k", token)
		w.commitAll()
		if _, lost := rec.lateRequests(); lost != 1 {
			t.Errorf("got %d lost locks, want 1", lost)
		}
	})
}

// An entry removes only some of the grants that expire together.
func TestLockIsLostBeforeTheTableHasRemovedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 3 * lock.MaxEnded
		var rec recorder
		w := newCluster(t, DefaultLimits(), &rec)
		for i := range last {
			w.slow.grantElsewhere(strconv.Itoa(i+1), time.Second)
		}
		w.sleep(time.Minute)
		w.s.Lead("self")
		for range 2 {
			w.open().release(strconv.Itoa(last), last)
			w.commitAll()
			w.sleep(time.Second)
		}
		if late, lost := rec.lateRequests(); late != 2 || lost != 1 {
			t.Errorf("got %d late requests and %d lost locks, want 2 and 1", late, lost)
		}
	})
}

func TestLateRenewalNamesItsNamespaceAndItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		w.s.SetNamespaces([]Namespace{{Prefix: "k"}})
		c := w.post(1, tryOnce)
		w.sleep(time.Minute)
		x := wire.Fields{Lease: time.Second, Trace: wire.Trace{1}, TraceState: "a=1"}
		w.s.RenewWith(c.session, 1, "k", 1, &x)
		got := rec.renewals[0].Late
		if prefixOf(got.Namespace) != "k" || got.Trace != x.Trace || got.TraceState != x.TraceState {
			t.Errorf("got %+v", got)
		}
	})
}

func TestOnlyACredibleIdleTimeClearsALateHolder(t *testing.T) {
	const lease, late = 10 * time.Second, 100 * time.Second
	for idle, want := range map[time.Duration]bool{
		0:                          false,
		late - time.Second:         false,
		late + 50*time.Millisecond: false, // the client's clock may be fast
		late + time.Second:         true,
		late + lease + time.Second: false, // before the grant
	} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			w.sleep(time.Second)
			c := w.named("shop")
			c.acquire(1, "k", 0, lease)
			w.sleep(lease + late)
			w.s.ReleaseWith(c.session, 2, "k", 1, &wire.Fields{Idle: idle})
			if got := rec.releases[0].Late; got.InTime() != want {
				t.Errorf("idle for %v: got %+v", idle, got)
			}
		})
	}
}

func TestIdleTimeIsNotComparedWithAnEarlierLeadersClock(t *testing.T) {
	leader := lateGrants{termStart: time.Minute}
	for deadline, wantTrust := range map[time.Duration]bool{59 * time.Second: false, 61 * time.Second: true} {
		grant := &lock.Expiry{Deadline: deadline, Lease: 10 * time.Second}
		got := leader.certainIdle(&tokenTerms{idle: time.Hour}, grant, 62*time.Second)
		if (got > 0) != wantTrust {
			t.Errorf("expired at %v: got %v", deadline, got)
		}
	}
}

func TestALockThatWasGivenUpIsLostOnceAndNotAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		c := w.named("shop")
		c.acquire(1, "k", 0, time.Minute)
		w.sleep(time.Second)
		for range 2 {
			w.s.ReleaseWith(c.session, 2, "k", 1, &wire.Fields{GaveUp: true, Errored: true})
		}
		_, lost := rec.lateRequests()
		if first := rec.releases[0]; lost != 1 || !first.Current || first.Errored {
			t.Errorf("got %d lost locks and %+v", lost, first)
		}
		if first := rec.releases[0]; first.Lease != time.Minute || first.Unrenewed != time.Second {
			t.Errorf("the history can't find the outage without the lease: %+v", first)
		}
	})
}

func TestObserversLearnOnlyAKnownReasonForALockThatWasGivenUp(t *testing.T) {
	for _, c := range []struct {
		gaveUp     bool
		sent, want wire.Loss
		wantTime   time.Duration
	}{
		{true, wire.LossMaximum, wire.LossMaximum, time.Hour},
		{true, wire.LossStalled, wire.LossStalled, time.Hour},
		{true, wire.LossRefused, wire.LossRefused, 0},
		{true, wire.LossRefused + 1, 0, 0},
		{true, 0, 0, 0},
		{false, wire.LossNoAnswer, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			holder := w.named("shop")
			holder.acquire(1, "current", 0, time.Minute)
			holder.acquire(2, "expired", 0, time.Second)
			w.sleep(2 * time.Second)
			x := &wire.Fields{GaveUp: c.gaveUp, Loss: c.sent, LossTime: time.Hour}
			w.s.ReleaseWith(holder.session, 3, "current", 1, x)
			w.s.ReleaseWith(holder.session, 4, "expired", 2, x)
			for _, e := range []ReleaseEvent{rec.releases[0], rec.releases[1]} {
				if e.Loss != c.want || e.LossTime != c.wantTime {
					t.Errorf("%+v: the event has %v for %v", c, e.Loss, e.LossTime)
				}
				if c.gaveUp && (e.Late.Loss != c.want || e.Late.LossTime != c.wantTime) {
					t.Errorf("%+v: the late request is %+v", c, e.Late)
				}
			}
		})
	}
}

func TestWorkThatEndedInTimeIsClearedHoweverLateItsReleaseArrives(t *testing.T) {
	for _, inTime := range []bool{false, true} {
		grant := &lock.Expiry{Deadline: time.Minute, Lease: time.Second}
		for _, termStart := range []time.Duration{0, 2 * time.Minute} { // the second is a later leader's
			grants := lateGrants{termStart: termStart}
			late := LateRequest{After: time.Hour}
			late.Idle = grants.certainIdle(&tokenTerms{idle: time.Second, inTime: inTime}, grant, grant.Deadline+late.After)
			if late.InTime() != inTime {
				t.Errorf("in_time %t, term from %s: got the idle time %s", inTime, termStart, late.Idle)
			}
		}
	}
}

func TestAnIdleTimeDoesNotClearWorkThatMayGoOnElsewhere(t *testing.T) {
	for exit, wantInTime := range map[uint64]bool{0: true, wire.ExitRemoteWork: false} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			w.sleep(time.Second)
			c := w.named("shop")
			c.acquire(1, "k", 0, 10*time.Second)
			w.sleep(12 * time.Second)
			x := wire.Fields{GaveUp: true, Idle: 3 * time.Second}
			x.Outcome, x.Exit = wire.OutcomeInterrupted, exit
			w.s.ReleaseWith(c.session, 2, "k", 1, &x)
			if got := rec.releases[0].Late; got.InTime() != wantInTime {
				t.Errorf("exit %d: got %+v", exit, got)
			}
		})
	}
}
