package replica

import (
	"runtime"
	"time"
)

const (
	// Before the next entry, the loop waits for new requests from the callers that the last
	// entry answered. It stops when none arrived for gatherGap, or for 1/gapDivisor of the
	// time that the last entry took, whichever is longer. In total, it waits for at most
	// 1/gatherDivisor of that time, and at most gatherMax. DESIGN.md has the reasons.
	gatherGap     = 100 * time.Microsecond
	gapDivisor    = 8
	gatherDivisor = 2
	gatherMax     = 2 * time.Millisecond
	// After a slow commit, it waits for 1/slowGatherDivisor of that time if that is longer than gatherMax.
	slowGatherDivisor = 32
	// The loop first yields gatherYields times, for other goroutines. Then it sleeps for 1/napDivisor of the gap
	// at a time, for other processes. gatherNaps limits the sleeps where the clock stands still, as in tests.
	gatherYields = 16
	napDivisor   = 10
	gatherNaps   = 64
	// minPolled is how many polled connections an entry must answer before the loop reads requests itself. Fewer
	// cause few wake-ups, and a connection with many callers is better read during the commit.
	minPolled = 4
	// maxTakeOver is how long input waits if the loop has the poller and is slow, for example because a disk hangs.
	maxTakeOver = 2 * time.Millisecond
)

// Poller lets the proposing loop read requests between two commits. *rawsocket.Poller implements and documents it.
type Poller interface {
	TakeOver(limit time.Duration)
	Poll()
	Wait(limit time.Duration, isDue func() bool) bool
	Wake()
	HandBack()
}

// Polled is a connection that Options.Poller may read.
type Polled interface{ Polled() bool }

// answer writes the replies to an entry that had this many commands, and whose commit began at start. Then it waits
// until the next entry is worth a commit.
//
// Invariant: a poll follows each takeover. Otherwise, entries in quick succession would keep the connections unread.
func (ri *raftInstance) answer(conns []flusher, commands int, start time.Time) {
	queued := ri.r.service.QueuedCommands
	enough := queued() + commands
	polled := countPolled(conns)
	hasFewCallersEach := polled > 0 && commands <= 2*len(conns)
	ri.setPolling(polled == minPolled || ri.lingers && hasFewCallersEach)
	nextIsDue := ri.replies.send(conns, commands, time.Since(start), queued)
	hasOtherCallers := commands > 1
	switch {
	case hasOtherCallers && !nextIsDue:
		ri.gather(enough, time.Since(start))
	case ri.polling:
		ri.r.opts.Poller.Poll()
	}
}

// countPolled returns how many of the connections the poller reads, but at most minPolled.
func countPolled(conns []flusher) (found int) {
	for _, c := range conns {
		if p, ok := c.(Polled); ok && p.Polled() {
			found++
		}
		if found == minPolled {
			break
		}
	}
	return found
}

// setPolling decides who reads the next requests: the proposing loop, or the poller in the background. The loop must
// take over before it writes replies, because the first clients answer at once.
func (ri *raftInstance) setPolling(byLoop bool) {
	poller := ri.r.opts.Poller
	switch {
	case poller == nil:
		return
	case byLoop && ri.lingers:
		poller.TakeOver(lingerTakeOver)
	case byLoop:
		poller.TakeOver(maxTakeOver)
	case ri.polling:
		poller.HandBack()
	}
	ri.polling = byLoop
}

// gatherTimes returns how long to wait after an entry that took this long: in total, for the next request, and in one nap.
//
// Invariant: gatherNaps naps last for the total time. So a running clock ends the wait, and not their number.
func gatherTimes(took time.Duration) (most, gap, step time.Duration) {
	limit := max(took/slowGatherDivisor, gatherMax)
	most = min(took/gatherDivisor, limit)
	gap = max(took/gapDivisor, gatherGap)
	step = min(gap/napDivisor, (limit+gatherNaps-1)/gatherNaps)
	return most, gap, step
}

// gather waits for new requests from the callers that the last entry answered, so that they share the next entry.
// It returns early if that entry has enough commands. took is how long the last entry took.
func (ri *raftInstance) gather(enough int, took time.Duration) {
	start := time.Now()
	most, gap, step := gatherTimes(took)
	yields := gatherYields
	if ri.polling { // the loop reads most requests itself, and its naps let other goroutines run
		yields = 0
	}
	waitsInPoller := ri.polling && ri.lingers
	gathered := 0
	last := start // when the last request arrived
	for i := range yields + gatherNaps {
		if ri.polling && (i == 0 || !waitsInPoller) {
			ri.r.opts.Poller.Poll()
		}
		now := time.Now()
		if n := ri.r.service.QueuedCommands(); n > gathered {
			gathered, last = n, now
		}
		if gathered >= enough || now.Sub(last) >= gap || now.Sub(start) >= most {
			return
		}
		switch {
		case waitsInPoller:
			ri.awaitInput(min(gap-now.Sub(last), most-now.Sub(start), lingerTime))
		case i < yields:
			runtime.Gosched()
		case most > gatherMax: // a timer is punctual enough, and needs no thread
			time.Sleep(step)
		default:
			nap(step)
		}
	}
}
