package service

import (
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/lock"
)

// backlog has the commands that wait for the next entry. Grants are not among them: seal chooses those from the
// ready queues.
//
// Invariant: commands leave each list in the order in which they came, except that a release and a renewal of different
// keys may pass each other. So the requests for a token are answered in order. The backlog is empty while the node
// doesn't serve.
type backlog struct {
	tokenRequests []tokenRequest
	orders        []order
	jobRequests   []*jobRequest
	notes         []lock.Command // about starts of jobs that got no grant; nobody waits for their results

	handovers int          // queued releases that will also grant the key to a waiter; only counted in a cluster
	size      atomic.Int64 // for QueuedCommands; only maintained in a cluster
}

func (b *backlog) empty() bool {
	return len(b.tokenRequests)+len(b.orders)+len(b.jobRequests)+len(b.notes) == 0
}

func (b *backlog) addTokenRequest(r *tokenRequest) { b.tokenRequests = append(b.tokenRequests, *r) }

// takeTokenRequests removes up to the given numbers of renewals and releases, and calls take for each in their order.
// A request stays if an earlier one for its key stays.
func (b *backlog) takeTokenRequests(renewals, releases int, take func(*tokenRequest)) {
	var keysLeft map[string]bool
	left := b.tokenRequests[:0]
	for i := range b.tokenRequests {
		r, room := &b.tokenRequests[i], &releases
		if r.renews() {
			room = &renewals
		}
		if *room > 0 && !keysLeft[r.key] {
			*room--
			take(r)
			continue
		}
		if keysLeft == nil {
			keysLeft = make(map[string]bool)
		}
		keysLeft[r.key] = true
		left = append(left, *r)
	}
	clear(b.tokenRequests[len(left):])
	b.tokenRequests, b.handovers = left, 0
}

// addNote queues a note for a job's record. It drops the note if lock.MaxJobs notes are queued.
func (b *backlog) addNote(cmd lock.Command) {
	if len(b.notes) < lock.MaxJobs {
		b.notes = append(b.notes, cmd)
	}
}

// moveJobCommands moves up to maxRound job requests, and as many notes, to the entry that is being sealed.
func (b *backlog) moveJobCommands(f *flight) {
	if len(b.jobRequests)+len(b.notes) == 0 {
		return
	}
	n := min(len(b.jobRequests), maxRound)
	for _, r := range b.jobRequests[:n] {
		f.addJobRequest(r)
	}
	b.jobRequests = drop(b.jobRequests, n)

	n = min(len(b.notes), maxRound)
	for _, cmd := range b.notes[:n] {
		f.addOrder(cmd, nil)
	}
	b.notes = drop(b.notes, n)
}

// takeAll empties the backlog, and returns the commands that somebody waits for.
func (b *backlog) takeAll() ([]tokenRequest, []order, []*jobRequest) {
	requests, orders, ofJobs := b.tokenRequests, b.orders, b.jobRequests
	b.tokenRequests, b.orders, b.jobRequests, b.notes, b.handovers = nil, nil, nil, nil, 0
	return requests, orders, ofJobs
}

func (b *backlog) publishSize(readyQueues int) {
	b.size.Store(int64(len(b.orders) + len(b.jobRequests) + len(b.tokenRequests) + b.handovers + readyQueues))
}

// QueuedCommands returns the approximate number of commands in the next entry. A release that will grant
// the key to a waiter counts as two. QueuedCommands takes no lock.
func (s *Service) QueuedCommands() int { return int(s.backlog.size.Load()) }

// drop removes the first n elements. It keeps the memory of the slice.
func drop[T any](list []T, n int) []T {
	rest := copy(list, list[n:])
	clear(list[rest:])
	return list[:rest]
}
