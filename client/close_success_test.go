package client

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const longLease = 2 * time.Minute

// coolingJob is a job whose Hold returns long before its lease ends.
var coolingJob = HoldOptions{Lease: longLease, Cooldown: time.Hour}

// startUnheard starts the work of a job, and then takes the server away.
func (l *lab) startUnheard(b *Broker, n *fakeNode, p *peer, o HoldOptions) *holdCall {
	h := l.holdKeys(b, o, "k")
	p.grantClaim(wire.Fields{})
	h.wantWorking(true)
	n.set(func(n *fakeNode) { n.refuse = true })
	p.c.Close()
	return h
}

// succeedUnheard is startUnheard with work that succeeds at once.
func (l *lab) succeedUnheard(b *Broker, n *fakeNode, p *peer, o HoldOptions) *holdCall {
	h := l.startUnheard(b, n, p, o)
	h.finish <- nil
	return h
}

// serveAgain ends the outage of startUnheard.
func (l *lab) serveAgain(n *fakeNode) *peer {
	n.set(func(n *fakeNode) { n.refuse = false })
	return n.extendedSession()
}

// signalCause returns the cause with which a real signal ends a context from signal.NotifyContext.
func signalCause(t *testing.T) error {
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGTERM)
	defer stop()
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if err := self.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

func TestHoldWaitsForAScheduledSuccessUntilTheLeaseOrItsContextEnds(t *testing.T) {
	for _, isCancelled := range []bool{false, true} {
		inLab(t, func(l *lab) {
			b, n, p := l.openExtended()
			h := l.succeedUnheard(b, n, p, with(hourly, func(o *HoldOptions) { o.Lease = longLease }))
			want := longLease
			if isCancelled {
				want = time.Minute
				time.AfterFunc(want, h.cancel)
			}
			h.wantError("not recorded")
			wantBetween(l, "Hold", h.took, want, want+releaseTimeout)

			closing := l.begin(closeOf(b))
			closing.wantError("not recorded")
			closing.wantTook(closeTimeout)
		})
	}
}

func TestCloseWaitsForASuccessUntilTheLeaseEndsOrASignalArrives(t *testing.T) {
	bySignal := signalCause(t)
	const beforeClose, duringClose = 10 * time.Second, time.Minute
	const closeAt = 20 * time.Second
	for name, c := range map[string]struct {
		cancelAt time.Duration
		cause    error
		want     time.Duration
	}{
		"no signal":                {time.Hour, nil, longLease},
		"a deferred cancel":        {beforeClose, nil, longLease},
		"a signal before Close":    {beforeClose, bySignal, closeAt + closeTimeout},
		"a signal during Close":    {duringClose, bySignal, duringClose},
		"a handler's cancellation": {duringClose, nil, duringClose},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.openExtended()
				began := time.Now()
				ctx, cancel := context.WithCancelCause(l.Context())
				time.AfterFunc(c.cancelAt, func() { cancel(c.cause) })
				job, err := b.Job(ctx, "k", coolingJob, func(context.Context, *Ticket) error {
					n.set(func(n *fakeNode) { n.refuse = true })
					return p.c.Close()
				})
				wantKinds(l, err)
				go job()
				p.grantClaim(wire.Fields{})

				l.sleep(closeAt)
				wantKinds(l, b.Close(), "not recorded")
				wantBetween(l, "the end of Close", time.Since(began), c.want, c.want)
			})
		})
	}
}

func TestCloseDeliversASuccessWhenTheServerReturns(t *testing.T) {
	scheduled := with(hourly, func(o *HoldOptions) { o.Lease, o.FinishesOnCancel = longLease, true })
	for name, start := range map[string]func(*lab, *Broker, *fakeNode, *peer){
		"after Hold has returned": func(l *lab, b *Broker, n *fakeNode, p *peer) {
			l.succeedUnheard(b, n, p, coolingJob).join()
		},
		"of a job that is only recorded": func(l *lab, b *Broker, n *fakeNode, p *peer) {
			l.succeedUnheard(b, n, p, HoldOptions{Lease: longLease, Record: true}).join()
		},
		"while Hold reports a job without a period": func(l *lab, b *Broker, n *fakeNode, p *peer) {
			l.succeedUnheard(b, n, p, HoldOptions{Lease: longLease, Overdue: time.Hour})
			l.sleep(time.Second)
		},
		"while Hold reports": func(l *lab, b *Broker, n *fakeNode, p *peer) {
			l.succeedUnheard(b, n, p, scheduled)
			l.sleep(time.Second)
		},
		"before the work has ended": func(l *lab, b *Broker, n *fakeNode, p *peer) {
			h := l.startUnheard(b, n, p, scheduled)
			time.AfterFunc(time.Second, func() { h.finish <- nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.openExtended()
				start(l, b, n, p)
				closing := l.begin(closeOf(b))
				l.sleep(time.Minute)
				closing.wantPending()

				p = l.serveAgain(n)
				release := p.release("k", 7)
				p.send(answer(wire.OpRelease, release))
				closing.wantError()
				wantBetween(l, "Close", closing.took, time.Minute, time.Minute+2*backoffLongest)
				if Outcome(release.Ext.Outcome) != Succeeded {
					l.Errorf("got the release %+v", release.Ext)
				}
			})
		})
	}
}

func TestCloseWaitsNoLongerForAHandOver(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		leader := l.candidate(b, ElectOptions{Lease: longLease})
		p.grantClaim(wire.Fields{})
		<-leader.terms
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		leader.finish <- nil
		leader.wantError()
		l.begin(closeOf(b)).join().wantTook(closeTimeout)
	})
}

func TestCloseWaitsNoLongerForAFailure(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		h := l.startUnheard(b, n, p, coolingJob)
		h.finish <- os.ErrNotExist
		h.join()
		l.begin(closeOf(b)).join().wantTook(closeTimeout)
	})
}
