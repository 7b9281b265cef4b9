package service

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Every acquire and release is answered or its session ends, with many concurrent sessions and
// frequent changes of the leader. Run it with -race.
func TestManySessionsWhileLeadershipChanges(t *testing.T) {
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			const sessions, rounds = 16, 100
			r := newFakeReplica(seed)
			stop := make(chan struct{})
			var replica, clients sync.WaitGroup
			replica.Go(func() { r.propose(stop) })
			replica.Go(func() { r.change(stop) })
			replica.Go(func() { r.operate(rand.New(rand.NewPCG(seed, 98)), stop) })
			for i := range uint64(sessions) {
				clients.Go(func() {
					rng := rand.New(rand.NewPCG(seed, i))
					for n := range uint64(rounds) {
						r.visit(t, rng, i*rounds+n)
					}
				})
			}
			clients.Wait()
			close(stop)
			replica.Wait()
			r.s.Retire()
			if n := r.forced.Load(); n != 0 {
				t.Errorf("seed %d: forced releases minus results: got %d, want 0", seed, n)
			}
			if err := r.s.check(); err != nil {
				t.Errorf("seed %d: inconsistent state: %v", seed, err)
			}
			if st := r.s.Stats(); st.Waiters != 0 || r.s.QueuedCommands() != 0 {
				t.Errorf("seed %d: %d waiters and %d commands left, want none", seed, st.Waiters, r.s.QueuedCommands())
			}
			r.s.Close()
		})
	}
}

// fakeReplica is a Proposer that reports outcomes from another goroutine, as core/replica does.
type fakeReplica struct {
	s      *Service
	rng    *rand.Rand   // only for the goroutine of propose
	forced atomic.Int64 // forced releases without a result

	outcome  sync.Mutex // held while an outcome or a new serving state is reported
	inFlight *lock.Entry

	mu      sync.Mutex
	machine *local.Proposer
	next    *lock.Entry
	kick    chan struct{}
}

func newFakeReplica(seed uint64) *fakeReplica {
	r := &fakeReplica{rng: rand.New(rand.NewPCG(seed, 99)), machine: local.New(1), kick: make(chan struct{}, 1)}
	r.s = New(r, Config{Limits: fill(Limits{Releases: 4, Renewals: 3}), Clustered: true})
	return r
}

func (r *fakeReplica) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next = &lock.Entry{Elapsed: e.Elapsed, Commands: slices.Clone(e.Commands)}
	select {
	case r.kick <- struct{}{}:
	default:
	}
	return nil, false
}

func (r *fakeReplica) Current(key string, at time.Duration) (lock.Grant, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.machine.Current(key, at)
}

func (r *fakeReplica) Keys() iter.Seq[string] {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Values(slices.Collect(r.machine.Keys()))
}

func (r *fakeReplica) Oldest(most int) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.machine.Oldest(most)
}

func (r *fakeReplica) Len() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.machine.Len()
}

func (r *fakeReplica) NextDeadline() (time.Duration, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.machine.NextDeadline()
}

func (r *fakeReplica) Summary() lock.Summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.machine.Summary()
}

func (r *fakeReplica) Read(f func(*lock.Machine)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.machine.Read(f)
}

// propose commits entries and reports their outcomes until stop is closed.
func (r *fakeReplica) propose(stop chan struct{}) {
	for {
		select {
		case <-r.kick:
		case <-stop:
			return
		}
		r.outcome.Lock()
		r.mu.Lock()
		e := r.next
		r.next = nil
		r.mu.Unlock()
		r.inFlight = e
		r.outcome.Unlock()
		if e != nil {
			r.commit(e)
		}
	}
}

func (r *fakeReplica) commit(e *lock.Entry) {
	report := r.s.Lost
	chance := r.rng.IntN(20)
	if chance > 1 {
		r.mu.Lock()
		out, _ := r.machine.Propose(e)
		copied := lock.Outcome{Results: slices.Clone(out.Results), Ended: slices.Clone(out.Ended)}
		r.mu.Unlock()
		if chance > 2 {
			report = func() { r.s.Applied(&copied) }
		}
	} else if chance == 0 {
		report = r.s.Refused
	}
	r.report(e, report)
	r.report(e, func() { r.inFlight = nil; r.s.Next() })
}

