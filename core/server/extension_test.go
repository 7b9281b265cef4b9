package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover docs/internals/PROTOCOL.md, section 6.

func stateFrame(level uint64) string {
	return string(wire.Reply{Op: wire.OpState, Ext: &wire.Fields{Level: level, Serving: level > 0}}.Append(nil))
}

// claimFrame returns an acquire that waits, with a minimum. Its ID is the attempt.
func claimFrame(key string, claim byte, attempt uint64) string {
	x := wire.Fields{Lease: time.Minute, Wait: time.Hour, Claim: wire.Claim{claim}, Attempt: attempt, Minimum: time.Hour}
	return string(wire.Request{Op: wire.OpAcquire, Owner: attempt, Key: key, Ext: &x}.Append(nil))
}

func (w *testServer) connectExtended() *client {
	w.t.Helper()
	c := w.connect()
	c.send(identify(wire.Hello))
	c.expect(stateFrame(lock.Level))
	return c
}

func (c *client) expectExtended(op wire.Op, id uint64, code string) wire.Reply {
	c.t.Helper()
	var d wire.ReplyDecoder
	for d.Extend(); ; d.Feed(c.read(1)) {
		if r, ok := d.Next(); ok {
			if r.Ext == nil || r.Op != op || r.Owner != id || r.Ext.Code != code {
				c.t.Fatalf("got %c for %d with %+v, want %c for %d with code %q", r.Op, r.Owner, r.Ext, op, id, code)
			}
			return r
		}
	}
}

// Clients rely on the S before the L.
func TestStateFollowsTheHelloAndEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Clustered: true})
		t.Cleanup(svc.Close)
		svc.Follow("other:1")
		w := newTestServerWith(t, svc, Config{})
		c, plain := w.dial(), w.dial()
		c.challenge()
		c.send(c.digest("") + identify(wire.Hello))
		c.expect("Lother:1\n" + stateFrame(0))
		plain.challenge()
		plain.send(plain.digest(""))
		plain.expect("Lother:1\n")
		svc.Lead("self:1")
		c.expect(stateFrame(lock.Level) + "Lself:1\n")
		plain.expect("Lself:1\n")
		svc.Follow("other:1")
		c.expect(stateFrame(0) + "Lother:1\n")
		plain.expect("Lother:1\n")
		plain.send(claimFrame("k", 1, 1))
		plain.expect("Ebad_op\n")
	})
}

// Clients repeat the hello to tell a frozen node from one that serves.
func TestEachHelloGetsTheState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits()})
		t.Cleanup(svc.Close)
		c := newTestServerWith(t, svc, Config{}).connectExtended()
		c.send(identify(wire.Hello))
		c.expect(stateFrame(lock.Level))
	})
}

func TestAStopReachesItsWatchAndTheLongestOutputIsAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits()})
		t.Cleanup(svc.Close)
		c := newTestServerWith(t, svc, Config{}).connectExtended()
		send := func(op wire.Op, token uint64, x wire.Fields) {
			c.send(string(wire.Request{Op: op, Owner: 7, Token: token, Key: "k", Ext: &x}.Append(nil)))
		}
		send(wire.OpAcquire, 0, wire.Fields{Lease: time.Minute, Claim: wire.Claim{1}, Attempt: 1, Options: wire.Options{Stoppable: true}})
		token := c.expectExtended(wire.OpAcquire, 7, "").Token
		send(wire.OpObserve, token, wire.Fields{Wait: time.Minute})
		synctest.Wait()
		svc.Stop("k", token, "alice", "hangs", 0, func(error) {})
		want := wire.Intervention{Stop: true, By: "alice", Reason: "hangs"}
		if r := c.expectExtended(wire.OpObserve, 7, ""); r.Token != token || r.Ext.Count != 1 || r.Ext.Intervention != want {
			t.Errorf("got %+v with %+v", r, r.Ext)
		}
		send(wire.OpRelease, token, wire.Fields{Options: wire.Options{Output: string(make([]byte, wire.MaxOutput))}})
		c.expectExtended(wire.OpRelease, 7, "")
	})
}

func TestFailedRequestsKeepTheConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestServer(t, Config{}).connectExtended()
		unknown := string(wire.Request{Op: 'Z', Owner: 8, Ext: &wire.Fields{}}.Append(nil))
		c.send(claimFrame("a b", 1, 7) + unknown + claimFrame("k", 1, 2) + claimFrame("k", 1, 1) + acquire("l", 0, 1, 9))
		c.expectExtended(wire.OpFailed, 7, wire.CodeInvalid)
		c.expectExtended(wire.OpFailed, 8, wire.CodeUnsupported)
		c.expectExtended(wire.OpAcquire, 2, "")
		c.expectExtended(wire.OpFailed, 1, wire.CodeSuperseded)
		c.expect(granted("l", 2, 9))
	})
}

func TestUndeliveredClaimIsFreedUnlessItWasResent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c, other := w.connectExtended(), w.connectExtended()
		for i, key := range []string{"begun", "freed", "resent"} {
			other.send(acquire(key, 0, byte(i+1), 1))
			other.expect(granted(key, uint64(i+1), 1))
			c.send(claimFrame(key, 1, 1))
			c.expectExtended(wire.OpQueued, 1, "")
		}
		c.end.setWindow(3)
		time.Sleep(3500 * time.Millisecond) // the grants wait behind the write of the first
		other.send(claimFrame("resent", 1, 2))
		other.expectExtended(wire.OpAcquire, 2, "")
		c.end.Reset()
		synctest.Wait()
		other.send(acquire("begun", 0, 1, 1) + acquire("freed", 0, 1, 1) + renew("resent", 6, 1))
		other.expect(timedOut("begun", 1) + granted("freed", 7, 1) + renewed("resent", 6))
	})
}

func TestCrowdedServerRejectsOnlyNewWaitingConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 10})
		holder := w.connect()
		holder.send(acquire("k", 0, 60, 1))
		holder.expect(granted("k", 1, 1))
		var waiter *client
		for i := range byte(8) {
			waiter = w.connectExtended()
			waiter.send(claimFrame("k", i+1, 1))
			waiter.expectExtended(wire.OpQueued, 1, "")
		}
		last := w.connectExtended()
		last.send(claimFrame("k", 10, 1) + claimFrame("free", 10, 1))
		if r := last.expectExtended(wire.OpBusy, 1, wire.CodeCrowded); r.Ext.Stamp == (wire.Stamp{}) {
			t.Error("no stamp")
		}
		last.expectExtended(wire.OpAcquire, 1, "")
		waiter.send(claimFrame("k", 11, 1))
		waiter.expectExtended(wire.OpQueued, 1, "")
		waiter.end.Close()
		synctest.Wait()
		last.send(claimFrame("k", 10, 2))
		last.expectExtended(wire.OpQueued, 2, "")
	})
}
