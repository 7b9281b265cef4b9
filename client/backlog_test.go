package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// limitedServer is a model of a server with a limited rate. It commits one entry at a time, with the requests that
// have arrived by then. It handles a session's requests in order, and never grants the key "held".
type limitedServer struct {
	perRequest time.Duration
	perCommit  atomic.Int64 // in nanoseconds
	arrived    chan arrival

	mu       sync.Mutex
	lockedAt map[string]time.Time
	freedAt  map[string]time.Time
}

type arrival struct {
	wire.Request
	from *peer
}

const maxEntry = 1024

// limitedServer serves pairs acquires and releases a second, as a cluster's leader or as a single server.
func (l *lab) limitedServer(addr string, ready wire.Reply, pairs int) *limitedServer {
	s := &limitedServer{perRequest: time.Second / time.Duration(2*pairs), arrived: make(chan arrival, 1<<14)}
	s.lockedAt, s.freedAt = map[string]time.Time{}, map[string]time.Time{}
	ctx, stop := context.WithCancel(context.Background())
	var committer sync.WaitGroup
	committer.Go(func() { s.commit(ctx) })
	l.cleanup(committer.Wait)
	l.cleanup(stop)
	l.node(addr).auto = func(p *peer) {
		p.state, p.probes = &wire.Fields{Level: wire.BaseLevel, Serving: true}, true
		p.challengeAny()
		p.send(ready)
		for r, ok := p.read(); ok; r, ok = p.read() {
			s.arrived <- arrival{r, p}
		}
	}
	return s
}

func (s *limitedServer) commit(ctx context.Context) {
	for {
		var entry []arrival
		select {
		case first := <-s.arrived:
			entry = append(entry, first)
		case <-ctx.Done():
			return
		}
		for len(s.arrived) > 0 && len(entry) < maxEntry {
			entry = append(entry, <-s.arrived)
		}
		time.Sleep(time.Duration(s.perCommit.Load()) + time.Duration(len(entry))*s.perRequest)
		replies := map[*peer][]byte{}
		for _, r := range entry {
			if reply, isAnswered := s.apply(r.Request); isAnswered {
				replies[r.from] = reply.Append(replies[r.from])
			}
		}
		for p, data := range replies {
			p.c.Write(data)
		}
	}
}

func (s *limitedServer) apply(r wire.Request) (reply wire.Reply, isAnswered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case r.Op == wire.OpRelease && r.Token == 0:
		return answer(wire.OpNotCurrent, r), true
	case r.Key == "held" && r.Op == wire.OpCancel:
		return answer(wire.OpTimeout, r), true
	case r.Key == "held", r.Op == wire.OpCancel && r.Ext == nil: // the latter's acquire was granted
		return reply, false
	case r.Op == wire.OpAcquire:
		s.lockedAt[r.Key] = time.Now()
		return grant(r, r.Owner), true
	case r.Op == wire.OpRenew:
		return answer(wire.OpRenew, r), true
	}
	s.freedAt[r.Key] = time.Now()
	r.Token = max(r.Token, 1) // a cancel has none
	return answer(wire.OpRelease, r), true
}

// load makes calls for new keys, and records their results.
type load struct {
	call func(key string) error

	running    sync.WaitGroup
	keys       int
	mu         sync.Mutex
	succeeded  int
	failures   []error
	returnedAt map[string]time.Time
}

// offer starts rate calls a second for d. It returns how many calls have succeeded meanwhile.
func (o *load) offer(rate int, d time.Duration) (succeeded int) {
	const step = 20 * time.Millisecond
	before := o.successes()
	for range d / step {
		o.start(rate / int(time.Second/step))
		time.Sleep(step)
	}
	return o.successes() - before
}

func (o *load) start(calls int) {
	for range calls {
		o.keys++
		key := fmt.Sprint("k", o.keys)
		o.running.Go(func() {
			err := o.call(key)
			o.mu.Lock()
			defer o.mu.Unlock()
			o.returnedAt[key] = time.Now()
			if err != nil {
				o.failures = append(o.failures, err)
				return
			}
			o.succeeded++
		})
	}
}

func (o *load) successes() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.succeeded
}

