package service

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func (c *client) observe(key string, version uint64) {
	c.w.s.Observe(c.session, 9, key, &wire.Fields{Wait: 5 * time.Second, Options: wire.Options{Version: version}}, false)
	c.Flush()
	synctest.Wait()
}

func (c *client) wantHolders(want ...wire.Holder) (version uint64) {
	c.w.t.Helper()
	got := c.take()
	if len(got) != 1 || got[0].Outcome != Observed || got[0].Ext.Count != uint64(len(want)) || !slices.Equal(got[0].Ext.Holders.List(), want) {
		c.w.t.Fatalf("got %v, want %v", got, want)
	}
	return got[0].Ext.Version
}

func TestAnObserverSeesNobodyAndThenEachNewerState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		o, leader := w.open(), wire.Holder{Token: 1, Slots: 1, Name: "holder", Note: "host:80"}
		o.observe("k", 0)
		o.observe("k", o.wantHolders())
		w.sleep(time.Second)
		o.want()
		w.open().send(1, "k", wire.Fields{Options: wire.Options{Note: leader.Note}})
		o.observe("k", o.wantHolders(leader))
		w.sleep(7 * time.Second)
		o.observe("k", o.wantHolders(leader))
		w.sleep(3 * time.Second)
		o.observe("k", o.wantHolders())
		if o.leave(); w.s.Stats().Observers != 0 || len(w.s.watches.byKey) != 0 {
			t.Error("the watch has outlasted its session")
		}
	})
}

// An entry from before the request may have been committed long ago.
func TestADeposedLeaderAnswersNoObserver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		o := w.open()
		w.open().acquire(1, "k", 0, time.Minute)
		o.observe("k", 0)
		o.observe("k", 1)
		w.commit()
		w.sleep(time.Minute)
		o.wantBrief("")
		w.s.Follow("other")
		o.wantBrief("B9:draining B9:draining")
	})
}

func TestAnObserverLearnsOfAGrantInALostEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		o := w.open()
		o.observe("k", 1)
		w.open().acquire(1, "k", 0, time.Minute)
		w.lose(true)
		w.commit()
		o.wantHolders(wire.Holder{Token: 1, Slots: 1, Name: "holder"})
	})
}

func TestObserversHaveALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newWorld(t, DefaultLimits(), nil).open()
		for range wire.MaxObservers + 1 {
			o.observe("k", 1)
		}
		o.wantBrief("B9:observers")
	})
}
