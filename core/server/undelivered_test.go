package server

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// closeCauses are the ways in which a connection can close while a write waits for the
// client.
var closeCauses = []struct {
	name   string
	close  func(w *testServer, c *client)
	after  time.Duration
	reason CloseReason
}{
	{"the client resets it", func(_ *testServer, c *client) { c.end.Reset() }, 0, ""},
	{"the client closes it", func(_ *testServer, c *client) { c.end.Close() }, 0, ""},
	{"the client is too slow", func(*testServer, *client) {}, 5*time.Second + writeCheckInterval, ClosedSlow},
	{"a shutdown times out", func(w *testServer, _ *client) { go w.shutdown(time.Second) }, time.Second, ClosedDrain},
}

// A grant is undelivered if its connection closes before a write contains it. Then the
// server releases it at once. A grant in a write stays, even if the write fails, because
// the client may have read it (docs/internals/PROTOCOL.md, section 3).
func TestUndeliveredGrantIsReleased(t *testing.T) {
	for _, test := range closeCauses {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				svc := answering()
				w := newTestServerWith(t, svc, Config{})
				c := w.connect()
				synctest.Wait()
				sink := svc.sink()
				grant(sink, "delivered", 1)
				c.expect(granted("delivered", 1, 1))

				c.end.setWindow(3)
				grant(sink, "begun", 2)
				synctest.Wait()
				for token, key := range []string{3: "queued", 4: "after it"} {
					if key != "" {
						grant(sink, key, uint64(token))
					}
				}
				sink.Deliver(service.Answer{Outcome: service.TimedOut, Key: "not granted"})
				sink.Flush()
				test.close(w, c)
				if test.after > 0 {
					time.Sleep(test.after - time.Nanosecond)
					synctest.Wait()
					svc.expectAbandoned(t)
					time.Sleep(time.Nanosecond)
				}
				synctest.Wait()
				svc.expectAbandoned(t, "queued 3", "after it 4")
				if w.server.Connections() != 0 {
					t.Error("the connection is still open")
				}
				if test.reason != "" {
					w.observer.expectClosed(t, map[CloseReason]int{test.reason: 1})
				}
			})
		})
	}
}

// A grant may be decided after the connection broke, but before it was closed. It is
// undelivered, because no write may start on a broken connection.
func TestNoWriteStartsOnABrokenConnection(t *testing.T) {
	t.Run("reading failed", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			svc := answering()
			_, end := newLink()
			c := newConn(New(svc, Config{}), end)
			c.session = svc.Open(c, lock.Holder{})
			c.Deliver(service.Answer{Outcome: service.Granted, Key: "k", Token: 5})
			c.handleReadError(fail("read", syscall.ECONNRESET))
			c.finish()
			svc.expectAbandoned(t, "k 5")
		})
	})
	t.Run("writing failed", func(t *testing.T) {
		for range 5000 { // to hit the moment between the failed write and the close
			svc := answering()
			_, end := newLink()
			c := newConn(New(svc, Config{}), end)
			c.session = svc.Open(c, lock.Holder{})
			c.startWrite(new([]byte)) // the ready frame
			c.writing = false
			c.Deliver(service.Answer{Outcome: service.Granted, Key: "begun", Token: 5})
			batch := make([]byte, 0, 1000)
			c.startWrite(&batch)
			c.Deliver(service.Answer{Outcome: service.Granted, Key: "k", Token: 6})
			go c.endWrite(fail("write", syscall.EPIPE))
			c.finish()
			svc.expectAbandoned(t, "k 6")
		}
	})
}
