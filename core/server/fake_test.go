package server

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// fakeService is a Service whose answers are defined by the test. It records the requests.
type fakeService struct {
	onAcquire func(service.Sink, service.Acquire) // nil means that the acquire waits
	onRelease func(sink service.Sink, key string, token uint64)

	mu        sync.Mutex
	sinks     map[*service.Session]service.Sink
	requests  int         // number of requests
	recorded  []string    // renewals, cancels and names
	leader    string      // leader's address for new sessions; empty on a single server
	noLeader  bool        // new sessions get no leader
	holder    lock.Holder // of the latest session
	abandoned []string
	left      map[*service.Session]int
}

func (f *fakeService) Open(sink service.Sink, holder lock.Holder) *service.Session {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := new(service.Session)
	if f.sinks == nil {
		f.sinks = make(map[*service.Session]service.Sink)
		f.left = make(map[*service.Session]int)
	}
	f.sinks[c] = sink
	f.holder = holder
	if !f.noLeader {
		sink.Leader(f.leader)
	}
	return c
}

func (f *fakeService) handle(c *service.Session) service.Sink {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requests++
	return f.sinks[c]
}

func (f *fakeService) Acquire(c *service.Session, a service.Acquire) {
	if sink := f.handle(c); f.onAcquire != nil {
		f.onAcquire(sink, a)
	}
}

func (f *fakeService) Release(c *service.Session, key string, token uint64) {
	if sink := f.handle(c); f.onRelease != nil {
		f.onRelease(sink, key, token)
	}
}

func (f *fakeService) Renew(c *service.Session, key string, token uint64, lease time.Duration) {
	f.record(c, "renew %s %d %v", key, token, lease)
}

func (f *fakeService) Cancel(c *service.Session, key string, owner uint64) {
	f.record(c, "cancel %s %d", key, owner)
}

func (f *fakeService) Identify(c *service.Session, name string) { f.record(c, "identify %s", name) }

func (f *fakeService) record(c *service.Session, format string, args ...any) {
	f.handle(c)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.recorded = append(f.recorded, fmt.Sprintf(format, args...))
}

func (f *fakeService) Abandon(key string, token uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.abandoned = append(f.abandoned, fmt.Sprintf("%s %d", key, token))
}

func (f *fakeService) TokenRevoked(*service.Session) {}

func (f *fakeService) Leave(c *service.Session) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.left[c]++
}

func (f *fakeService) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requests
}

// sink waits until the only session is open, and returns its sink.
func (f *fakeService) sink() service.Sink {
	synctest.Wait()
	return f.anySink()
}

// anySink returns the sink of any session, or nil.
func (f *fakeService) anySink() service.Sink {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.sinks {
		return s
	}
	return nil
}

// answering returns a Service that confirms every release at once. Acquires wait until the
// test decides them.
func answering() *fakeService {
	return &fakeService{onRelease: func(sink service.Sink, key string, token uint64) {
		sink.Deliver(service.Answer{Outcome: service.Released, Key: key, Token: token})
	}}
}

// decide lets n acquires time out in one event.
func decide(sink service.Sink, n int) {
	for i := range n {
		sink.Deliver(service.Answer{Outcome: service.TimedOut, Key: "k", Owner: uint64(i)})
	}
	sink.Flush()
}

// grant grants a key from outside the session's goroutine.
func grant(sink service.Sink, key string, token uint64) {
	sink.Deliver(service.Answer{Outcome: service.Granted, Key: key, Token: token, Owner: token})
	sink.Flush()
}

// expectAbandoned checks which undelivered grants were released.
func (f *fakeService) expectAbandoned(t *testing.T, want ...string) {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.abandoned, want) {
		t.Errorf("released grants: got %q, want %q", f.abandoned, want)
	}
}
