package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The connections of these tests share one address, so the one that freezes must be the last to connect.

const silentLease = 15 * time.Second

// askWithClaim sends an acquire that may wait for an hour. Its ID is its claim.
func (c *client) askWithClaim(key string, claim byte, slots uint64, want wire.Op) wire.Reply {
	c.t.Helper()
	x := wire.Fields{Lease: silentLease, Wait: time.Hour, Claim: wire.Claim{claim}, Attempt: 1}
	x.Slots = slots
	c.send(string(wire.Request{Op: wire.OpAcquire, Owner: uint64(claim), Key: key, Ext: &x}.Append(nil)))
	return c.expectExtended(want, uint64(claim), "")
}

// queueBehindItself takes all slots of a key, and queues six more requests.
func (c *client) queueBehindItself(slots byte) {
	c.t.Helper()
	for claim := range slots {
		c.askWithClaim("k", 1+claim, uint64(slots), wire.OpAcquire)
	}
	for claim := range byte(6) {
		c.askWithClaim("k", 10+claim, uint64(slots), wire.OpQueued)
	}
}

func TestAFrozenClientLosesItsPlacesWithItsLock(t *testing.T) {
	for _, slots := range []byte{1, 5} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestServer(t, Config{})
			healthy, frozen := w.connectExtended(), w.connectExtended()
			frozen.queueBehindItself(slots)
			healthy.askWithClaim("k", 99, uint64(slots), wire.OpQueued)

			time.Sleep(silentLease - time.Millisecond)
			healthy.expectNothing()
			time.Sleep(time.Second)
			healthy.expectExtended(wire.OpAcquire, 99, "")
			frozen.expectEnd()
			if w.now() > silentLease+time.Second {
				t.Errorf("the healthy client has waited for %s", w.now())
			}
		})
	}
}

func TestAClientThatFreezesDuringALeaseCostsOneMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		healthy, frozen := w.connectExtended(), w.connectExtended()
		frozen.queueBehindItself(1)
		healthy.askWithClaim("k", 99, 1, wire.OpQueued)
		time.Sleep(time.Second)
		frozen.send("\n")

		frozen.expectExtended(wire.OpAcquire, 10, "")
		time.Sleep(silentLease - time.Second)
		healthy.expectNothing() // that grant was delivered
		healthy.expectExtended(wire.OpAcquire, 99, "")
		frozen.expectEnd()
		if w.now() > 2*silentLease+time.Second {
			t.Errorf("the healthy client has waited for %s", w.now())
		}
	})
}

func TestAFrozenClientKeepsItsOtherLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		other, frozen := w.connect(), w.connectExtended()
		frozen.send(claimFrame("long", 50, 1))
		frozen.expectExtended(wire.OpAcquire, 1, "")
		frozen.queueBehindItself(1)
		frozen.expectEnd()

		other.send(acquire("long", 0, 1, 7))
		other.expect(timedOut("long", 7))
	})
}

func TestSilenceAloneClosesNoConnection(t *testing.T) {
	for name, send := range map[string]func(c *client){
		"no waiters": func(c *client) { c.askWithClaim("k", 1, 1, wire.OpAcquire) },
		"short lease": func(c *client) {
			x := wire.Fields{Lease: time.Second, Claim: wire.Claim{1}, Attempt: 1}
			c.send(string(wire.Request{Op: wire.OpAcquire, Owner: 1, Key: "k", Ext: &x}.Append(nil)))
			c.send(acquire("k", 60, 5, 2))
		},
		"reservation": func(c *client) {
			token := c.askWithClaim("k", 1, 1, wire.OpAcquire).Token
			x := wire.Fields{Reserve: silentLease + time.Second}
			c.send(string(wire.Request{Op: wire.OpRenew, Owner: 2, Key: "k", Token: token, Ext: &x}.Append(nil)))
			c.expectExtended(wire.OpRenew, 2, "")
			c.send(claimFrame("k", 3, 1))
		},
		"basic frames": func(c *client) {
			c.send(acquire("k", 0, 5, 1) + acquire("k", 60, 5, 2) + acquire("k", 60, 5, 3))
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestServer(t, Config{})
			send(w.connectExtended())
			time.Sleep(2 * silentLease)
			synctest.Wait()
			if w.server.Connections() != 1 {
				t.Errorf("%s: the connection was closed", name)
			}
		})
	}
}
