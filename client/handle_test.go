package client

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// clients/cases/handles.toml has the cases that all libraries share.

func (l *lab) lock(b *Broker, maximum time.Duration, keys ...string) *Handle {
	l.Helper()
	ctx, cancel := context.WithCancel(l.Context())
	defer cancel()
	h, err := b.Lock(ctx, keys, LockOptions{Maximum: maximum})
	if err != nil {
		l.Fatal(err)
	}
	return h
}

// lossLog counts the losses that a broker logs as errors.
type lossLog struct{ atomic.Int32 }

func (g *lossLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), `level=ERROR msg="handle lost its lock" key=k`) {
		g.Add(1)
	}
	return len(line), nil
}

func (g *lossLog) attach(c *Config) { c.Logger = slog.New(slog.NewTextHandler(g, nil)) }

func TestAHandleOutlastsItsCallersContextAndAFailover(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		h := l.lock(b, NoMaximum, "k")
		c.elect(0)
		l.sleep(10 * time.Minute)
		wantKinds(l, h.Context().Err())
		l.wantFree(b, "k", false)

		wantKinds(l, h.Release())
		<-h.Context().Done()
		l.wantFree(b, "k", true)
	})
}

func TestAtItsMaximumAHandleIsLostBeforeItsKeysAreFree(t *testing.T) {
	inLab(t, func(l *lab) {
		var losses lossLog
		b := l.broker(l.realCluster().expose(""), losses.attach)
		h := l.lock(b, time.Minute, "k", "j")
		if first := h.Tickets()[0]; first.Key() != "k" || first.Token() != h.Token() {
			l.Errorf("the first ticket has %q and %d, and the handle %d", first.Key(), first.Token(), h.Token())
		}
		began := time.Now()
		<-h.Context().Done()
		wantBetween(l, "the hold", time.Since(began), time.Minute, time.Minute)
		wantText(l, context.Cause(h.Context()), "maximum of 1m0s")
		for _, ticket := range h.Tickets() {
			if !ticket.Lost() {
				l.Errorf("a fence would still accept %q", ticket.Key())
			}
			l.wantFree(b, ticket.Key(), false)
		}

		l.sleep(DefaultHoldLease + time.Second)
		l.wantFree(b, "k", true)
		l.wantFree(b, "j", true)
		closing := time.Now()
		wantKinds(l, b.Close())
		wantBetween(l, "Close", time.Since(closing), 0, 0)
		if losses.Load() != 1 {
			l.Errorf("logged losses: got %d, want 1", losses.Load())
		}
	})
}

func TestReleasesThatRaceWithTheMaximumReportAndLogALossOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		var losses lossLog
		b := l.broker(l.realCluster().expose(""), losses.attach)
		var reported atomic.Int32
		const rounds = 30 // a third each before, at and after the maximum
		for round := range rounds {
			h := l.lock(b, time.Second, "k")
			l.sleep(time.Second + time.Duration(round%3-1))
			var releases sync.WaitGroup
			for range 4 {
				releases.Go(func() {
					err := h.Release()
					if errors.Is(err, ErrLost) {
						reported.Add(1)
					}
				})
			}
			releases.Wait()
			l.wantFree(b, "k", true)
		}
		if n := reported.Load(); n != losses.Load() || n != 2*rounds/3 {
			l.Errorf("%d losses were reported, and %d logged", n, losses.Load())
		}
	})
}

func TestAHandlesTryGivesUpAfterAboutThreeSeconds(t *testing.T) {
	for name, open := range map[string]func(*lab) *Broker{
		"no server": func(l *lab) *Broker { return l.broker() },
		"silent server": func(l *lab) *Broker {
			b, _, _ := l.openExtended()
			return b
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, began := open(l), time.Now()
				_, err := b.Lock(l.Context(), []string{"k"}, LockOptions{Try: true, Maximum: NoMaximum})
				if !errors.Is(err, ErrTimeout) || errors.Is(err, ErrHeld) {
					l.Errorf("got %v", err)
				}
				wantBetween(l, "the try", time.Since(began), 2500*time.Millisecond, 3*time.Second)
			})
		})
	}
}

func TestAHandlesTryOutlastsAShortElection(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		c.leader.mute.Store(true)
		try := l.begin(func(ctx context.Context, a *attempt) {
			_, a.err = b.Lock(ctx, []string{"k"}, LockOptions{Try: true, Maximum: time.Second})
		})
		l.sleep(2 * time.Second)
		c.elect(0)
		wantKinds(l, try.join().err)
	})
}

func TestTheTicketOfAHandleMakesNoCallNested(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		h := l.lock(b, NoMaximum, "k")
		defer h.Release()
		err := b.Hold(h.Tickets()[0].Context(), []string{"k"}, HoldOptions{Try: true}, nil)
		wantKinds(l, err, "held", "timeout")
	})
}

func TestCloseKeepsTheLockOfAHandleUntilItsRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		nodes := l.realCluster().expose("")
		b, other := l.broker(nodes), l.broker(nodes)
		h := l.lock(b, NoMaximum, "k")
		closing := l.begin(func(_ context.Context, a *attempt) { a.err = b.Close() })
		synctest.Wait()
		wantKinds(l, context.Cause(h.Context()), "closed")
		l.wantFree(other, "k", false)

		wantKinds(l, h.Release())
		wantKinds(l, closing.join().err)
		l.wantFree(other, "k", true)
	})
}
