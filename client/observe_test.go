package client

import (
	"context"
	"errors"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestObserverFollowsAnElection(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		next, stop := iter.Pull2(b.Observe(l.Context(), "k"))
		defer stop()
		want := func(notes string, kind error, from, to time.Duration) {
			l.Helper()
			began, got := time.Now(), ""
			seen, err, _ := next()
			for _, h := range seen.Holders {
				got += h.Note
			}
			if got != notes || seen.Count != len(notes) || !errors.Is(err, kind) {
				l.Fatalf("got %+v, %v; want %q, %v", seen, err, notes, kind)
			}
			wantBetween(l, "the wait", time.Since(began), from, to)
		}
		want("", nil, 0, 0)
		l.holdKeys(b, HoldOptions{Note: "skipped"}, "k").succeed()
		first := l.holdKeys(b, HoldOptions{Note: "a"}, "k")
		l.holdKeys(b, HoldOptions{Note: "b", Lease: 250 * time.Second}, "k")
		want("a", nil, 0, 0)
		time.AfterFunc(time.Minute, func() { first.finish <- nil })
		want("b", nil, time.Minute, time.Minute)

		c.leader.mute.Store(true)
		want("", ErrCutOff, 7*time.Second, 8*time.Second)
		c.leader.kill()
		elected := make(chan struct{})
		time.AfterFunc(20*time.Second, func() { c.elect(0); close(elected) })
		want("b", nil, 20*time.Second, 22*time.Second)
		<-elected
		time.AfterFunc(time.Second, func() { b.Close() })
		want("", ErrClosed, time.Second, time.Second)
	})
}

// observeAll returns the last error of an observer. It fails the test if the observer is cut off.
func (l *lab) observeAll(b *Broker, key string) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) {
		for _, a.err = range b.Observe(ctx, key) {
			if errors.Is(a.err, ErrCutOff) {
				l.Error(a.err)
				return
			}
		}
	})
}

func TestObserveEndsWithAFinalError(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.observeAll(b, "a b").wantError("invalid key")
		a := l.observeAll(b, "k")
		a.cancel()
		a.wantError("cancelled", "context canceled")
		a = l.observeAll(b, "k")
		l.sleep(time.Minute) // the answer to the cancelled one does no harm
		c.leader.service.SetNamespaces([]service.Namespace{{Clients: []string{"other"}}})
		a.wantError("denied")
	})
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.tooOld = true
		a := l.observeAll(b, "k")
		p.wantNoRequests()
		wantText(l, a.join().err, "the server is too old")
	})
	inLab(t, func(l *lab) {
		l.node(testAddr).auto = rejectToken
		l.observeAll(l.broker(), "k").wantError("authentication refused")
	})
}

func TestObserverSeesAReservationBeginAndGrow(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		ctx, cancel := context.WithCancel(l.Context())
		defer cancel()
		seen := make(chan []time.Duration)
		go func() {
			var list []time.Duration
			for o := range b.Observe(ctx, "k") {
				for _, h := range o.Holders {
					list = append(list, h.ReservedFor)
				}
			}
			seen <- list
		}()
		held := wire.Options{Version: 7, Count: 1, Holders: wire.EncodeHolders([]wire.Holder{{Token: 1, Slots: 1}})}
		for _, left := range []time.Duration{0, 0, time.Hour, 59 * time.Minute, 2 * time.Hour, time.Hour} {
			p.send(extended(answer(wire.OpObserve, p.next()), wire.Fields{Options: held, Reserve: left}))
		}
		p.next()
		cancel()
		if got := <-seen; !slices.Equal(got, []time.Duration{0, time.Hour, 2 * time.Hour}) {
			l.Fatalf("got %v", got)
		}
	})
}

func TestObserverPollsACrowdedServer(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		l.observeAll(b, "k")
		p.send(extended(answer(wire.OpObserve, p.next()), wire.Fields{Options: wire.Options{Version: 7}}))
		p.send(extended(answer(wire.OpBusy, p.next()), wire.Fields{Code: wire.CodeCrowded}))
		p.wantClosed(true)
		if x := n.extendedSession().next().Ext; x.Wait != 0 || x.Version != 7 {
			l.Fatalf("got %+v", x)
		}
	})
}

func TestAnUnansweredObserverIsCutOffOnTime(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, _ := l.openExtended()
		began := time.Now()
		var first error
		b.Observe(l.Context(), "k")(func(_ Observation, err error) bool {
			first = err
			return false
		})
		wantKinds(l, first, "cut off", "timeout")
		wantBetween(l, "time until the error", time.Since(began), immediateTimeout, immediateTimeout)
	})
}
