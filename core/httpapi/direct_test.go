package httpapi

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// slowLog is the log of a leader whose entries are committed only when the test says so.
type slowLog struct {
	*local.Proposer
	service  *service.Service
	inFlight atomic.Pointer[lock.Outcome]
}

func (l *slowLog) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	out, _ := l.Proposer.Propose(e)
	l.inFlight.Store(out)
	return nil, false
}

// commit commits entries until none is left.
func (l *slowLog) commit() {
	for out := l.inFlight.Swap(nil); out != nil; out = l.inFlight.Swap(nil) {
		l.service.Applied(out)
		l.service.Next()
	}
}

// commitOne commits the entry in flight. Like a replica, it gives callers a moment before the next entry.
func (l *slowLog) commitOne() {
	l.service.Applied(l.inFlight.Swap(nil))
	synctest.Wait()
	l.service.Next()
}

// startLeader starts a node with a slowLog. It serves on ln, or on pipes if that is nil.
func startLeader(t *testing.T, c Config, ln net.Listener) (*testNode, *slowLog) {
	log := &slowLog{Proposer: local.New(1)}
	w := &world{t: t}
	w.service = service.New(log, service.Config{Limits: service.DefaultLimits(), Clustered: true, Durable: true})
	log.service = w.service
	t.Cleanup(w.service.Close)
	w.service.Lead("a:1")
	w.setLeader("a")

	n := &testNode{world: w, id: "a", port: newPipes()}
	if ln == nil {
		ln = n.port
	}
	c.Service, c.Node, c.Cluster, c.Tokens = w.service, n, n, testTokens
	c.MaxConnections, c.Logger = cmp.Or(c.MaxConnections, testConnections), slog.New(slog.DiscardHandler)
	n.api = New(c)
	n.api.Serve(ln, func(err error) { t.Error(err) })
	t.Cleanup(func() {
		w.service.Follow("")
		n.api.Shutdown(context.Background())
	})
	return n, log
}

// duringCommits runs a test on both paths, at a leader with a slowLog.
func duringCommits(t *testing.T, test func(t *testing.T, n *testNode, log *slowLog, connect func() line)) {
	for name, connect := range map[string]func(*testNode) line{"fast": (*testNode).connect, "slow": (*testNode).connectSlow} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, log := startLeader(t, Config{}, nil)
				time.Sleep(service.Regroup) // until then, a new leader grants nothing to a waiter
				test(t, n, log, func() line { return connect(n) })
			})
		})
	}
}

// wantWithin is want for an answer that must arrive in time.
func (l line) wantWithin(limit time.Duration, status int) {
	l.t.Helper()
	l.SetReadDeadline(time.Now().Add(limit + time.Millisecond))
	l.want(status)
	l.SetReadDeadline(time.Time{})
}

// wantSilence checks that no answer arrives for a while.
func (l line) wantSilence(d time.Duration) {
	l.t.Helper()
	l.SetReadDeadline(time.Now().Add(d))
	early, _ := l.in.Peek(1)
	l.SetReadDeadline(time.Time{})
	if len(early) > 0 {
		l.t.Fatal("an answer has arrived too early")
	}
}

const (
	claimedTry     = `{"key": "k", "claim": "0123456789abcdef0123456789abcdef"}`
	patientAcquire = `{"key": "k", "claim": "0123456789abcdef0123456789abcdef", "wait": "1h"}`
)

func TestAnswerFollowsItsCommitHoweverLongThatTakes(t *testing.T) {
	duringCommits(t, func(t *testing.T, n *testNode, log *slowLog, connect func() line) {
		l := connect()
		for _, takes := range []time.Duration{time.Millisecond, maxUnattended, time.Second} {
			l.send(rawPost("acquire", patientAcquire))
			l.wantSilence(takes)
			log.commit()
			l.wantWithin(0, 200)
		}
		l.send(rawPost("release", `{"key": "k", "token": "1"}`))
		l.wantSilence(time.Millisecond)
		log.commit()
		l.wantWithin(0, 200)
		if waits := n.api.waits.Load(); waits != 0 {
			t.Errorf("%d requests still count as waiting", waits)
		}
	})
}

func TestRequestEndsAtItsDeadlineIfTheCommitHangs(t *testing.T) {
	duringCommits(t, func(t *testing.T, _ *testNode, _ *slowLog, connect func() line) {
		l := connect()
		l.send(rawPost("acquire", `{"key": "k"}`))
		l.wantSilence(answerTime - time.Millisecond)
		l.wantWithin(time.Millisecond, 503)
	})
}

