package replica

import (
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// outcomeTimeout is how long raft may take to commit and apply an entry. After that,
	// the outcome counts as unknown. After as long without progress, the raft instance ends.
	// Otherwise, a leader whose disk hangs would never step down.
	outcomeTimeout = 5 * time.Second
	// enqueueTimeout is how long raft may take to accept an entry. It is shorter than
	// outcomeTimeout, so that an entry that was certainly not proposed doesn't count as
	// unknown.
	enqueueTimeout = 2 * time.Second
	// maxEnqueueTimeouts is how many enqueue timeouts in a row end the raft instance.
	maxEnqueueTimeouts = 3
	// refusedPause is the pause after an entry that raft rejected at once, for example
	// during a leadership transfer. It keeps the proposing loop from spinning.
	refusedPause = 5 * time.Millisecond
)

// entryHeader and commandSize estimate the encoded size of an entry in bytes, so that its
// buffer is allocated once.
const (
	entryHeader = 32
	commandSize = 96
)

// proposal is an encoded entry for raft.
type proposal struct {
	epoch    uint64
	data     []byte
	commands int
	grants   bool // a command may take a token
	hasStep  bool // see addStep
}

// proposing passes entries from the service to the proposing loop. At most one entry is in
// flight, and at most one is next. If the service proposes another one, the epoch of the
// waiting entry has ended, so the new entry replaces it.
type proposing struct {
	mu   sync.Mutex
	next *proposal
	kick chan struct{} // capacity 1: next was set

	// outcome is held while the service receives the outcome of an entry or a new serving
	// state. A new serving state makes the service forget the entry in flight. So its
	// outcome arrives before that, or never.
	outcome  sync.Mutex
	epoch    uint64    // in which this node serves, or 0; written with both locks held
	inFlight *proposal // nil when the service has received its outcome
}

// Propose queues an entry of the service, which holds its own lock. The service receives
// the outcome later, so Propose never returns one.
func (r *Replica) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	p := &r.proposing
	p.mu.Lock()
	defer p.mu.Unlock()
	e.Epoch = p.epoch
	// Encode it now: after a change of leadership, the service may reuse the entry's memory
	// before the proposing loop gets to it.
	p.next = &proposal{epoch: e.Epoch, data: lock.AppendEntry(make([]byte, 0, entryHeader+len(e.Commands)*commandSize), e), commands: len(e.Commands)}
	p.next.grants = slices.ContainsFunc(e.Commands, func(c lock.Command) bool { return c.Kind.Grants() })
	select {
	case p.kick <- struct{}{}:
	default:
	}
	if r.opts.Poller != nil {
		r.opts.Poller.Wake()
	}
	return nil, false
}

// hasNext reports whether an entry is waiting for the proposing loop.
func (p *proposing) hasNext() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.next != nil
}

// take returns the next entry and marks it as in flight. It returns nil if there is none
// or its epoch has ended.
func (p *proposing) take() *proposal {
	p.outcome.Lock()
	defer p.outcome.Unlock()
	p.mu.Lock()
	next := p.next
	p.next = nil
	p.mu.Unlock()
	if next == nil || next.epoch != p.epoch || p.epoch == 0 {
		return nil
	}
	p.inFlight = next
	return next
}

// settle calls tell, which passes the outcome of f to the service. It does nothing and
// returns false if the serving state has changed since f was taken.
func (p *proposing) settle(f *proposal, tell func()) bool {
	p.outcome.Lock()
	defer p.outcome.Unlock()
	if p.inFlight != f {
		return false
	}
	p.inFlight = nil
	tell()
	return true
}

// isInFlight reports whether the service still waits for the outcome of f.
func (p *proposing) isInFlight(f *proposal) bool {
	p.outcome.Lock()
	defer p.outcome.Unlock()
	return p.inFlight == f
}

// serves reports whether this node serves in the epoch.
func (p *proposing) serves(epoch uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return epoch != 0 && p.epoch == epoch
}

// ifCurrent calls do unless the epoch has ended. So a proposing loop that is late can't
// trigger an entry of a later epoch.
func (p *proposing) ifCurrent(epoch uint64, do func()) {
	p.outcome.Lock()
	defer p.outcome.Unlock()
	if p.epoch == epoch {
		do()
	}
}

// setEpoch starts an epoch, or ends the current one if epoch is 0. It forgets the next
// entry and the one in flight, and calls tell, which passes the serving state to the
// service.
func (p *proposing) setEpoch(epoch uint64, tell func()) {
	p.outcome.Lock()
	defer p.outcome.Unlock()
	p.mu.Lock()
	p.epoch, p.next = epoch, nil
	p.mu.Unlock()
	p.inFlight = nil
	tell()
}

// propose is the proposing loop of a raft instance. It commits one entry after the other.
func (ri *raftInstance) propose() {
	defer ri.replies.wait()
	p := &ri.r.proposing
	steps := time.NewTicker(stepInterval) // aligned with the clock, it would delay the jobs that start on the minute
	defer steps.Stop()
	for {
		next := p.take()
		switch {
		case next != nil:
			ri.commit(next)
		case !ri.linger():
			ri.setPolling(false)
			select {
			case <-p.kick:
			case <-steps.C:
				ri.stepBetweenGrants()
			case <-ri.stop:
			}
		}
		select {
		case <-ri.stop: // the next instance proposes the rest
			return
		default:
		}
		select {
		case <-steps.C:
			ri.stepBetweenGrants()
		default:
		}
	}
}

