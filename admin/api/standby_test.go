package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func queuesOf(items []apitypes.Concern) []apitypes.Concern {
	return slices.DeleteFunc(slices.Clone(items), func(c apitypes.Concern) bool { return c.Kind != "queue" })
}

func TestStandbysAreNotContention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		claims := byte(1)
		wait := func(key string, limit time.Duration) {
			claims++
			x := wire.Fields{Claim: wire.Claim{claims}, Attempt: 1, Options: wire.Options{Job: key == "job"}}
			w.service.Acquire(c, service.Acquire{Key: key, Wait: limit, Lease: time.Minute, Ext: &x})
		}
		for _, key := range []string{"election", "impatient", "pile", "other"} {
			w.acquire(c, key, 0)
			w.service.Renew(c, key, w.service.Key(key).Token, time.Hour)
		}
		time.Sleep(5 * time.Minute)
		w.acquire(c, "hot", 0)
		w.runJob("job", 0)
		wait("election", wire.MaxLongWait)
		wait("job", time.Hour)
		time.Sleep(20 * time.Second)
		wait("hot", wire.MaxLongWait)
		wait("impatient", time.Hour)
		stranger := w.service.Open(&sink{}, lock.Holder{Name: "db-1 migrate[7]"})
		defer w.service.Leave(stranger)
		w.service.Acquire(stranger, service.Acquire{Key: "other", Wait: wire.MaxLongWait, Lease: time.Minute})
		for range 9 {
			wait("pile", wire.MaxLongWait)
		}
		time.Sleep(3 * time.Second)

		var o apitypes.Overview
		w.get("/overview", &o)
		keys := func(rows []table.Form) (list []string) {
			for _, row := range rows {
				list = append(list, row.Key)
			}
			return list
		}
		if !slices.Equal(keys(o.Standbys), []string{"election", "job"}) || !slices.Equal(keys(o.Contended), []string{"pile", "hot", "impatient", "other"}) {
			t.Errorf("got the standbys %v and the contended keys %v", keys(o.Standbys), keys(o.Contended))
		}
		if o.Locks.OldestWait != 23_000 || o.Locks.LongestWait != 3000 || len(o.LongestWaits) != 4 || o.LongestWaits[0].Key != "hot" {
			t.Errorf("got %+v and %+v", o.Locks, o.LongestWaits)
		}

		// Another waiter doesn't turn the wait of a standby into a long one.
		wait("election", time.Hour)
		time.Sleep(time.Second)
		var later apitypes.Overview
		w.get("/overview", &later)
		if later.Locks.LongestWait != 4000 || len(later.LongestWaits) != 5 || later.LongestWaits[4].Key != "election" {
			t.Errorf("got %+v and %+v", later.Locks, later.LongestWaits)
		}
		if queues := queuesOf(later.Attention.Items); len(queues) > 0 {
			t.Errorf("got %+v", queues)
		}
	})
}

// In its first five minutes, a leader looks like a copy that takes its turn. Its standbys count as contention then, but nobody
// has to act, neither at the start nor after one of them has taken over.
func TestUndeclaredStandbysNeverNeedAttention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		campaign := func(name string, claim byte) *service.Session {
			c := w.client(name)
			x := wire.Fields{Claim: wire.Claim{claim}, Attempt: 1}
			w.service.Acquire(c, service.Acquire{Key: "leader", Wait: wire.MaxLongWait, Lease: time.Hour, Ext: &x})
			return c
		}
		watch := func(span time.Duration, contended int) (o apitypes.Overview) {
			t.Helper()
			for range span / (20 * time.Second) {
				time.Sleep(20 * time.Second)
				o = apitypes.Overview{}
				w.get("/overview", &o)
				if len(queuesOf(o.Attention.Items)) > 0 || len(o.Contended) != contended || len(o.Standbys) != 1-contended {
					t.Fatalf("got the items %+v, the contended keys %+v and the standbys %+v", o.Attention.Items, o.Contended, o.Standbys)
				}
			}
			return o
		}
		first := campaign("web-1 scheduler[1]", 1)
		campaign("web-2 scheduler[2]", 2)
		campaign("web-3 scheduler[3]", 3)
		watch(280*time.Second, 1)
		watch(10*time.Minute, 0)

		w.service.Release(first, "leader", w.service.Key("leader").Token)
		if o := watch(280*time.Second, 1); o.Locks.LongestWait != 0 {
			t.Errorf("the wait of the remaining standby counts with %d ms", o.Locks.LongestWait)
		}
		watch(time.Minute, 0)
	})
}

func TestAnotherProgramBehindPossibleStandbysNeedsAttention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, name := range []string{"web-1 scheduler[1]", "web-2 scheduler[2]", "db-1 migrate[3]"} {
			w.service.Acquire(w.client(name), service.Acquire{Key: "leader", Wait: wire.MaxLongWait, Lease: time.Hour})
		}
		time.Sleep(longQueueWait)
		items := queuesOf(w.attention().Items)
		if len(items) != 1 || !strings.HasPrefix(items[0].Lines[0].Message, "db-1 migrate[3]") {
			t.Errorf("got %+v", items)
		}
	})
}

func TestALeaderIsNotBlamedForTheFirstMinutesOfItsStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newWorld(t), time.Now()
		for _, name := range []string{"web-1 scheduler[1]", "web-2 scheduler[2]", "db-1 migrate[3]"} {
			w.service.Acquire(w.client(name), service.Acquire{Key: "leader", Wait: wire.MaxLongWait, Lease: time.Hour})
		}
		for range 7 * 60 { // the profile takes a longer pause between collections for a frozen process
			time.Sleep(time.Second)
			w.get("/contention/key?key=leader", new(apitypes.KeyUse))
		}
		for _, length := range []time.Duration{time.Minute, 6 * time.Minute} {
			var c apitypes.Contention
			w.get(fmt.Sprintf("/contention?from=%d&to=%d", start.UnixMilli(), start.Add(length).UnixMilli()), &c)
			if each := float64(length.Milliseconds()); c.Waiting.Wait != each || c.Standbys.Wait != each {
				t.Errorf("in the first %s: got the waiting %+v and the standbys %+v", length, c.Waiting, c.Standbys)
			}
			if len(c.Causes) != 1 || !slices.Equal(c.Causes[0].Waiters, []string{"db-* migrate"}) {
				t.Errorf("in the first %s: got the causes %+v", length, c.Causes)
			}
		}
	})
}