// report makes a call about an entry, unless the serving state has changed since the proposal.
func (r *fakeReplica) report(e *lock.Entry, call func()) {
	r.outcome.Lock()
	defer r.outcome.Unlock()
	if r.inFlight == e {
		call()
	}
}

// change keeps changing the serving state until stop is closed.
func (r *fakeReplica) change(stop chan struct{}) {
	rng := rand.New(rand.NewPCG(1, 2))
	for {
		to := []func(){
			func() { r.s.Follow("") }, func() { r.s.Follow("n2") }, r.s.Elected,
			func() { r.s.Lead("self") }, func() { r.s.Lead("self") },
		}[rng.IntN(5)]
		r.outcome.Lock()
		r.inFlight = nil
		r.mu.Lock()
		r.next = nil
		r.mu.Unlock()
		to()
		r.outcome.Unlock()
		select {
		case <-stop:
			return
		case <-time.After(time.Duration(rng.IntN(100)) * time.Millisecond):
		}
	}
}

// operate reads all keys, drops waiters and forces releases, like an operator.
func (r *fakeReplica) operate(rng *rand.Rand, stop chan struct{}) {
	r.s.Mark(true)
	var keys []string
	for {
		keys, _ = r.s.Marked(keys)
		r.s.Views(keys, func(Key) {})
		r.s.EachKey(func(k Key) {
			switch list, _ := r.s.Queue(k.Key, 0, 4); {
			case k.Held && rng.IntN(4) == 0:
				r.forced.Add(1)
				r.s.ForceRelease(k.Key, k.Token, func(bool, error) { r.forced.Add(-1) })
			case len(list) > 0 && rng.IntN(4) == 0:
				r.s.DropWaiter(k.Key, list[len(list)-1].ID)
			}
		})
		r.s.Longest(4)
		r.s.LongestHeld(4)
		select {
		case <-stop:
			return
		case <-time.After(time.Duration(rng.IntN(20)) * time.Millisecond):
		}
	}
}

// visit acquires, renews and releases a key in a new session. Sometimes it cancels or leaves early.
func (r *fakeReplica) visit(t *testing.T, rng *rand.Rand, owner uint64) {
	sink := &mailbox{answers: make(chan Answer, 8), end: make(chan struct{})}
	session := r.s.Open(sink, holder)
	defer r.s.Leave(session)
	key := fmt.Sprint(rng.IntN(4))
	r.s.Acquire(session, Acquire{Key: key, Owner: owner, Wait: time.Minute, Lease: time.Second})
	switch rng.IntN(10) {
	case 0:
		return
	case 1, 2:
		r.s.Cancel(session, key, owner)
	case 3:
		go r.s.Cancel(session, key, owner) // perhaps while its grant is in progress
	}
	a, ok := sink.next(t)
	if !ok || a.Outcome != Granted {
		return
	}
	time.Sleep(time.Duration(rng.IntN(10)) * time.Millisecond)
	if rng.IntN(10) == 0 {
		r.s.Abandon(key, a.Token)
		return
	}
	for range 2 {
		r.s.Renew(session, key, a.Token, time.Second)
	}
	r.s.Release(session, key, 0)
	r.s.Release(session, key, a.Token)
	for range 4 {
		if _, ok := sink.next(t); !ok {
			return
		}
	}
}

// mailbox is a sink whose answers a test reads.
type mailbox struct {
	answers chan Answer
	end     chan struct{}
}

func (m *mailbox) Deliver(a Answer)      { m.answers <- a }
func (m *mailbox) Flush()                {}
func (m *mailbox) Leader(string)         {}
func (m *mailbox) End(EndReason, string) { close(m.end) }

// next returns the next answer, or false if the session has ended.
func (m *mailbox) next(t *testing.T) (Answer, bool) {
	select {
	case a := <-m.answers:
		return a, true
	case <-m.end:
		return Answer{}, false
	case <-time.After(10 * time.Minute):
		t.Error("a request got no answer, and its session did not end")
		return Answer{}, false
	}
}
