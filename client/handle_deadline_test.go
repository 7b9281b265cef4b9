package client

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestLockTimesOutBeforeItsContextDoes(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.sleep(time.Second)
		c.leader.mute.Store(true)
		ctx, cancel := context.WithTimeout(l.Context(), shortWait+time.Second)
		defer cancel()
		_, err := b.Lock(ctx, []string{"k"}, LockOptions{Wait: shortWait, Maximum: NoMaximum})
		if !errors.Is(err, ErrTimeout) || ctx.Err() != nil {
			l.Errorf("got %v, and the context has %v", err, ctx.Err())
		}
	})
}

func TestAReleaseAfterTheMaximumReportsTheLossToTheServer(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		work := l.begin(func(_ context.Context, a *attempt) {
			h := l.lock(b, time.Second, "k")
			<-h.Context().Done()
			a.err = h.Release()
		})
		p.grantClaim(wire.Fields{})
		r := p.release("k", 7)
		p.send(extended(answer(wire.OpRelease, r), wire.Fields{}))
		if err := work.join().err; !errors.Is(err, ErrLost) || r.Ext == nil || !r.Ext.GaveUp {
			l.Errorf("got %v, and the release has %+v", err, r.Ext)
		}
	})
}
