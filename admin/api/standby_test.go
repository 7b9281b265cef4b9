package api

import (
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
			if key == "election" {
				x.Note = "spare"
			}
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

func TestACopyThatWaitsWithoutANoteNeedsAttention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for _, name := range []string{"web-1 scheduler[1]", "web-2 scheduler[2]"} {
			w.service.Acquire(w.client(name), service.Acquire{Key: "leader", Wait: wire.MaxLongWait, Lease: time.Hour})
		}
		time.Sleep(longQueueWait)
		items := queuesOf(w.attention().Items)
		if len(items) != 1 || !strings.HasPrefix(items[0].Lines[0].Message, "web-2 scheduler[2]") {
			t.Errorf("got %+v", items)
		}
	})
}
