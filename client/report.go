package client

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A success that arrives late can still keep other hosts from repeating the run. Leases don't advance while no node
// serves, and after the lease, the server records the success unless another run has begun.

const (
	// longestReport limits how long the client tries to report a success.
	longestReport = wire.MaxCooldown
	// maxReports replaces maxCompensations for such reports, so that plain releases can't take their room.
	maxReports = 2 * maxCompensations
)

// lateForCooldown is the outcome of a release with a cooldown whose result the server has recorded after the lease.
var lateForCooldown = &fault{
	kind:   ErrNoCooldown,
	detail: "the result was recorded only after the lease had expired, so no cooldown has started",
}

// isDecided reports whether a release with the outcome f, which may be nil, needs no further attempt.
func (f *fault) isDecided() bool { return f == nil || f == lateForCooldown || f.kind == ErrNotCurrent }

// needsReport reports whether other hosts may repeat the work of t unless this release arrives, or Close waits for it.
// Callers hold b.mu.
func (t *Ticket) needsReport(with ReleaseOptions) bool {
	_, isAwaited := t.b.awaited[t]
	return isAwaited || with.Cooldown > 0 || with.Outcome == Succeeded && !t.periodEnd.IsZero()
}

// newReport is newCompensation for a release that needs a report. It lasts until the run's period and its cooldown
// are over. Callers hold b.mu, as for cooldownAt.
func (b *Broker) newReport(t *Ticket, with ReleaseOptions, now time.Duration) *call {
	useful := max(time.Until(t.periodEnd), with.Cooldown, backgroundReleaseTimeout)
	c := b.newBackgroundRelease(t.key, min(useful, longestReport), now, maxReports)
	if c != nil {
		c.isReport = true
	}
	return c
}

// cooldownAt returns the cooldown to send at now. The server counts it from the arrival, so a late release leaves out
// the time since the work ended. Only whole minutes count, so that quick retries are identical.
func (c *call) cooldownAt(now time.Duration) time.Duration {
	if c.released == nil || c.released.workEnded == 0 {
		return c.with.Cooldown
	}
	passed := (now - c.released.workEnded).Truncate(time.Minute)
	return max(c.with.Cooldown-passed, 0)
}
