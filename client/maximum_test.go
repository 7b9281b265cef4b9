package client

import (
	"context"
	"errors"
	"testing"
	"time"
)

// handle_extend_test.go has the cases for handles, which share the implementation.

func TestHungWorkLosesItsLocksAtTheMaximumAndTheyAreFreeAfterTheLease(t *testing.T) {
	for name, before := range map[string]func(*cluster, *holdCall){
		"it just hangs":         func(*cluster, *holdCall) {},
		"it ignores its caller": func(_ *cluster, h *holdCall) { h.cancel() },
		"it ignores a stop":     func(c *cluster, _ *holdCall) { c.stop("k") },
		"it ignores another loss": func(c *cluster, h *holdCall) {
			c.leader.service.ForceRelease("j", h.locks[0].Token(), func(bool, error) {})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				h := l.holdKeys(b, HoldOptions{Maximum: time.Minute}, "j", "k")
				h.wantWorking(true)
				before(c, h)
				l.sleep(time.Minute)
				l.wantFree(b, "k", false)
				if h.ctx.Err() == nil || !h.locks[1].Lost() {
					l.Error("the work wasn't told of the loss")
				}

				l.sleep(DefaultHoldLease + time.Second)
				l.wantFree(b, "j", true)
				l.wantFree(b, "k", true)
				h.finish <- nil
				if !errors.Is(h.join().err, ErrLost) {
					l.Errorf("got %v", h.err)
				}
			})
		})
	}
}

func TestExtendRestartsTheMaximumOfAllLocksOfAHold(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		h := l.holdKeys(b, HoldOptions{Maximum: time.Minute}, "j", "k")
		h.wantWorking(true)
		for i := range 4 {
			l.sleep(59 * time.Second)
			wantKinds(l, h.locks[i%2].Extend(time.Minute))
		}
		began := time.Now()
		<-h.ctx.Done()
		wantBetween(l, "the time after the last extension", time.Since(began), time.Minute, time.Minute)
		wantText(l, context.Cause(h.ctx), "its maximum of 1m0s")
		wantKinds(l, h.locks[0].Extend(time.Hour), "lost")

		h.finish <- nil
		h.wantError("lost")
		l.wantFree(b, "j", true)
		wantKinds(l, h.locks[0].Extend(time.Hour), "not current")
	})
}

func TestAJobThatWasFrozenBeyondItsMaximumIsNoSuccess(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		limited := with(hourly, func(o *HoldOptions) { o.Maximum, o.FinishesOnCancel = time.Second, true })
		h := l.holdKeys(b, limited, "k")
		h.wantWorking(true)
		l.jumpAhead(b, time.Second)
		h.finish <- nil
		h.wantError("lost")
		l.holdKeys(b, hourly, "k").succeed()
	})
}

func TestWorkThatHasReleasedItsLockHasNoMaximum(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		h := l.holdKeys(b, HoldOptions{Maximum: time.Second}, "k")
		h.wantWorking(true)
		wantKinds(l, h.locks[0].Release(h.ctx))
		l.sleep(time.Minute)
		h.succeed()
	})
}

func TestANegativeMaximumAndTheExtensionOfASingleAcquireAreInvalid(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		l.holdKeys(b, HoldOptions{Maximum: -1}, "k").wantError("invalid options")
		wantKinds(l, l.acquire(b, "k", 0).wantTicket().Extend(time.Hour), "invalid options")
	})
}
