package coretest

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Outcome is the result of an operation as the client knows it.
type Outcome uint8

// The outcomes of an operation.
const (
	// Unknown means that the session ended first. The operation may or may not take effect, even later.
	Unknown Outcome = iota
	// Granted means that the client has the lock, with the operation's token.
	Granted
	// TimedOut and Busy mean that the acquire was certainly not granted.
	TimedOut
	Busy
	// Released means that this release ended the grant.
	Released
	// Renewed means that the grant lasts at least for the new lease.
	Renewed
	// NotCurrent means that the token is not the current one of the key.
	NotCurrent
	// Skipped means that the acquire's job has already succeeded in its period.
	Skipped
	// Observed means that an observer has received the holders.
	Observed
	// RecordedLate means that the lease had expired, but that the job's record has the release's success.
	RecordedLate
)

var outcomes = map[service.Outcome]Outcome{
	service.Granted: Granted, service.TimedOut: TimedOut, service.Busy: Busy,
	service.Released: Released, service.Renewed: Renewed, service.NotCurrent: NotCurrent,
	service.Skipped: Skipped, service.Observed: Observed,
}

// String returns the outcome's name.
func (o Outcome) String() string {
	return [...]string{
		"unknown", "granted", "timed out", "busy", "released", "renewed", "not current", "skipped", "observed", "late",
	}[o]
}

// moment is a point in the history.
type moment struct {
	seq int64 // unique and increasing; orders moments at the same time
	at  time.Duration
}

// Operation is one acquire, release or renewal of a client.
type Operation struct {
	Client int
	Key    string
	Node   string // the node that received the request
	Period int64  // the node's serving period; queues don't outlive it
	Owner  uint64 // unique for each acquire; 0 for other operations
	Wait   time.Duration
	Lease  time.Duration // 0 for a release
	Token  uint64        // granted, released or renewed

	claim    claim
	cooldown time.Duration // of a release
	inTime   bool          // a release says that its work ended within the lease
	reserves bool          // a renewal reserves the lock for its Lease
	stamp    wire.Stamp    // from the answers to a claim
	options  wire.Options

	observes bool         // it asks for the holders; otherwise it is like an acquire that is never granted
	watches  uint64       // with observes: it asks only about the grant with this token
	applied  uint64       // the ledger's last index when it asked
	seen     wire.Options // its answer
	stopped  bool         // its answer has a stop

	Outcome  Outcome
	call     moment // when the client sent the request
	accepted moment // when the service had accepted the request, or zero
	canceled moment // when the client canceled the acquire, or zero
	end      moment // when the client received the answer, or the session ended
}

func (o *Operation) acquire() bool { return o.Owner != 0 }
func (o *Operation) renewal() bool { return o.Owner == 0 && o.Lease != 0 }

// String formats the operation for failure messages.
func (o *Operation) String() string {
	what := fmt.Sprintf("release %d", o.Token)
	switch {
	case o.watches != 0:
		what = fmt.Sprintf("watch %d wait=%v count=%d stop=%t", o.watches, o.Wait, o.seen.Count, o.stopped)
	case o.observes:
		what = fmt.Sprintf("observe wait=%v holders=%v", o.Wait, o.seen.Holders.List())
	case o.options.Outcome != 0:
		what += fmt.Sprintf(" outcome=%d", o.options.Outcome)
	case o.acquire():
		what = fmt.Sprintf("acquire wait=%v lease=%v owner=%d", o.Wait, o.Lease, o.Owner)
		if c := o.claim; c.attempt > 0 {
			what += fmt.Sprintf(" claim=%x attempt=%d cancel=%t slots=%d", c.secret[:4], c.attempt, c.cancel, o.slots())
		}
		if o.options.Period != 0 {
			what += fmt.Sprintf(" start=%d end=%d", o.options.Start, o.options.PeriodEnd)
		} else if o.options.Schedule != "" {
			what += fmt.Sprintf(" start=%d schedule=%q again=%t", o.options.Start, o.options.Schedule, o.options.Again)
		}
		if o.canceled.seq != 0 {
			what += fmt.Sprintf(" canceled=%v", o.canceled.at)
		}
	case o.renewal():
		what = fmt.Sprintf("renew %d lease=%v reserves=%t stop=%t", o.Token, o.Lease, o.reserves, o.stopped)
	}
	return fmt.Sprintf("[%12v %12v] client %d, %s: %s %s -> %v %d", o.call.at, o.end.at, o.Client, o.Node, o.Key, what, o.Outcome, o.Token)
}

// History records the operations of all clients, with their outcomes.
type History struct {
	mu         sync.Mutex
	began      time.Time
	lastSeq    int64
	owners     uint64
	calls      map[uint64]time.Duration // when each acquire was sent, by owner
	operations []*Operation
	stops      []stopRequest
}

// NewHistory returns an empty history that starts now.
func NewHistory() *History {
	return &History{began: time.Now(), calls: make(map[uint64]time.Duration)}
}

func (h *History) now() moment {
	h.lastSeq++
	return moment{h.lastSeq, time.Since(h.began)}
}

// Begin records that a client sends an operation. It sets the owner of an acquire.
func (h *History) Begin(o *Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if o.Token == 0 {
		h.owners++
		o.Owner = h.owners
	}
	o.call = h.now()
	if o.claim.first.seq == 0 {
		o.claim.first = o.call
	}
	if o.acquire() {
		h.calls[o.Owner] = o.call.at
	}
	h.operations = append(h.operations, o)
}

// calledAt returns when the acquire with this owner was sent.
func (h *History) calledAt(owner uint64) (time.Duration, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	at, ok := h.calls[owner]
	return at, ok
}

// outcomeOf returns the outcome of an acquire, and whether it has ended.
func (h *History) outcomeOf(owner uint64) (outcome Outcome, ended bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.operations {
		if o.Owner == owner {
			return o.Outcome, o.end.seq != 0
		}
	}
	return Unknown, false
}

// Accept records that the service has accepted the operation.
func (h *History) Accept(o *Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o.accepted = h.now()
}

// setFields records the fields of an extended answer.
func (h *History) setFields(o *Operation, x *wire.Fields) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o.stamp, o.seen, o.stopped = cmp.Or(x.Stamp, o.stamp), x.Options, x.Stop
}

// Cancel records that the client cancels an acquire.
func (h *History) Cancel(o *Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o.canceled = h.now()
}

// End records the outcome of an operation. Only the first outcome counts.
func (h *History) End(o *Operation, outcome Outcome, token uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if o.end.seq != 0 {
		return
	}
	o.end = h.now()
	o.Outcome = outcome
	if o.acquire() {
		o.Token = token
	}
}

// Operations returns a copy of all operations, in the order in which clients sent them. The outcome
// of an unfinished operation is Unknown.
func (h *History) Operations() []Operation {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := make([]Operation, len(h.operations))
	for i, o := range h.operations {
		list[i] = *o
	}
	return list
}

// Count returns the number of operations with each outcome.
func (h *History) Count() map[Outcome]int {
	count := map[Outcome]int{}
	for _, o := range h.Operations() {
		count[o.Outcome]++
	}
	return count
}