func newLoad(call func(key string) error) *load {
	return &load{call: call, returnedAt: map[string]time.Time{}}
}

func holdBriefly(ctx context.Context, b *Broker, key string, o HoldOptions) error {
	return b.Hold(ctx, []string{key}, o, func(context.Context, []*Ticket) error { return nil })
}

func holdsWith(b *Broker, o HoldOptions) *load {
	return newLoad(func(key string) error { return holdBriefly(context.Background(), b, key, o) })
}

var handlerOptions = HoldOptions{Wait: 200 * time.Millisecond}

func TestAnOverloadedServerKeepsDoingUsefulWork(t *testing.T) {
	// A server this small needs few calls. The waits and the limit on pending acquires are scaled to fit it.
	const capacity, wait, pending = 100, 500 * time.Millisecond, 100
	withShortWait := func(b *Broker) *load { return holdsWith(b, HoldOptions{Wait: wait}) }
	for name, test := range map[string]struct {
		ready wire.Reply
		load  func(*Broker) *load
	}{
		"short wait on a cluster":       {leaderReady, withShortWait},
		"short wait on a single server": {singleReady, withShortWait},
		"deadline of the context": {leaderReady, func(b *Broker) *load {
			return newLoad(func(key string) error {
				ctx, cancel := context.WithTimeout(context.Background(), wait)
				defer cancel()
				return holdBriefly(ctx, b, key, HoldOptions{})
			})
		}},
		"acquire without a claim": {singleReady, func(b *Broker) *load {
			return newLoad(func(key string) error {
				ticket, err := b.Acquire(context.Background(), key, time.Second, DefaultLease, 0)
				if err != nil {
					return err
				}
				return ticket.Release(context.Background())
			})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				server := l.limitedServer(testAddr, test.ready, capacity)
				bystander, err := l.broker().Lock(l.Context(), []string{"bystander"}, LockOptions{Maximum: NoMaximum})
				wantKinds(l, err)
				defer bystander.Release()
				calls := test.load(l.broker(func(c *Config) { c.MaxPending = pending }))

				calls.offer(10*capacity, 3*time.Second)
				useful := calls.offer(10*capacity, 2*time.Second) / 2
				wantBetween(l, "bystander's lease", bystander.Tickets()[0].Remaining(), DefaultHoldLease/3, never)
				calls.offer(capacity/2, 3*time.Second)
				normal := calls.offer(capacity/2, time.Second)
				l.Logf("%d useful calls a second, then %d", useful, normal)
				if useful < capacity/2 || normal < capacity/2*9/10 {
					l.Errorf("%d useful calls a second under overload, and %d afterward", useful, normal)
				}
				calls.running.Wait()
				server.wantKeysFreed(l, calls)
			})
		})
	}
}

// wantKeysFreed checks that each key of calls was free at most 5 seconds after its call had returned.
func (s *limitedServer) wantKeysFreed(l *lab, calls *load) {
	l.Helper()
	const limit = 5 * time.Second
	l.sleep(limit)
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, returned := range calls.returnedAt {
		if s.freedAt[key].Before(s.lockedAt[key]) || s.freedAt[key].Sub(returned) > limit {
			l.Fatalf("%s: locked at %s, returned at %s, freed at %s", key, s.lockedAt[key], returned, s.freedAt[key])
		}
	}
}

func TestAcquiresWithoutATimeLimitDoNotOutrunTheirReleases(t *testing.T) {
	inLab(t, func(l *lab) {
		server := l.limitedServer(testAddr, singleReady, 200)
		var failedReleases atomic.Int64
		calls := holdsWith(l.broker(func(c *Config) {
			c.MaxPending = 512
			c.Events = func(e Event) {
				if e.Kind == EventRelease && e.Err != nil {
					failedReleases.Add(1)
				}
			}
		}), HoldOptions{})
		calls.start(2000)
		calls.running.Wait()
		if len(calls.failures) > 0 || failedReleases.Load() > 0 {
			l.Errorf("%d calls and %d releases have failed", len(calls.failures), failedReleases.Load())
		}
		server.wantKeysFreed(l, calls)
	})
}

