package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxCommands bounds the commands of one entry. With the longest keys and holder names, such an
// entry has a few hundred KiB.
const maxCommands = 1024

// phase says whether the next entry can be sealed.
type phase uint8

const (
	idle     phase = iota // it can
	inFlight              // the outcome of the last entry is not known yet
	landed                // the last entry is settled or given up, but Next is still to come
)

// flight is the entry that is being sealed or is in flight, and otherwise the last one.
//
// Invariant: at most one entry is in flight. While it is, proposals[i] says who waits for the result of
// entry.Commands[i], and the proposed acquires are exactly those in proposals. The entry lands once: settle or
// abandonEntry then handles each proposal and each held probe.
type flight struct {
	phase     phase
	entry     lock.Entry
	proposals []proposal
	probes    []probe  // held back until the entry lands
	lateBars  []string // see noteLateBar

	number   uint64        // how many entries were begun
	sealedAt time.Duration // of the last entry from seal
	lost     bool          // an entry's outcome was lost, and no entry has been applied since
}

// proposal says who waits for the result of one command. At most one of its fields is set.
type proposal struct {
	waiter  *waiter
	done    func(lock.Result, error) // of an order
	ofJob   *jobRequest
	request tokenRequest
}

func (p *proposal) isTokenRequest() bool {
	r := &p.request
	return r.session != nil || r.forced != nil || r.isUndelivered()
}

func (f *flight) idle() bool { return f.phase == idle }

func (f *flight) inFlight() bool { return f.phase == inFlight }

// room returns how many more commands fit into the entry.
func (f *flight) room() int { return maxCommands - len(f.entry.Commands) }

func (f *flight) full() bool { return f.room() <= 0 }

// unsettled returns the proposals of the entry in flight, or nil.
func (f *flight) unsettled() []proposal {
	if !f.inFlight() {
		return nil
	}
	return f.proposals
}

// begin starts an entry without commands.
func (f *flight) begin(now time.Duration) {
	f.number++
	f.entry.Elapsed = now
	f.entry.Commands = f.entry.Commands[:0]
	f.proposals = f.proposals[:0]
	f.lateBars = nil
}

// beginSingle starts an entry for applyAtOnce, and returns its one command. Such an entry is never in flight,
// so it needs no proposal.
func (f *flight) beginSingle(now time.Duration) *lock.Command {
	f.begin(now)
	return appendZero(&f.entry.Commands)
}

// addAcquire adds an empty command for the grant of a waiter. The caller fills it in.
func (f *flight) addAcquire(w *waiter) *lock.Command {
	appendZero(&f.proposals).waiter = w
	return appendZero(&f.entry.Commands)
}

// addTokenRequest is addAcquire for a release or renewal.
func (f *flight) addTokenRequest(r *tokenRequest) *lock.Command {
	appendZero(&f.proposals).request = *r
	return appendZero(&f.entry.Commands)
}

// addJobRequest adds the commands of a report or a declaration.
func (f *flight) addJobRequest(r *jobRequest) {
	appendZero(&f.proposals).ofJob = r
	f.entry.Commands = append(f.entry.Commands, r.command)
	if r.then != nil {
		f.addOrder(*r.then, nil)
	}
}

// addOrder adds a command of the node itself. done is nil if nobody needs its result.
func (f *flight) addOrder(cmd lock.Command, done func(lock.Result, error)) {
	appendZero(&f.proposals).done = done
	f.entry.Commands = append(f.entry.Commands, cmd)
}

// releases reports whether the entry that is being sealed has a holder's release of this grant.
func (f *flight) releases(key string, token uint64) bool {
	for i := range f.proposals {
		r := &f.proposals[i].request
		if r.token == token && r.key == key && !r.renews() && !r.revoke && !r.void {
			return true
		}
	}
	return false
}

// appendZero appends a zero element and returns it. Filling a large element in place saves copying it.
func appendZero[T any](list *[]T) *T {
	var zero T
	*list = append(*list, zero)
	return &(*list)[len(*list)-1]
}
