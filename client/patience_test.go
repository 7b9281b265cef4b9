package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// hiddenLeader is an address that clients reach only through a load balancer.
const hiddenLeader = "hidden:1"

// slowLeader serves as the leader addr. It accepts each request after a delay.
func slowLeader(addr string, delay func() time.Duration) func(*peer) {
	return func(p *peer) {
		p.challengeAny()
		p.state = stateOf(production, true)
		p.send(leaderIs(addr))
		for r, ok := p.read(); ok; r, ok = p.read() {
			if r.Op != wire.OpCancel {
				reply := replyTo(r.Op, r)
				time.AfterFunc(delay(), func() { p.send(reply) })
			}
		}
	}
}

// busyDisk returns the delays of a disk that never rests. A request waits for the sync in progress and for its own.
// Every seventh sync is one that the leader needs for itself.
func busyDisk(sync time.Duration) func() time.Duration {
	began := time.Now()
	return func() time.Duration {
		own := int(time.Since(began)/sync) + 1
		if own%7 == 0 {
			own++
		}
		return time.Duration(own+1)*sync - time.Since(began)
	}
}

func TestJobsKeepRunningWhileEachSyncTakes2300Milliseconds(t *testing.T) {
	// "ticketing run" renews after a quarter of the lease, and stops its job when a fifth is left.
	const renewAfter, stopsAt = DefaultHoldLease / 4, DefaultHoldLease / 5
	for _, leader := range []string{testAddr, hiddenLeader} {
		inLab(t, func(l *lab) {
			l.node(testAddr).auto = slowLeader(leader, busyDisk(2300*time.Millisecond))
			var jobs []*holdCall
			for i := range 4 {
				jobs = append(jobs, l.holdKeys(l.broker(), HoldOptions{RenewAfter: renewAfter}, fmt.Sprint("job", i)))
				l.sleep(time.Second)
			}
			l.sleep(20 * time.Second)
			for range 90 {
				for _, job := range jobs {
					job.wantWorking(true)
					wantBetween(l, "rest of the lease at "+leader, job.locks[0].Remaining(), stopsAt, DefaultHoldLease)
				}
				l.sleep(500 * time.Millisecond)
			}
		})
	}
}

func TestHoldLearnsHowLongASlowLeaderNeeds(t *testing.T) {
	const delay = 6 * time.Second
	for _, leader := range []string{testAddr, hiddenLeader} {
		inLab(t, func(l *lab) {
			l.node(testAddr).auto = slowLeader(leader, func() time.Duration { return delay })
			b, try := l.broker(), HoldOptions{Try: true, Lease: 200 * time.Second}
			first := l.holdKeys(b, try, "first")
			l.sleep(3 * delay)
			first.wantWorking(true)
			second := l.holdKeys(b, try, "second")
			l.sleep(delay)
			second.wantWorking(true)
		})
	}
}

// afterAnswer returns a broker behind a load balancer, whose leader has answered an acquire after a delay.
func (l *lab) afterAnswer(delay time.Duration) (*Broker, *fakeNode, *peer) {
	n := l.node(testAddr)
	b := l.broker()
	p := n.balancedTo(hiddenLeader)
	a := l.acquire(b, "earlier", 0)
	n.set(func(n *fakeNode) { n.refuse = true })
	l.sleep(delay)
	p.send(grant(p.acquire("earlier"), 1))
	a.wantTicket()
	n.set(func(n *fakeNode) { n.refuse = false })
	return b, n, p
}

// balancedTo answers the next connection as the leader, which has another address.
func (n *fakeNode) balancedTo(leader string) *peer {
	p := n.session(leaderIs(leader))
	p.state = stateOf(production, true)
	p.settle()
	return p
}

func TestASlowLeaderThatFreezesIsLeftAsSoonAsAFastOne(t *testing.T) {
	for _, delay := range []time.Duration{0, 4 * time.Second} {
		inLab(t, func(l *lab) {
			b, n, _ := l.afterAnswer(delay)
			l.holdKeys(b, HoldOptions{}, "k")
			for range 5 {
				n.balancedTo(hiddenLeader)
			}
			frozeAt := time.Now()
			n.accept() // the first dial reaches the frozen node again
			const soonest = searchSilence + firstHandshakeDelay + handshakeDelayStep
			n.balancedTo("successor:1").acquire("k")
			wantBetween(l, "time until the successor was asked", time.Since(frozeAt), soonest, soonest+2*searchStep)
		})
	}
}

func TestPatienceLastsFromASlowAnswerUntilAFastOne(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.afterAnswer(4 * time.Second)
		h := l.holdKeys(b, HoldOptions{}, "slow")
		n.balancedTo(hiddenLeader).wantClosed(true)
		p.send(replyTo(wire.OpAcquire, p.acquire("slow")))
		h.wantWorking(true)

		release := l.release(b, "other", 7)
		p.send(replyTo(wire.OpRelease, p.next()))
		release.wantError()
		l.holdKeys(b, HoldOptions{}, "k")
		n.balancedTo(hiddenLeader).acquire("k")
	})
}

func TestPatienceDelaysNoOverdueRenewal(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, dead := l.open()
		l.holdKeys(b, HoldOptions{}, "k")
		dead.send(grant(dead.acquire("k"), 7))
		slow := dead.renewal("k", 7)
		l.sleep(4 * time.Second)
		dead.send(answer(wire.OpRenew, slow))
		dead.renewal("k", 7)
		sentAt := time.Now()
		n.session(singleReady).renewal("k", 7)
		wantBetween(l, "time until the renewal was resent", time.Since(sentAt), 0, DefaultHoldLease/3+minSweepInterval)
	})
}
