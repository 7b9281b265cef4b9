package service

import (
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/bootclock"
)

// maxRound bounds how many waiters or keys are processed while the lock is held once. One round
// takes well under a millisecond; then other calls get their turn.
const maxRound = 256

// Proposer applies entries to the table of grants. The service calls its methods with its lock
// held. All times are elapsed times of the service (see Service.Now).
type Proposer interface {
	// Propose takes one entry, which it must not keep after it returns. If it applies the entry at
	// once, it returns the outcome and true. Otherwise it returns false, and another goroutine
	// reports the outcome with Service.Applied, Lost or Refused, and then calls Service.Next. These
	// calls are omitted if Follow or Elected is called first. At most one entry is in flight.
	Propose(e *lock.Entry) (out *lock.Outcome, done bool)
	// Current returns the key's grant at the given time, as of the last applied entry. The
	// grant's times are times of the service, even if the grant is older than the service.
	Current(key string, at time.Duration) (lock.Grant, bool)
	// Keys returns the keys that have a grant, in no order. Entries may be applied during the
	// iteration. A key whose grant begins or ends meanwhile may or may not be included.
	Keys() iter.Seq[string]
	// Len returns the number of grants and cooldowns.
	Len() int
	// Oldest returns the keys with the oldest grants, oldest first, at most limit.
	Oldest(limit int) []string
	// NextDeadline returns when the next lease expires or the grace period ends, whichever is
	// earlier. It returns false if there is neither.
	NextDeadline() (at time.Duration, ok bool)
}

// Limits are the admission limits (docs/PROTOCOL.md, section 4).
type Limits struct {
	WaitersPerKey int
	Waiters       int // in total
	Keys          int // active keys
	Acquires      int // acquires in flight
	Releases      int // releases and renewals in flight
}

// DefaultLimits returns the default limits of a single server.
func DefaultLimits() Limits {
	return Limits{
		WaitersPerKey: wire.DefaultWaitersPerKey,
		Waiters:       wire.DefaultWaiters,
		Keys:          wire.MaxKeysSingle,
		Acquires:      wire.MaxAcquiresInFlight,
		Releases:      wire.MaxReleasesInFlight,
	}
}

// Service grants, queues or rejects the requests of all sessions. Its methods can be called from
// any goroutine.
type Service struct {
	limits     Limits
	proposer   Proposer
	summarizer Summarizer // the proposer, or nil
	observer   Observer   // may be nil
	clustered  bool
	durable    bool
	immediate  bool // the proposer applies each entry at once
	maxGrants  int  // per entry

	// stateMu serializes changes of the serving state. A change takes and releases mu many times.
	stateMu sync.Mutex

	mu       sync.Mutex // guards the fields below
	clock    clock
	steady   steadyClock
	now      time.Duration     // the time of the current call; set by lock
	queues   map[string]*queue // by key; only keys with an undecided acquire
	unheld   int               // queues whose key has no grant
	reserved int               // the sum of queue.reserved
	spaces   spaces
	blocked  due.Queue[*queue] // queues that wait for the end of their key's grant
	parked   int               // parked waiters
	waits    due.Queue[*waiter]
	lengths  lengths      // of the queues
	arrivals list[waiter] // undecided acquires that have been parked, oldest first
	// cancelable finds the undecided acquires that a cancel can name.
	cancelable map[cancelID]cancelGroup
	gates      [gateCount]gate
	marks      marks  // keys that changed, for the console
	lastID     uint64 // of a waiter
	draining   bool
	sessions   list[Session] // those that know the latest leader are at the end
	// cond wakes blocked calls when a release slot is free, the serving state changes, a session
	// ends, the node starts to drain or an entry is settled.
	cond sync.Cond

	// Claims and stamps.
	claims         map[lock.Claim]*waiter // like cancelable
	attempts       attempts
	era, lastStamp uint64
	regroupEnd     time.Duration
	regroupDue     bool // a queue is blocked until regroupEnd

	// Observers.
	watches   map[string]*watchers
	watchEnds due.Queue[*watch]
	entries   uint64 // how many were sealed

	// Serving state.
	summary         lock.Summary // as of the last outcome
	announcedLevel  uint32       // to extended sessions; 0 while the node doesn't serve
	servingState    servingState
	leader          string        // the leader's client address, or "" if unknown
	leaderVersion   uint64        // incremented when sessions must receive the leader's address
	electedDeadline time.Duration // an elected node must serve by then
	retired         bool          // the node will never serve again
	toEnd           []*Session    // sessions to end, because a request of theirs can't be answered

	// The next entry.
	ready          list[queue] // the first waiter of each is granted
	tokenRequests  []tokenRequest
	orders         []order
	awaited        []lock.Command
	handovers      int          // queued releases that will also grant the key to a waiter
	queuedCommands atomic.Int64 // for QueuedCommands; only maintained in a cluster

	// Requests in flight.
	acquiring      int
	releasing      int // releases and renewals of sessions
	renewing       int // renewals among them
	forcedReleases int

	// The last entry.
	entry        lock.Entry
	proposals    []proposal // what to do with the result of each command of entry
	sealedAt     time.Duration
	busy         bool      // the next entry can't be sealed yet: one is in flight, or Next is still to come
	inFlight     bool      // the outcome of entry is not known yet
	outcomeLost  bool      // an entry's outcome was lost, and no entry has been applied since
	probes       []probe   // held back until entry is settled
	settledEntry EntryInfo // for the observer

	// The latest events for the observer. They are reused, so that reporting one allocates nothing.
	acquireEvent AcquireEvent
	releaseEvent ReleaseEvent

	// The current call. unlock flushes the dirty sessions and runs the callbacks.
	caller    *Session // flushes its own answers
	dirty     []*Session
	callbacks []func()

	// The timer.
	wakeAt time.Duration // when the timer goroutine runs next
	wake   chan struct{} // makes it run earlier; has capacity 1
	stop   chan struct{}
	done   chan struct{}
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
	// WallClock tells the time of day, for a simulation of clock steps. nil means time.Now.
	WallClock interface{ Now() time.Time }
}

