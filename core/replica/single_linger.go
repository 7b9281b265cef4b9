package replica

import (
	"runtime"
	"time"
)

// A single server's proposing loop waits in the poller, so that the thread which a request wakes also commits it.

const (
	// lingerTime is how long the loop waits for the next request before it hands the poller back.
	lingerTime = 10 * time.Millisecond
	// lingerTakeOver replaces maxTakeOver. It outlasts lingerTime, and its timer rarely has to wake a thread.
	lingerTakeOver = 2 * lingerTime
	// yieldInterval is how often the loop ends its time slice. After 10 ms in one slice, Go's monitor thread would take
	// its processor away during a system call, and then wake every 20 µs for a while.
	yieldInterval = 4 * time.Millisecond
)

// mayLinger reports whether the proposing loop may block its thread in the poller. With only one processor, other
// goroutines would have to wait until Go's monitor thread notices that.
func (o *Options) mayLinger() bool { return o.Single && o.Poller != nil && runtime.GOMAXPROCS(0) > 1 }

// linger waits for input, and reads it. It returns false if nothing has happened, or the loop doesn't have the poller.
func (ri *raftInstance) linger() bool {
	if !ri.lingers || !ri.polling {
		return false
	}
	return ri.awaitInput(lingerTime)
}

// awaitInput reads input as soon as there is some. It returns false if neither input nor an entry came within limit.
func (ri *raftInstance) awaitInput(limit time.Duration) bool {
	if time.Since(ri.yielded) > yieldInterval {
		runtime.Gosched()
		ri.yielded = time.Now()
	}
	ri.setPolling(true) // extends the takeover
	return ri.r.opts.Poller.Wait(limit, ri.r.proposing.hasNext)
}
