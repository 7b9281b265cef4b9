package server

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

func reportFrame(id uint64, lease time.Duration, outcome uint64) string {
	x := wire.Fields{Lease: lease, Options: wire.Options{Run: 1, Outcome: outcome}}
	return string(wire.Request{Op: wire.OpWatch, Owner: id, Key: "job", Ext: &x}.Append(nil))
}

func (c *client) expectClosedAsIdle() {
	c.t.Helper()
	c.expect("Eidle\n")
	c.expectEnd()
	c.end.Close()
}

func TestOnlyAnIdleSessionWithTheExtensionMakesRoom(t *testing.T) {
	hold := func(c *client) {
		c.send(acquire("k", 0, 60, 1))
		c.expect(granted("k", 2, 1))
	}
	tests := []struct {
		name   string
		closed bool
		act    func(w *testServer, c *client)
	}{
		{"unused", true, func(*testServer, *client) {}},
		{"has released", true, func(_ *testServer, c *client) {
			hold(c)
			c.send(release("k", 2))
			c.expect(released("k", 2))
		}},
		{"its lease has expired", true, func(_ *testServer, c *client) {
			hold(c)
			time.Sleep(time.Minute)
		}},
		{"has just reported", true, func(_ *testServer, c *client) {
			c.send(reportFrame(1, wire.SignLease, 0))
			c.expectExtended(wire.OpWatch, 1, "")
		}},
		{"holds", false, func(_ *testServer, c *client) { hold(c) }},
		{"has renewed the grant of another session", false, func(_ *testServer, c *client) {
			c.send(renew("taken", 1, 60))
			c.expect(renewed("taken", 1))
		}},
		{"holds the last of many", false, func(_ *testServer, c *client) {
			for i := range uint64(maxTrackedGrants + 1) {
				c.send(acquire(fmt.Sprint(i), 0, 60, 1))
				c.expect(granted(fmt.Sprint(i), i+2, 1))
			}
			for i := range uint64(maxTrackedGrants) {
				c.send(release(fmt.Sprint(i), i+2))
				c.expect(released(fmt.Sprint(i), i+2))
			}
		}},
		{"waits", false, func(_ *testServer, c *client) { c.send(acquire("taken", 60, 60, 1)) }},
		{"watches a grant", false, func(_ *testServer, c *client) {
			c.send(string(wire.Request{Op: wire.OpObserve, Owner: 1, Token: 1, Key: "taken", Ext: &wire.Fields{Wait: time.Minute}}.Append(nil)))
		}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var refusals limits.Record
				w := newTestServer(t, Config{MaxConnections: 3, Refused: refusals.Note})
				w.connect() // idle, but without the extension
				other := w.connect()
				other.send(acquire("taken", 0, 250, 1))
				other.expect(granted("taken", 1, 1))
				c := w.connectExtended()
				test.act(w, c)
				time.Sleep(10 * time.Second)

				start, newcomer := w.now(), w.dial()
				want := limits.Connections
				if test.closed {
					want = ""
					newcomer.authenticate("")
					c.expectClosedAsIdle()
				} else {
					newcomer.expectEnd()
					c.expectNothing()
				}
				if w.now() != start || refusals.Reached() != want {
					t.Errorf("decided after %v with the refusals %q, want at once and %q", w.now()-start, refusals.Reached(), want)
				}
			})
		})
	}
}

func TestNewSessionHasTimeForItsFirstRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 1})
		first, second := w.connectExtended(), w.dial()
		time.Sleep(idleTime - time.Millisecond)
		first.send(acquire("k", 0, 60, 1))
		first.expect(granted("k", 1, 1))
		second.expectEnd()
		first.expectNothing()
	})
}

func TestSessionThatBeginsToWaitAfterTheCensusStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 3})
		holder := w.connect()
		holder.send(acquire("k", 0, 60, 1))
		holder.expect(granted("k", 1, 1))
		waiter := w.connectExtended()
		time.Sleep(idleTime)
		unused := w.connectExtended()
		time.Sleep(idleTime)
		w.connect() // its census lists both as idle
		unused.expectClosedAsIdle()

		waiter.send(acquire("k", 60, 60, 2))
		synctest.Wait()
		w.dial().expectEnd()
		holder.send(release("k", 1))
		waiter.expect(granted("k", 2, 2))
	})
}

func TestNewestUnusedSessionIsClosedFirstAndThenTheLongestIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 4})
		var all []*client
		for i := range 4 {
			c := w.connectExtended()
			if i%2 == 1 {
				c.send(release("k", 99))
				c.expect(notCurrent("k", 99))
			}
			all = append(all, c)
			time.Sleep(idleTime)
		}
		for _, i := range []int{2, 0, 1, 3} {
			w.connect()
			all[i].expectClosedAsIdle()
		}
	})
}

func TestHolderIsKnownByItsNameBeforeItsFirstRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 2})
		named := func() *client {
			c := w.connectExtended()
			c.send(identify("web-1 payroll[7]"))
			synctest.Wait()
			return c
		}
		before := named()
		before.send(acquire("k", 0, 60, 1))
		before.expect(granted("k", 1, 1))
		before.end.Reset()
		synctest.Wait()

		holder, namesake := named(), named()
		time.Sleep(30 * time.Second)
		w.connect()
		namesake.expectClosedAsIdle()
		w.dial().expectEnd()
		holder.send(renew("k", 1, 60))
		holder.expect(renewed("k", 1))
	})
}