// New starts a service. Close stops it.
func New(p Proposer, c Config) *Service {
	s := newService(p, c)
	go s.runTimer()
	return s
}

func newService(p Proposer, c Config) *Service {
	s := &Service{
		limits: c.Limits, proposer: p, observer: c.Observer, clustered: c.Clustered, immediate: !c.Clustered, durable: c.Durable,
		maxGrants:    maxRound,
		servingState: serving,
		clock:        newClock(bootclock.Suspended, c.WallClock),
		queues:       make(map[string]*queue),
		cancelable:   make(map[cancelID]cancelGroup),
		claims:       make(map[lock.Claim]*waiter),
		spaces:       spaces{rest: new(space)},
		watches:      make(map[string]*watchers),
		summary:      lock.New().Summary(),
		wakeAt:       never,
		wake:         make(chan struct{}, 1),
		stop:         make(chan struct{}),
		done:         make(chan struct{}),
	}
	if c.Clustered {
		s.servingState = following
		s.maxGrants = maxCommands
	}
	s.now = s.clock.now()
	s.steady.set(s.wallOffset(), s.now)
	s.summarizer, _ = p.(Summarizer)
	s.summarize()
	s.era = s.summary.Era
	s.cond.L = &s.mu
	s.gates[GateAcquires].limit = c.Limits.Acquires
	s.gates[GateKeys].limit = c.Limits.Keys
	s.gates[GateWaiters].limit = c.Limits.Waiters
	return s
}

// Now returns the time since the service started. Entries carry this time.
func (s *Service) Now() time.Duration {
	s.lock(nil)
	defer s.mu.Unlock()
	return s.now
}

// Drain rejects all unproposed acquires, and all later ones, with Busy. This works in every serving
// state. Releases and renewals continue to work.
func (s *Service) Drain() {
	s.mu.Lock()
	s.draining = true
	s.cond.Broadcast()
	s.mu.Unlock()
	for s.refuseRound() {
	}
}

// refuseRound rejects up to maxRound unproposed acquires with Busy.
func (s *Service) refuseRound() (more bool) {
	s.lock(nil)
	defer s.unlock()
	for range maxRound {
		w, ok := s.waits.First()
		switch q, blocked := s.blocked.First(); {
		case ok:
		case s.ready.len > 0:
			w = s.ready.first().waiters.first() // an acquire of a free key may have no deadline
		case blocked:
			w = q.waiters.first() // the same during Regroup
		default:
			return false
		}
		s.refuse(w, Busy, RefusedDraining)
	}
	return true
}

// Stats is a summary of the service's load.
type Stats struct {
	Held         int // grants
	Cooling      int // keys that cool down
	Waiters      int
	Observers    int
	LongestQueue int           // the largest number of waiters of one key
	OldestWait   time.Duration // age of the oldest waiter, or 0
	Overdue      time.Duration // how long ago the wait of an unanswered acquire has ended, or 0
	Acquires     int           // acquires in flight
	Releases     int           // releases and renewals in flight
	Renewals     int           // renewals among them
	Limits       Limits
	Draining     bool
	Gates        [gateCount]GateState
}

// Stats returns the current load. Its cost doesn't grow with the keys or waiters.
func (s *Service) Stats() Stats {
	s.lock(nil)
	defer s.mu.Unlock()
	cooling := 0
	if s.summarizer != nil {
		cooling = s.summarizer.Summary().Cooling // also on a follower
	}
	st := Stats{
		Held: max(0, s.proposer.Len()-cooling), Cooling: cooling, Waiters: s.parked, Observers: s.watchEnds.Len(), LongestQueue: s.lengths.longest, Overdue: s.overdueWait(),
		Acquires: s.acquiring, Releases: s.releasing, Renewals: s.renewing, Limits: s.limits, Draining: s.draining,
	}
	if w := s.arrivals.first(); w != nil {
		st.OldestWait = s.now - w.waitStart
	}
	for i, g := range s.gates {
		st.Gates[i] = GateState{Limit: g.limit, Use: g.use, Closed: g.closed}
	}
	return st
}

// Close stops the timer. Undecided requests get no answer.
func (s *Service) Close() {
	close(s.stop)
	<-s.done
}
