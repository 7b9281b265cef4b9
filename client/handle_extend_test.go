package client

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestAHandleLastsWhileItIsExtended(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		h := l.lock(b, time.Minute, "k")
		for range 10 {
			l.sleep(59 * time.Second)
			wantKinds(l, h.Extend(time.Minute))
		}
		l.wantFree(b, "k", false)

		began := time.Now()
		<-h.Context().Done()
		wantBetween(l, "the time after the last extension", time.Since(began), time.Minute, time.Minute)
		wantKinds(l, h.Release(), "lost")
	})
}

func TestExtendReplacesTheMaximumAndLeavesTheLease(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		h := l.lock(b, time.Minute, "k")
		l.sleep(time.Second)
		left := h.Tickets()[0].Remaining()
		wantKinds(l, h.Extend(NoMaximum))
		wantBetween(l, "the rest of the lease", h.Tickets()[0].Remaining(), left, left)

		l.sleep(time.Hour)
		wantKinds(l, h.Extend(time.Second))
		wantKinds(l, h.Extend(0), "invalid options")
		began := time.Now()
		<-h.Context().Done()
		wantBetween(l, "the shortened maximum", time.Since(began), time.Second, time.Second)
		wantText(l, context.Cause(h.Context()), "maximum of 1s")
	})
}

func TestExtendNeverRevivesALostHandle(t *testing.T) {
	losses := map[string]struct {
		maximum time.Duration
		happen  func(*lab, *Broker)
	}{
		"at its maximum":            {time.Second, func(l *lab, _ *Broker) { l.sleep(time.Second) }},
		"frozen beyond its maximum": {time.Second, func(l *lab, b *Broker) { l.jumpAhead(b, time.Second) }},
		"frozen beyond its lease":   {NoMaximum, func(l *lab, b *Broker) { l.jumpAhead(b, time.Minute) }},
	}
	for name, loss := range losses {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				var logged lossLog
				b := l.broker(l.realCluster().expose(""), logged.attach)
				h := l.lock(b, loss.maximum, "k")
				loss.happen(l, b)
				results := []error{h.Extend(time.Hour), context.Cause(h.Context()), h.Extend(time.Hour), h.Release()}
				for i, err := range results {
					if !errors.Is(err, ErrLost) {
						l.Errorf("step %d: got %v, want a loss", i+1, err)
					}
				}
				if logged.Load() != 1 {
					l.Errorf("logged losses: got %d, want 1", logged.Load())
				}
			})
		})
	}
}

func TestExtendFailsAfterTheReleaseOrClose(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		released, open := l.lock(b, time.Minute, "k"), l.lock(b, time.Minute, "j")
		wantKinds(l, released.Release())
		wantKinds(l, released.Extend(time.Hour), "not current")

		go b.Close()
		<-open.Context().Done()
		wantKinds(l, open.Extend(time.Hour), "closed")
		wantKinds(l, open.Release())
	})
}