func TestHolderReachesAFullFollowerThatBecomesTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Clustered: true})
		t.Cleanup(svc.Close)
		svc.Follow("other:1")
		w := newTestServerWith(t, svc, Config{MaxConnections: 4})
		join := func(want string) *client {
			c := w.dial()
			c.challenge()
			c.send(c.digest("") + identify(wire.Hello))
			c.expect(want)
			return c
		}
		for range 5 {
			join("Lother:1\n" + stateFrame(0))
		}
		svc.Lead("self:1")
		holder := join("Lself:1\n" + stateFrame(lock.Level))
		holder.send(release("k", 0))
		holder.expect(notCurrent("k", 0))
	})
}

func TestIdleSessionsDontMakeAServerCrowded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refusals limits.Record
		w := newTestServer(t, Config{MaxConnections: 10, Refused: refusals.Note})
		holder := w.connect()
		holder.send(acquire("k", 0, 60, 1))
		holder.expect(granted("k", 1, 1))
		var all []*client
		for range 9 {
			all = append(all, w.connectExtended())
		}
		synctest.Wait()
		for i, c := range all[:8] {
			c.send(claimFrame("k", byte(i+1), 1))
			c.expectExtended(wire.OpQueued, 1, "")
		}
		all[8].send(claimFrame("k", 9, 1))
		all[8].expectExtended(wire.OpBusy, 1, wire.CodeCrowded)
		if refusals.Reached() != limits.Connections {
			t.Errorf("got the refusals %q", refusals.Reached())
		}
	})
}

func TestBusyServerSendsAwayWatchedRunsThatStayConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 4})
		c := w.connectExtended()
		w.connect()
		w.connect()
		c.send(reportFrame(1, 5*time.Second, 0))
		token := c.expectExtended(wire.OpWatch, 1, "").Token

		w.connect()
		c.send(reportFrame(2, 5*time.Second, 0))
		c.expectExtended(wire.OpFailed, 2, wire.CodeCrowded)

		// Only a run that is not lost can be stopped. The stop and the result get through.
		time.Sleep(absenceLease - time.Second)
		w.service.Stop("job", token, "alice", "hangs", 0, func(err error) {
			if err != nil {
				t.Errorf("stop: %v", err)
			}
		})
		c.send(reportFrame(3, 5*time.Second, 0))
		if !c.expectExtended(wire.OpWatch, 3, "").Ext.Stop {
			t.Error("the answer has no stop")
		}
		c.send(reportFrame(4, 5*time.Second, wire.OutcomeSucceeded))
		c.expectExtended(wire.OpWatch, 4, "")
	})
}

func TestHandshakesThatMakeProgressAreNotDisplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refusals limits.Record
		w := newTestServer(t, Config{MaxConnections: 16, Refused: refusals.Note})
		var all []*client
		for range 12 {
			all = append(all, w.dial())
		}
		synctest.Wait()
		for _, c := range all[4:8] { // the lobby keeps the newest
			c.expectEnd()
		}
		var handshakes sync.WaitGroup
		for _, c := range slices.Concat(all[:4], all[8:]) {
			handshakes.Go(func() {
				c.challenge()
				time.Sleep(firstBytePatience - time.Millisecond)
				c.send(c.digest(""))
				c.expect("\n")
			})
		}
		handshakes.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDisplaced: 4})
		if refusals.Reached() != limits.Burst(limits.Handshakes) {
			t.Errorf("got the refusals %q", refusals.Reached())
		}
	})
}

func TestStalledHandshakesDontLockOutAClient(t *testing.T) {
	for name, trickles := range map[string]bool{"silent": false, "trickling": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestServer(t, Config{MaxConnections: 16})
				var stalled sync.WaitGroup
				for range 100 {
					c := w.dial()
					stalled.Go(func() {
						for trickles && !c.end.peer.isClosed() {
							c.end.Write([]byte("x"))
							time.Sleep(200 * time.Millisecond)
						}
					})
				}
				want := firstBytePatience
				if trickles {
					want = handshakePatience
					w.dial().expectEnd() // its client dials again
				}
				w.connect()
				if w.now() > want+lobbyInterval {
					t.Errorf("connected after %v", w.now())
				}
				stalled.Wait()
			})
		})
	}
}

func TestMachineOfAHolderOvertakesABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 8})
		dialFromHolder := func() *client {
			end, server := newLink()
			w.ln.arrivals <- fromHolder{server}
			return &client{t: t, nc: end, end: end, stream: end, timeout: timeout}
		}
		before := dialFromHolder()
		before.authenticate("")
		before.send(identify("payroll") + acquire("k", 0, 60, 1))
		before.expect(granted("k", 1, 1))
		before.end.Reset()
		synctest.Wait()

		first := w.dial()
		for range 10 {
			w.dial()
		}
		holder := dialFromHolder()
		for range 100 {
			w.dial()
		}
		first.authenticate("")
		holder.authenticate("")
		if w.now() != 0 {
			t.Errorf("connected after %v, want the first free place", w.now())
		}
	})
}

type fromHolder struct{ net.Conn }

func (fromHolder) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 77), Port: 1} }

func TestShutdownClosesTheLobby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 4})
		w.dial()
		waiting := w.dial()
		synctest.Wait()
		w.server.StopAccepting()
		waiting.expectEnd()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDrain: 1})
	})
}