func TestRevocationEndsAWaitDuringItsCommit(t *testing.T) {
	duringCommits(t, func(t *testing.T, n *testNode, _ *slowLog, connect func() line) {
		l := connect()
		l.send(rawPost("acquire", patientAcquire))
		n.api.SetTokens(testTokens[1:])
		l.wantWithin(maxUnattended, 401)
		l.send(rawPost("acquire", patientAcquire))
		l.want(401)
	})
}

func TestCallerThatLeavesBeforeItsEntryGetsNoGrant(t *testing.T) {
	duringCommits(t, func(t *testing.T, n *testNode, log *slowLog, connect func() line) {
		connect().send(rawPost("acquire", `{"key": "earlier"}`))
		l := connect()
		l.send(rawPost("acquire", patientAcquire))
		l.Close()
		synctest.Wait()
		log.commit()
		l = connect()
		l.send(rawPost("acquire", `{"key": "k"}`))
		log.commit()
		l.want(200)
	})
}

func TestCallerThatLeavesDuringAnElectionGetsNoGrant(t *testing.T) {
	duringCommits(t, func(t *testing.T, n *testNode, log *slowLog, connect func() line) {
		n.service.Elected()
		l := connect()
		l.send(rawPost("acquire", claimedTry))
		l.Close()
		synctest.Wait()
		n.service.Lead("a:1")
		synctest.Wait()
		log.commit()
		l = connect()
		l.send(rawPost("acquire", `{"key": "k"}`))
		log.commit()
		l.want(200)
	})
}

func TestAcquireThatADeposedLeaderHasNotProposedIsRepeated(t *testing.T) {
	duringCommits(t, func(t *testing.T, n *testNode, log *slowLog, connect func() line) {
		connect().send(rawPost("acquire", `{"key": "earlier"}`))
		l := connect()
		l.send(rawPost("acquire", patientAcquire))
		n.service.Follow("")
		log.inFlight.Store(nil)
		n.service.Lead("a:1")
		l.wantSilence(service.Regroup + retryPause)
		log.commit()
		l.wantWithin(0, 200)
	})
}

// The service blocks a copy of an acquire until it knows the outcome of the first.
func TestCopyThatTheServiceBlocksKeepsItsDeadline(t *testing.T) {
	duringCommits(t, func(t *testing.T, _ *testNode, _ *slowLog, connect func() line) {
		acquire := rawPost("acquire", claimedTry)
		connect().send(acquire)
		l := connect()
		l.send(acquire)
		l.wantWithin(answerTime, 503)
		l.wantClosedAfter(0)
	})
}

// A proxy sends the requests of several clients over one connection.
func TestEachRequestOfAConnectionHasItsOwnClientToken(t *testing.T) {
	onBothPaths(t, func(t *testing.T, _ *testNode, connect func() line) {
		l := connect()
		for _, step := range []struct {
			secret string
			status int
		}{{"app-secret", 410}, {"app-secreT", 401}, {"app-secreT", 401}, {"web-secret", 410}} {
			l.send(strings.Replace(rawPost("renew", `{"key": "k", "token": "1"}`), "app-secret", step.secret, 1))
			l.want(step.status)
		}
	})
}

// A grant is valid for its lease and for the time that its request has waited, so an inherited wait would allow two holders.
func TestGrantDoesNotInheritTheDelayOfAnEarlierRequest(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		l := connect()
		n.setLeader("")
		l.wantSilence(2 * leaderAge)
		l.send(rawPost("acquire", `{"key": "delayed", "wait": "1m"}`))
		l.wantSilence(time.Second)
		n.setLeader("a")
		l.want(200)

		l.send(rawPost("acquire", `{"key": "k", "lease": "10s"}`))
		_, grant := l.want(200)
		if !strings.Contains(grant, `"valid_ms":10000,`) {
			t.Errorf("got %s, want a grant that is valid for its lease", grant)
		}
	})
}

// panickingObserver panics at its first answer, once proceed is closed.
type panickingObserver struct {
	noObserver
	proceed     chan struct{}
	hasPanicked atomic.Bool
}

func (o *panickingObserver) HTTPAnswered(string, string, bool) {
	hasPanicked := o.hasPanicked.Swap(true)
	if !hasPanicked {
		<-o.proceed
		panic("a bug")
	}
}

func TestRequestBehindAPanicHasNoEffect(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k"}`).want(200, "token=1")
		observer := &panickingObserver{proceed: make(chan struct{})}
		n.api.Observer = observer
		l := n.connect()
		l.send(getReady, rawPost("release", `{"key": "k", "token": "1"}`))
		close(observer.proceed)
		l.wantClosedAfter(0)
		synctest.Wait()
		n.post("renew", `{"key": "k", "token": "1"}`).want(200)
	})
}
