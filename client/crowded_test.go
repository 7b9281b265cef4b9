package client

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestBrokerThatWasClosedAsIdleReturnsOnlyWithWork(t *testing.T) {
	inLab(t, func(l *lab) {
		closedAsIdle := wire.Reply{Op: wire.OpError, Text: string(wire.Idle)}
		b, n, p := l.open()
		p.send(closedAsIdle)
		l.sleep(time.Hour)
		if n.dialCount() != 1 || !b.Stats().Serving {
			t.Fatalf("got %d dials and %+v, want 1, and a broker that counts as serving", n.dialCount(), b.Stats())
		}

		a := l.acquire(b, "k", 0)
		p = n.session(wire.Reply{Op: wire.OpEmpty})
		p.send(grant(p.acquire("k"), 1))
		a.wantTicket()

		p.send(closedAsIdle)
		l.sleep(2*backoffFirst + time.Millisecond)
		if n.dialCount() != 3 {
			t.Errorf("got %d dials, want 3: a holder returns at once", n.dialCount())
		}
	})
}
