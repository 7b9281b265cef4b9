package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// At the limit, new connections are closed at once and without an answer.
func TestConnectionLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 8})
		var all []*client
		for range 8 {
			all = append(all, w.connect())
		}
		start := w.now()
		c := w.dial()
		c.expectEnd()
		if took := w.now() - start; took != 0 {
			t.Errorf("closed after %v, want at once", took)
		}
		w.observer.expectClosed(t, map[CloseReason]int{ClosedLimit: 1})
		if got := w.server.Connections(); got != 8 {
			t.Errorf("got %d connections, want 8", got)
		}

		all[3].end.Close()
		synctest.Wait()
		w.connect() // there is a free place again
		w.observer.expectClosed(t, map[CloseReason]int{ClosedLimit: 1, ClosedByClient: 1})
	})
}

// A quarter of the connections may be in their handshake. Beyond that, the oldest of them
// is closed once it has stalled. Authenticated connections are never closed for this reason.
func TestOldestUnauthenticatedConnectionIsClosedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 16})
		authenticated := []*client{w.connect(), w.connect()}
		var pending []*client
		for range 4 {
			pending = append(pending, w.dial())
		}
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{})

		time.Sleep(firstBytePatience)
		pending[0].authenticate("") // the oldest authenticates and is safe from now on
		for range 3 {
			pending = append(pending, w.dial())
		}
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDisplaced: 2})
		for i, c := range pending[1:] {
			if closed := c.end.peer.isClosed(); closed != (i < 2) {
				t.Errorf("connection %d: got closed %v, want only the two oldest closed", i, closed)
			}
		}
		for i, c := range append(authenticated, pending[0]) {
			c.send(acquire("k", 0, 1, 7) + release("k", uint64(i+1)))
			c.expect(granted("k", uint64(i+1), 7) + released("k", uint64(i+1)))
		}
	})
}

// Even on a full server, a new connection replaces the oldest unauthenticated one.
func TestUnauthenticatedConnectionsDontBlockAFullServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 8})
		for range 6 {
			w.connect()
		}
		first, second := w.dial(), w.dial()
		synctest.Wait()
		if got := w.server.Connections(); got != 8 {
			t.Fatalf("got %d connections, want 8", got)
		}
		w.connect()
		synctest.Wait()
		if !first.end.peer.isClosed() || second.end.peer.isClosed() {
			t.Error("the new connection did not replace the oldest unauthenticated one")
		}
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDisplaced: 1})
	})
}

// Some clients reconnect at once after an auth_failed. Their connections must not block
// others during the delay before the answer.
func TestInvalidTokensDontBlockOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 8, Tokens: tokensOf("right")})
		for range 100 {
			c := w.dial()
			c.challenge()
			c.send(c.digest("wrong"))
			synctest.Wait()
		}
		c := w.dial()
		c.authenticate("right")
		if got := w.server.Connections(); got > 3 {
			t.Errorf("got %d connections, want at most 3: the client and two unauthenticated ones", got)
		}
		if got := w.observer.reasons()[ClosedLimit]; got != 0 {
			t.Errorf("the limit rejected %d connections, want 0", got)
		}
	})
}

// This applies as soon as the digest is verified, even if the ready frame is not sent yet.
func TestAuthenticatedConnectionIsNotDisplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 4})
		c := w.dial()
		c.challenge()
		c.end.setWindow(0) // blocks the ready frame
		c.send(c.digest(""))
		synctest.Wait()
		w.dial()
		w.dial()
		time.Sleep(firstBytePatience + lobbyInterval)
		c.end.setWindow(defaultWindow)
		c.expect("\n")
		c.send(acquire("k", 0, 1, 7))
		c.expect(granted("k", 1, 7))
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDisplaced: 1})
	})
}

// A digest that arrives between the displacement and the close has no effect.
func TestDisplacedConnectionCannotAuthenticate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seen := newCountingObserver()
		s := New(&fakeService{}, Config{MaxConnections: 4, Observer: seen})
		end, nc := newLink()
		first := newConn(s, nc)
		s.register(first)
		s.displace(first)
		go first.run()
		c := &client{t: t, nc: end, end: end, stream: end, timeout: timeout}
		c.challenge()
		c.send(c.digest(""))
		c.expectEnd()
		synctest.Wait()
		seen.expectClosed(t, map[CloseReason]int{ClosedDisplaced: 1})
	})
}

func TestConnectionDuringShutdownIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		w.server.StopAccepting()
		_, end := newLink()
		w.server.admit(end)
		w.observer.expectClosed(t, map[CloseReason]int{ClosedDrain: 1})
		if !end.isClosed() {
			t.Error("the connection is still open")
		}
	})
}

// Serve closes the listener if the server is already stopped.
func TestServeAfterShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		if err := w.server.Shutdown(context.Background()); err != nil {
			t.Fatal(err)
		}
		ln := newMemListener()
		if err := w.server.Serve(ln); err != nil {
			t.Errorf("Serve: %v", err)
		}
		select {
		case <-ln.closed:
		case <-time.After(time.Second):
			t.Error("the listener is still open")
		}
	})
}
