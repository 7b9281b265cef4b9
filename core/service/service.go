package service

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/bootclock"
)

// maxRound bounds how many waiters or keys are processed while the lock is held once. One round
// takes well under a millisecond; then other calls get their turn.
const maxRound = 256

// Limits are the admission limits (docs/internals/PROTOCOL.md, section 4).
type Limits struct {
	WaitersPerKey int
	Waiters       int // in total
	Keys          int // active keys
	Acquires      int // acquires in flight
	Releases      int // releases in flight
	Renewals      int // renewals in flight
}

// DefaultLimits returns the default limits of a single server.
func DefaultLimits() Limits {
	return Limits{
		WaitersPerKey: wire.DefaultWaitersPerKey,
		Waiters:       wire.DefaultWaiters,
		Keys:          wire.MaxKeysSingle,
		Acquires:      wire.MaxAcquiresInFlight,
		Releases:      wire.MaxReleasesInFlight,
		Renewals:      wire.MaxRenewalsInFlight,
	}
}

// Service grants, queues or rejects the requests of all sessions. Its methods can be called from
// any goroutine.
//
// Its state is divided into parts, each with its invariant stated above its type. The methods of Service
// are the steps that involve several parts. All invariants hold whenever mu is free.
type Service struct {
	clustered bool
	durable   bool
	overload  OverloadObserver // may be nil
	immediate bool             // the proposer applies each entry at once

	// stateMu serializes changes of the serving state. A change takes and releases mu many times.
	stateMu sync.Mutex

	mu sync.Mutex // guards the fields below
	// cond wakes blocked calls when a release or renewal makes room, the serving state changes, a session
	// ends, the node starts to drain or an entry is settled.
	cond sync.Cond

	clock     clock          // the time of the current call
	role      role           // whether this node serves
	table     table          // the grants, as of the last applied entry
	sessions  sessions       // the open connections
	records   spares[waiter] // for the next acquires
	queues    queues         // the undecided acquires, by key
	claims    claims         // the same by claim
	cancels   cancelIndex    // the same by session, key and owner
	watches   watches        // the unanswered requests for the holders of a key
	evictions evictions      // the grants that an admin is ending
	signs     signs          // the watched runs in progress
	sources   sources        // where the holders have acquired their grants
	losses    losses         // explains grants that are not current
	backlog   backlog        // the commands that wait for the next entry
	flight    flight         // the entry in flight
	usage     usage          // all that counts towards a limit or a quota
	marks     marks          // the keys that changed, for the console
	events    reporter       // tells the Observer
	profile   profiler       // tells the contention profile
	out       outbox         // what the current call sends after it unlocks
	timer     timer          // wakes the service when something is due
}

// Config configures a Service.
type Config struct {
	Limits   Limits
	Observer Observer // may be nil
	// Clustered means that the service starts as a follower without a known leader, and serves
	// after Lead. Otherwise it serves from the start, and the Proposer must apply each entry at once.
	Clustered bool
	// Durable allows jobs with a period without Clustered, for a server that never restarts.
	Durable bool
	// Profile makes the service account for all waiting. Call CollectContention regularly.
	Profile bool
	// WallClock tells the time of day, for a simulation of clock steps. nil means time.Now.
	WallClock interface{ Now() time.Time }
	// Losses is told of each request for a lost grant. It may be nil.
	Losses LossObserver
	// Overload is told when a limit has an effect. It may be nil.
	Overload OverloadObserver
}

// New starts a service. Close stops it.
func New(p Proposer, c Config) *Service {
	s := newService(p, c)
	go s.timer.run(s.tick)
	return s
}

func newService(p Proposer, c Config) *Service {
	s := &Service{clustered: c.Clustered, durable: c.Durable, immediate: !c.Clustered, overload: c.Overload}
	s.cond.L = &s.mu
	s.clock = newClock(bootclock.Suspended, c.WallClock)
	s.clock.update()
	s.role = newRole(c.Clustered)
	s.table = newTable(p, &s.clock)
	s.sessions = sessions{out: &s.out}
	s.usage = newUsage(c.Limits, &s.table)
	s.queues = newQueues(&s.usage)
	s.claims = newClaims()
	s.cancels = make(cancelIndex)
	s.losses = newLosses(c.Losses, &s.table, &s.evictions, &s.out)
	s.evictions = newEvictions()
	s.watches = newWatches(&s.table, &s.usage, &s.losses, &s.evictions, &s.out)
	s.events = newReporter(c.Observer, &s.table, &s.clock)
	s.sources = make(sources)
	s.events.sources = s.sources
	s.events.calls = newCalls(c.Observer, &s.clock, &s.role, &s.claims)
	s.profile = profiler{table: &s.table, queues: &s.queues, clock: &s.clock, flight: &s.flight, backlog: &s.backlog}
	if c.Profile {
		s.profile.ledger = new(contention.Ledger)
		s.profile.interrupted.kept, s.profile.termBegan = marksKept, make(chan struct{}, 1)
	}
	if s.role.serves() {
		s.profile.startTerm()
	}
	s.timer = newTimer()
	s.summarize()
	s.claims.era = s.table.summary.Era
	return s
}

// Now returns the time since the service started. Entries carry this time.
func (s *Service) Now() time.Duration {
	s.lock(nil)
	defer s.mu.Unlock()
	return s.clock.now
}

// Close stops the timer. Undecided requests get no answer.
func (s *Service) Close() { s.timer.close() }

// lock starts a call of session c, or of no session if c is nil. It reads the clock for the whole call.
// A call that changes nothing may end with mu.Unlock instead of unlock.
func (s *Service) lock(c *Session) {
	s.mu.Lock()
	s.out.caller = c
	s.clock.update()
}

// unlock ends a call. It updates what follows from the state as a whole: the gates, the timer and the size of
// the next entry. Then it releases the lock, and sends what the call has left in the outbox.
func (s *Service) unlock() {
	s.usage.updateGates(&s.events)
	s.timer.wakeBy(s.nextDue())
	if s.clustered {
		s.backlog.publishSize(s.queues.ready.len)
	}
	s.out.unlockAndSend(&s.mu)
}

// inRounds calls round under the lock until it has no more to do. Other calls run in between.
func (s *Service) inRounds(round func() (more bool)) {
	for more := true; more; {
		s.lock(nil)
		more = round()
		s.unlock()
	}
}

// wait lets other calls run until cond wakes the call of session c.
func (s *Service) wait(c *Session) {
	if sink, ok := c.sink.(BlockingSink); ok {
		sink.WillBlock()
	}
	s.out.caller = nil
	s.cond.Wait()
	s.out.caller = c
	s.clock.update()
}
