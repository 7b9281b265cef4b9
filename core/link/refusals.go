package link

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"
)

// reason is a category of rejected streams. The log is limited for each of them.
type reason int

const (
	reasonRefused reason = iota
	reasonRemoved
	reasonWrongNode
	reasonVersion
	reasonForeign
	reasonNoCertificate
	reasonNoHello
	reasonFull
	reasonNotServed // normal while the nodes of a cluster start
	reasonBroken    // the connection closed or timed out, as with port scans and health checks
	reasons         // number of reasons
)

func reasonOf(err error) reason {
	var r *refusal
	switch {
	case errors.Is(err, errNoCertificate):
		return reasonNoCertificate
	case errors.Is(err, errNoHello):
		return reasonNoHello
	case !errors.As(err, &r):
		return reasonBroken
	}
	switch {
	case r.answer == answerRemoved:
		return reasonRemoved
	case r.answer == answerWrongNode:
		return reasonWrongNode
	case r.answer == answerVersion:
		return reasonVersion
	case r.answer == answerForeign:
		return reasonForeign
	case r.why == notServed:
		return reasonNotServed
	}
	return reasonRefused
}

// logInterval is the minimum time between two log entries for the same reason. A rejected node
// tries again twice a second.
const logInterval = 10 * time.Second

// refusals logs rejected streams, and how many it left out.
type refusals struct {
	log *slog.Logger

	mu      sync.Mutex
	next    [reasons]time.Time
	skipped [reasons]int
}

func newRefusals(log *slog.Logger) *refusals { return &refusals{log: log} }

// refused logs that a stream from an address was rejected. err may be nil.
func (r *refusals) refused(from net.Addr, why reason, err error) {
	if why == reasonBroken {
		r.log.Debug("cluster connection closed before its handshake", "remote", from, "error", err)
		return
	}
	skipped, now := r.due(why)
	if !now {
		return
	}
	attrs := []any{"remote", from}
	if skipped > 0 {
		attrs = append(attrs, "suppressed", skipped)
	}
	switch why {
	case reasonFull:
		r.log.Warn("cluster connection rejected: connection limit reached", append(attrs, "limit", MaxStreams)...)
	case reasonNotServed:
		r.log.Debug("cluster connection rejected", append(attrs, "reason", err)...)
	default:
		r.log.Warn("cluster connection rejected", append(attrs, "reason", err)...)
	}
}

// due reports whether a reason may be logged now, and how many entries were left out since the last one.
func (r *refusals) due(why reason) (skipped int, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if now.Before(r.next[why]) {
		r.skipped[why]++
		return 0, false
	}
	skipped = r.skipped[why]
	r.next[why], r.skipped[why] = now.Add(logInterval), 0
	return skipped, true
}
