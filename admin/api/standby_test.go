package api

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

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
		for _, key := range []string{"election", "impatient", "pile", "hot", "other"} {
			w.acquire(c, key, 0)
			if key != "hot" {
				w.service.Renew(c, key, w.service.Key(key).Token, time.Minute)
			}
		}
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

		var o Overview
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
		var later Overview
		w.get("/overview", &later)
		if later.Locks.LongestWait != 4000 || len(later.LongestWaits) != 5 || later.LongestWaits[4].Key != "election" {
			t.Errorf("got %+v and %+v", later.Locks, later.LongestWaits)
		}
		if i := slices.IndexFunc(later.Attention.Items, func(c concern) bool { return c.Kind == "queue" }); i >= 0 {
			t.Errorf("got %+v", later.Attention.Items[i])
		}
	})
}