// commit proposes an entry, waits for its outcome and passes that to the service. Then it
// lets the service create the next entry.
func (ri *raftInstance) commit(next *proposal) {
	proceed := ri.followClock(next)
	if !proceed {
		return
	}
	start := time.Now()
	p, service := &ri.r.proposing, ri.r.service
	out, err := ri.applyProposal(next.data, func() { p.settle(next, service.Lost) })
	switch {
	case err == nil:
		next.hideStep(out)
		var unflushed []flusher
		if !p.settle(next, func() { unflushed = queueAnswers(service, out) }) {
			return
		}
		if o := ri.r.opts.Observer; o != nil {
			o.Committed(next.commands, time.Since(start))
		}
		ri.answer(unflushed, next.commands, start)
	case notProposed(err):
		ri.refuse(next)
		return
	default:
		if !p.settle(next, service.Lost) {
			return
		}
	}
	p.ifCurrent(next.epoch, service.Next)
}

// refuse tells the service that an entry was not proposed, and lets it create the next one after a pause.
func (ri *raftInstance) refuse(next *proposal) {
	p, service := &ri.r.proposing, ri.r.service
	if !p.settle(next, service.Refused) {
		return
	}
	ri.sleep(refusedPause)
	p.ifCurrent(next.epoch, service.Next)
}

// sleep waits for d, or until the raft instance ends.
func (ri *raftInstance) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-ri.stop:
	}
}

// applyProposal is like apply, but a single server commits the entry directly if it can.
func (ri *raftInstance) applyProposal(data []byte, late func()) (*lock.Outcome, error) {
	defer ri.watch(late)()
	response := ri.commitDirectly(data)
	if response == nil {
		response = ri.commitThroughRaft(data)
	}
	return splitResponse(response)
}

// apply commits an encoded entry and returns its outcome on this node. After
// outcomeTimeout, it calls late.
func (ri *raftInstance) apply(data []byte, late func()) (*lock.Outcome, error) {
	defer ri.watch(late)()
	return splitResponse(ri.commitThroughRaft(data))
}

// commitThroughRaft returns what fsm.Apply returns for an entry, or raft's error.
func (ri *raftInstance) commitThroughRaft(data []byte) (response any) {
	var applied raft.ApplyFuture
	err := ri.throughRaft(func() raft.Future {
		applied = ri.raft.Apply(data, enqueueTimeout)
		return applied
	})
	ri.countEnqueueTimeout(err)
	if err != nil {
		return err
	}
	return applied.Response()
}

func splitResponse(response any) (*lock.Outcome, error) {
	switch response := response.(type) {
	case *lock.Outcome:
		return response, nil
	case error:
		return nil, response
	}
	return nil, errors.New("raft returned no result")
}

// countEnqueueTimeout ends the raft instance after maxEnqueueTimeouts in a row. Raft's main
// loop then hangs in a write without a timeout.
func (ri *raftInstance) countEnqueueTimeout(err error) {
	if !errors.Is(err, raft.ErrEnqueueTimeout) {
		ri.enqueueTimeouts.Store(0)
	} else if ri.enqueueTimeouts.Add(1) == maxEnqueueTimeouts {
		ri.fail(errStalled)
	}
}

// notProposed reports whether raft's error means that the entry was not proposed. After
// any other error it may still be committed: for example, the leadership was lost, or the
// write failed after the data had reached the disk.
func notProposed(err error) bool {
	return errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrEnqueueTimeout) || errors.Is(err, raft.ErrLeadershipTransferInProgress)
}

// Current returns the grant of a key, if it has one at the given service time. The times
// of the grant are service times, too.
func (r *Replica) Current(key string, at time.Duration) (grant lock.Grant, held bool) {
	r.view(func(m *lock.Machine) {
		offset := m.Now() - m.Elapsed()
		grant, held = m.Current(key)
		if held {
			grant.Since -= offset
			grant.Deadline -= offset
			held = grant.Deadline > at
		}
	})
	if !held {
		return lock.Grant{}, false
	}
	return grant, true
}

// Len returns the number of keys with a grant.
func (r *Replica) Len() (n int) {
	r.view(func(m *lock.Machine) { n = m.Len() })
	return n
}

// Summary implements service.Proposer. Its identity is right even while the node replays its log.
func (r *Replica) Summary() (s lock.Summary) {
	r.view(func(m *lock.Machine) { s = m.Summary() })
	s.Identity = r.Identity()
	return s
}

// Read implements service.Proposer.
func (r *Replica) Read(f func(*lock.Machine)) { r.view(f) }

// Oldest returns the keys with the oldest grants, oldest first, at most limit.
func (r *Replica) Oldest(limit int) (keys []string) {
	r.view(func(m *lock.Machine) { keys = m.Oldest(limit) })
	return keys
}

// Keys returns the keys with a grant, in no particular order. Each iteration first copies
// them, so that the machine isn't locked while the caller uses them.
func (r *Replica) Keys() iter.Seq[string] {
	return func(yield func(string) bool) {
		var keys []string
		r.view(func(m *lock.Machine) { keys = slices.AppendSeq(make([]string, 0, m.Len()), m.Keys()) })
		for _, key := range keys {
			if !yield(key) {
				return
			}
		}
	}
}

// NextDeadline returns the service time at which the next lease or the grace period ends,
// whichever is earlier.
func (r *Replica) NextDeadline() (at time.Duration, ok bool) {
	r.view(func(m *lock.Machine) {
		if at, ok = m.NextDeadline(); ok {
			at -= m.Now() - m.Elapsed()
		}
	})
	return at, ok
}

// view calls do with the machine, or not at all before the first raft instance. The function
// must not change or keep the machine.
func (r *Replica) view(do func(m *lock.Machine)) {
	if f := r.fsm.Load(); f != nil {
		f.view(do)
	}
}