func TestShortWaitsSurviveABurstAndAStallOfAHealthyServer(t *testing.T) {
	for name, test := range map[string]struct {
		ready   wire.Reply
		options HoldOptions
		stall   time.Duration
	}{
		"burst":          {singleReady, handlerOptions, 0},
		"stall":          {leaderReady, handlerOptions, 2 * time.Second},
		"stall of tries": {singleReady, HoldOptions{Try: true}, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				server := l.limitedServer(testAddr, test.ready, 50_000)
				calls := holdsWith(l.broker(), test.options)
				calls.offer(50, time.Second)
				server.perCommit.Store(int64(test.stall))
				calls.start(300)
				l.sleep(time.Millisecond)
				server.perCommit.Store(int64(20 * time.Millisecond))
				calls.running.Wait()
				if len(calls.failures) > 0 {
					l.Errorf("%d calls have failed, such as: %v", len(calls.failures), calls.failures[0])
				}
			})
		})
	}
}

func TestShortWaitsGetThroughABurstThatFitsIntoTheirGrace(t *testing.T) {
	inLab(t, func(l *lab) {
		l.limitedServer(testAddr, leaderReady, 2000)
		calls := holdsWith(l.broker(), handlerOptions)
		calls.start(2000)
		calls.running.Wait()
		if len(calls.failures) > 0 {
			l.Errorf("%d calls have failed, such as: %v", len(calls.failures), calls.failures[0])
		}
	})
}

// overload leaves the session to p with a late answer, and many acquires without one.
func (l *lab) overload(b *Broker, p *peer) {
	var first wire.Request
	for i := range 2 * largeBacklog {
		l.acquire(b, fmt.Sprint("k", i), 0)
		if r := p.next(); i == 0 {
			first = r
		}
	}
	l.sleep(immediateTimeout + time.Second)
	p.send(answer(wire.OpTimeout, first))
	p.settle()
	p.pending = nil
}

func TestACallThatWasHeldBackSaysSoAndIsNeverSent(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		l.overload(b, p)
		call := l.acquire(b, "late", time.Second)
		call.wantError("timeout", "client capacity")
		call.wantTook(time.Second)
		wantText(l, call.err, "not keeping up")

		cancelled := l.acquire(b, "late", time.Second)
		cancelled.cancel()
		cancelled.wantError("cancelled", "context canceled")
		cancelled.wantTook(0)
		p.wantNoRequests()

		l.begin(func(ctx context.Context, a *attempt) { a.err = holdBriefly(ctx, b, "patient", HoldOptions{}) })
		p.acquire("patient")
	})
}

func TestACallThatWasHeldBackGoesToANewLeaderAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		b, first, second := l.list()
		old, next := first.join(production, "a:1"), second.join(production, "a:1")
		l.overload(b, old)
		l.acquire(b, "late", 5*time.Second)
		l.sleep(2 * time.Second)
		elected := time.Now()
		next.send(leaderIs("b:1"))
		next.announce(production, true)
		next.send(leaderIs("b:1"))
		next.acquire("late")
		wantBetween(l, "delay", time.Since(elected), 0, 0)
	})
}

func TestWaitersWithoutAClaimAreNoOverload(t *testing.T) {
	inLab(t, func(l *lab) {
		l.limitedServer(testAddr, singleReady, 50_000)
		b := l.broker()
		wantKinds(l, b.WaitReady(l.Context()))
		for range 500 {
			l.acquire(b, "held", time.Minute)
		}
		ctx, cancel := context.WithTimeout(l.Context(), 50*time.Millisecond)
		defer cancel()
		_, err := b.Acquire(ctx, "held", time.Minute, DefaultLease, 0)
		if !errors.Is(err, ErrCancelled) {
			l.Fatal(err)
		}
		wantKinds(l, holdBriefly(l.Context(), b, "free", handlerOptions))
	})
}

