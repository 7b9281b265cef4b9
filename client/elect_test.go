package client

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// clients/cases/holds.toml has the cases that all libraries share.

// candidate is a call of Elect whose leader's function ends when the test says so.
type candidate struct {
	*attempt
	terms  chan context.Context // gets the function's context each time that it starts
	finish chan error
}

func (l *lab) candidate(b *Broker, o ElectOptions) *candidate {
	c := &candidate{terms: make(chan context.Context, 1), finish: make(chan error, 1)}
	l.cleanup(func() { close(c.finish) }) // before begin, so that it follows the cancellation
	c.attempt = l.begin(func(ctx context.Context, a *attempt) {
		a.err = b.Elect(ctx, "k", o, func(ctx context.Context, _ *Ticket) error {
			c.terms <- ctx
			return <-c.finish
		})
	})
	return c
}

func TestALeaderThatIsShutDownReportsASuccessWhateverItReturns(t *testing.T) {
	errOwn := errors.New("the listener was closed")
	for name, c := range map[string]struct {
		shutDown func(*Broker, *candidate)
		want     []string
	}{
		"cancelled": {func(_ *Broker, c *candidate) { c.cancel() }, []string{"cancelled", "context canceled"}},
		"closed":    {func(b *Broker, _ *candidate) { go b.Close() }, []string{"closed"}},
	} {
		for _, result := range []error{nil, context.Canceled, errOwn} {
			t.Run(fmt.Sprint(name, " ", result), func(t *testing.T) {
				inLab(t, func(l *lab) {
					b, _, p := l.openExtended()
					leader := l.candidate(b, ElectOptions{Note: "10.0.0.1"})
					x := p.grantClaim(wire.Fields{}).Ext
					isService := x.Job && x.WarnAfter == wire.MaxWarnAfter
					if !isService || x.Wait != wire.MaxLongWait || x.Note != "10.0.0.1" {
						l.Errorf("got the acquire %+v", x)
					}
					c.shutDown(b, leader)
					<-(<-leader.terms).Done()
					p.wantNoRequests()

					leader.finish <- result
					release := p.release("k", 7)
					p.send(answer(wire.OpRelease, release))
					leader.wantError(c.want...)
					if Outcome(release.Ext.Outcome) != Succeeded || release.Ext.Errored {
						l.Errorf("got the release %+v", release.Ext)
					}
					if errors.Is(leader.err, errOwn) != errors.Is(result, errOwn) {
						l.Errorf("got %v", leader.err)
					}
				})
			})
		}
	}
}

func TestALeaderCampaignsAgainOnlyAfterItsFunctionHasEnded(t *testing.T) {
	for name, c := range map[string]struct {
		happen func(*cluster)
		want   lock.Ending
	}{
		"an admin's stop": {func(c *cluster) { c.stop("k") }, lock.Succeeded},
		"its maximum":     {func(*cluster) {}, lock.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, servers *cluster, b *Broker) {
				leader := l.candidate(b, ElectOptions{Maximum: time.Minute})
				c.happen(servers)
				<-(<-leader.terms).Done()
				l.sleep(5 * time.Second)
				synctest.Wait()
				if len(leader.terms) > 0 {
					l.Fatal("the function runs twice")
				}

				began := time.Now()
				leader.finish <- errors.New("the leader's own error")
				<-leader.terms
				wantBetween(l, "the pause", time.Since(began), campaignPause, campaignPause)
				leader.finish <- nil
				leader.wantError()
				servers.wantRuns("k", c.want, lock.Succeeded)
			})
		})
	}
}

func TestElectReturnsALeadersErrorThatLooksLikeItsOwn(t *testing.T) {
	for _, result := range []error{ErrLost, ErrStopped, ErrTimeout, context.Canceled} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			leader := l.candidate(b, ElectOptions{})
			leader.finish <- result
			if err := leader.join().err; !errors.Is(err, result) {
				l.Errorf("got %v, want %v", err, result)
			}
			c.wantRuns("k", lock.Failed)
		})
	}
}

func TestElectReturnsPermanentErrors(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		l.candidate(b, ElectOptions{Lease: time.Hour}).wantError("unsupported duration")
		outer := l.holdKeys(b, HoldOptions{}, "k")
		outer.wantWorking(true)
		wantKinds(l, b.Elect(outer.ctx, "k", ElectOptions{}, nil), "nested")

		standby := l.candidate(b, ElectOptions{})
		go b.Close()
		standby.wantError("closed")
	})
}
