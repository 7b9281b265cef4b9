package replica

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// minSample is how many connections must have their replies before their time predicts that of the others.
	minSample = 4
	// The next entry is due when writing its replies would take 1/dueDivisor of the time of a commit.
	dueDivisor = 2
)

// flusher is a connection with queued replies.
type flusher = interface{ Flush() }

// Settler is a Service that can leave the writing of its answers to the replica.
type Settler interface {
	Settle(*lock.Outcome) (unflushed []interface{ Flush() })
}

// queueAnswers passes an outcome to the service, and returns the connections that are still to be flushed.
func queueAnswers(s Service, out *lock.Outcome) []flusher {
	settler, ok := s.(Settler)
	if !ok {
		s.Applied(out)
		return nil
	}
	return settler.Settle(out)
}

// replies writes the answers to a committed entry.
//
// Each connection takes a system call. With many, that takes longer than a commit, and the first callers are back while
// the last still wait. The disk would be idle meanwhile. So the next entry is proposed as soon as it is worth a commit,
// and another goroutine writes the remaining replies.
//
// Invariant: there is at most one such goroutine. So entries are not committed faster than they are answered.
type replies struct{ rest sync.WaitGroup }

// send flushes the connections of an entry that had this many commands, and whose commit took this long. queued returns
// the number of commands in the next entry. If that entry is due, send returns before all connections are flushed.
func (r *replies) send(conns []flusher, commands int, commit time.Duration, queued func() int) (nextIsDue bool) {
	r.wait()
	start := time.Now()
	for flushed, c := range conns {
		if flushed >= minSample {
			perConnection := time.Since(start) / time.Duration(flushed)
			perCommand := perConnection * time.Duration(len(conns)) / time.Duration(max(commands, 1))
			nextIsDue = perCommand*time.Duration(queued()) > commit/dueDivisor
		}
		if nextIsDue {
			r.rest.Go(func() { flushAll(conns[flushed:]) })
			return true
		}
		c.Flush()
	}
	return false
}

// wait returns when all connections are flushed.
func (r *replies) wait() { r.rest.Wait() }

func flushAll(conns []flusher) {
	for _, c := range conns {
		c.Flush()
	}
}
