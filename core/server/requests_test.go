package server

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// These tests cover renewals, cancels and names (docs/internals/PROTOCOL.md, sections 2 and 3).

func TestRenew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		a, b := w.connect(), w.connect()
		a.send(acquire("k", 0, 10, 7))
		a.expect(granted("k", 1, 7))
		b.send(acquire("k", 60, 10, 8))
		time.Sleep(9 * time.Second)
		a.send(renew("k", 1, 10) + renew("k", 1, 1) + renew("k", 2, 10) + renew("k", 0, 10) + renew("other", 1, 10))
		a.expect(renewed("k", 1) + renewed("k", 1) + notCurrent("k", 2) + notCurrent("k", 0) + notCurrent("other", 1))
		time.Sleep(9 * time.Second)
		synctest.Wait()
		b.expectNothing()
		a.send(renew("k", 1, 10) + release("k", 1) + renew("k", 1, 10))
		a.expect(renewed("k", 1) + released("k", 1) + notCurrent("k", 1))
		b.expect(granted("k", 2, 8))
	})
}

func TestCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		a, b := w.connect(), w.connect()
		a.send(acquire("k", 0, 10, 7))
		a.expect(granted("k", 1, 7))
		b.send(acquire("k", 60, 10, 8) + cancel("k", 7) + cancel("other", 8) + cancel("k", 8) + cancel("k", 8))
		b.expect(timedOut("k", 8))
		a.send(cancel("k", 7) + release("k", 1)) // the acquire was already decided, so its grant stays
		a.expect(released("k", 1))
		synctest.Wait()
		b.expectNothing()
	})
}

// The latest name is shown, and applies to later grants. There is no reply.
func TestIdentify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{Tokens: tokensOf("s3cret")})
		c := w.dial()
		c.authenticate("s3cret")
		c.send(acquire("a", 0, 10, 1) + identify("web-3") + identify("web-3 report.sh[4121]") + acquire("b", 0, 10, 2))
		c.expect(granted("a", 1, 1) + granted("b", 2, 2))
		if a, b := w.service.Key("a").Holder, w.service.Key("b").Holder; a.Name != "token-s3cret" || b.Name != "web-3 report.sh[4121]" || a.Addr != b.Addr {
			t.Errorf("got holders %+v and %+v", a, b)
		}
		if open := w.server.OpenConnections(); open[0].Name != "web-3 report.sh[4121]" || open[0].Client != "token-s3cret" {
			t.Errorf("got connection %+v", open[0])
		}
	})
}

func TestServiceReceivesAllRequestFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := answering()
		c := newTestServerWith(t, svc, Config{}).connect()
		c.send(renew("k", 1<<63, 250) + cancel("k", 1<<63) + identify("a b"))
		synctest.Wait()
		if want := []string{"renew k 9223372036854775808 4m10s", "cancel k 9223372036854775808", "identify a b"}; !slices.Equal(svc.recorded, want) {
			t.Errorf("got requests %q, want %q", svc.recorded, want)
		}
	})
}
