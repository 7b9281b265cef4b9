package replica

import (
	"context"
	"sync"
	"time"
)

// progressCheck is how often a leader that waits for an entry looks for progress.
const progressCheck = time.Second

// watch guards the wait for an entry, until the caller calls ended. After outcomeTimeout, it calls late, and
// the epoch ends.
//
// The wait can be long for good reasons: this node replays its log, or a voter that the majority needs is
// catching up. So the raft instance ends only when no voter has made progress for outcomeTimeout. The next
// raft instance would start the same work from the beginning.
func (ri *raftInstance) watch(late func()) (ended func()) {
	start, done := time.Now(), make(chan struct{})
	slow := time.AfterFunc(progressCheck, func() { ri.requireProgress(start, late, done) })
	return func() {
		slow.Stop()
		close(done)
	}
}

// requireProgress is the part of watch for an entry that is slow.
func (ri *raftInstance) requireProgress(start time.Time, late func(), done <-chan struct{}) {
	var samplers sync.WaitGroup
	defer samplers.Wait()
	ctx, cancel := context.WithCancel(ri.r.ctx)
	defer cancel()
	advanced := make(chan struct{})
	for _, m := range membersOf(ri.servers()) {
		if m.ID == ri.r.opts.NodeID || ri.votes(m.ID) {
			samplers.Go(func() { ri.sampleProgress(ctx, m, advanced) })
		}
	}
	overdue, lastProgress := false, start
	timeout := time.NewTimer(outcomeTimeout - time.Since(start))
	defer timeout.Stop()
	for {
		select {
		case <-advanced:
			lastProgress = time.Now()
			ri.progressed()
			continue
		case <-timeout.C:
		case <-done:
			return
		case <-ri.stop:
			return
		}
		if !overdue {
			late()
		}
		left := outcomeTimeout - time.Since(lastProgress)
		if left <= 0 {
			ri.fail(errStalled)
			return
		}
		if !overdue && ri.r.serving.Load() {
			ri.r.log.Warn("no locks are granted until a majority of the voters has caught up")
			ri.leadership.endEpoch()
		}
		overdue = true
		timeout.Reset(left)
	}
}

// sampleProgress sends to advanced whenever a member has made progress, until ctx ends.
func (ri *raftInstance) sampleProgress(ctx context.Context, m Member, advanced chan<- struct{}) {
	var last uint64
	known := false
	for ; ctx.Err() == nil; pause(ctx, progressCheck) {
		now, err := ri.progressOf(ctx, m)
		if err != nil {
			continue
		}
		if known && now != last {
			select {
			case advanced <- struct{}{}:
			case <-ctx.Done():
			}
		}
		last, known = now, true
	}
}

// progressOf returns a number that changes when a member makes progress.
func (ri *raftInstance) progressOf(ctx context.Context, m Member) (uint64, error) {
	if m.ID == ri.r.opts.NodeID {
		return ri.r.progress.Load(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	st, err := ri.r.ask(ctx, m)
	return st.progress(), err
}

// progress returns a number that changes when the node makes progress.
func (st Status) progress() uint64 { return st.Progress + st.Last + st.Applied }

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