func TestManyLocksSurviveADiskThatIsSuddenlySlow(t *testing.T) {
	for _, test := range []struct {
		sync  time.Duration
		locks int
	}{{time.Second, 2000}, {1500 * time.Millisecond, 1334}} {
		inLab(t, func(l *lab) {
			server := l.limitedServer(testAddr, leaderReady, 50_000)
			b := l.broker()
			ctx, stop := context.WithCancel(l.Context())
			holders := newLoad(func(key string) error {
				return b.Hold(l.Context(), []string{key}, HoldOptions{}, func(context.Context, []*Ticket) error {
					<-ctx.Done()
					return nil
				})
			})
			holders.start(test.locks)
			l.sleep(6 * time.Second)
			server.perCommit.Store(int64(test.sync))
			l.sleep(35 * time.Second)
			server.perCommit.Store(0)
			stop()
			holders.running.Wait()
			if len(holders.failures) > 0 {
				l.Errorf("%s: %d locks were lost", test.sync, len(holders.failures))
			}
		})
	}
}

func TestReleasesThatAreGivenUpAreLogged(t *testing.T) {
	inLab(t, func(l *lab) {
		var log bytes.Buffer
		b := l.broker(func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		compensate := func(count int) {
			b.mu.Lock()
			for i := range count {
				b.compensate("k", uint64(i+1), b.clock.mono())
			}
			b.unlock()
			l.sleep(unreleasedWarningPause)
			synctest.Wait()
		}
		compensate(maxCompensations + 1)
		compensate(1)
		b.Close()
		wantText(l, errors.New(log.String()), `key=k error="too many releases are pending" total=1`,
			fmt.Sprint("total=", maxCompensations+2))
		if warnings := strings.Count(log.String(), "may stay locked until its lease ends"); warnings != 2 {
			l.Errorf("%d warnings, want 2", warnings)
		}
	})
}

// holdsWithin returns calls that have no grace, because their context ends after d.
func holdsWithin(b *Broker, d time.Duration) *load {
	return newLoad(func(key string) error {
		ctx, cancel := context.WithTimeout(context.Background(), d)
		defer cancel()
		return holdBriefly(ctx, b, key, HoldOptions{})
	})
}

// burst makes many calls at once, and returns how many have failed.
func (o *load) burst(calls int) (failed int) {
	before := len(o.failures)
	o.start(calls)
	o.running.Wait()
	return len(o.failures) - before
}

func TestBurstsOnAHealthyServerDoNotProlongAnOverload(t *testing.T) {
	inLab(t, func(l *lab) {
		server := l.limitedServer(testAddr, leaderReady, 50_000)
		b := l.broker()
		calls := holdsWithin(b, 200*time.Millisecond)
		calls.burst(1)
		server.perCommit.Store(int64(2 * time.Second))
		stalled := holdsWith(b, handlerOptions)
		stalled.start(2 * largeBacklog)
		l.sleep(time.Millisecond)
		server.perCommit.Store(int64(10 * time.Millisecond))
		stalled.running.Wait()
		for range calmTime/time.Second + 1 {
			calls.burst(300)
			l.sleep(time.Second)
		}
		if failed := calls.burst(300); failed > 0 {
			l.Errorf("%d calls have failed long after the stall", failed)
		}
	})
}

func TestWaitsThatEndWithoutAClaimAreNoOverload(t *testing.T) {
	inLab(t, func(l *lab) {
		server := l.limitedServer(testAddr, singleReady, 50_000)
		server.perCommit.Store(int64(10 * time.Millisecond))
		b := l.broker()
		calls := holdsWithin(b, 200*time.Millisecond)
		calls.burst(1)
		waiters := newLoad(func(string) error {
			_, err := b.Acquire(l.Context(), "held", time.Second, DefaultLease, 0)
			return err
		})
		waiters.burst(2 * largeBacklog)
		if failed := calls.burst(300); failed > 0 {
			l.Errorf("%d calls for free keys have failed", failed)
		}
	})
}

func TestAVeryShortCallIsOfferedAgainAfterAHiccup(t *testing.T) {
	inLab(t, func(l *lab) {
		server := l.limitedServer(testAddr, singleReady, 50_000)
		b := l.broker()
		patient := holdsWith(b, HoldOptions{})
		patient.burst(1)
		server.perCommit.Store(int64(30 * time.Millisecond))
		patient.start(2 * largeBacklog)
		l.sleep(25 * time.Millisecond)
		server.perCommit.Store(0)
		if failed := holdsWithin(b, 50*time.Millisecond).burst(1); failed > 0 {
			l.Error("the call has failed, although the server was back after 5 ms")
		}
		patient.running.Wait()
	})
}
