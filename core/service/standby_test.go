package service

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

var waitForever = wire.Fields{Wait: wire.MaxLongWait, Lease: time.Hour}

// copies lets n copies of one program acquire a key without a time limit. Their owners count from 1.
func (w *world) copies(n uint64) (list []*client) {
	for owner := uint64(1); owner <= n; owner++ {
		c := w.named(fmt.Sprintf("web-%d worker[%d]", owner, owner))
		c.send(owner, "k", waitForever)
		list = append(list, c)
	}
	return list
}

func TestCopiesThatTakeTurnsAreContention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		for i, c := range w.copies(3) {
			token := uint64(i + 1)
			c.renew("k", token, time.Hour)
			w.sleep(4 * time.Minute)
			if w.s.Key("k").OnlyStandbys {
				t.Errorf("the waiters behind copy %d are standbys", token)
			}
			c.release("k", token)
		}
		if rec.acquires[2].StoodBy || rec.acquires[3].StoodBy {
			t.Errorf("got %+v", rec.acquires)
		}
		w.wantCharges(map[string]string{
			"holder web-1 worker>web-2 worker k": "4m0s, 1 waits", "holder web-1 worker>web-3 worker k": "4m0s",
			"holder web-2 worker>web-3 worker k": "4m0s, 1 waits",
			"holder web-1 worker> k":             "4m0s, 1 holds", "holder web-2 worker> k": "4m0s, 1 holds",
		})
	})
}

func TestACopyBehindALongHoldIsNoStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		holder := w.copies(2)[0]
		w.sleep(50 * time.Minute)
		queue, _ := w.s.Queue("k", 0, 1)
		holder.release("k", 1)
		if queue[0].Standby || rec.acquires[2].StoodBy {
			t.Errorf("got %+v and %+v", queue, rec.acquires[2])
		}
	})
}
