package client

import (
	"path"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The client tells the server three things that only help admins: which line acquired a lock, that its work ended with
// an error, and when the work under a lost lock ended.

// callSite is the program counter of a call in the user's code, or zero. Only a renewal pays for turning it into text.
type callSite [1]uintptr

// userFrame is the argument with which runtime.Callers fills a callSite. Each exported method calls that itself,
// because every further frame takes time to unwind.
const userFrame = 2

// Unwinding the stack would add a tenth to the CPU time of a busy broker's locks. So after a burst of siteBurst calls,
// only one call per siteInterval does it.
const (
	siteInterval = 2 * time.Millisecond
	siteBurst    = 100
)

// siteBudget limits how often a broker unwinds the stack. Simultaneous calls can exceed it slightly.
type siteBudget struct{ spentUntil atomic.Int64 }

// take reports whether a call may unwind its stack, and counts it if so.
func (s *siteBudget) take(now time.Duration) bool {
	next := max(time.Duration(s.spentUntil.Load()), now) + siteInterval
	if next > now+siteBurst*siteInterval {
		return false
	}
	s.spentUntil.Store(int64(next))
	return true
}

// source returns a text such as "orders.go:42", or "".
func (s callSite) source() string {
	frame, _ := runtime.CallersFrames(s[:]).Next()
	isUsers := path.Ext(frame.File) == ".go" && frame.Function != "runtime.goexit" // as after "go broker.Hold(...)"
	if !isUsers {
		return ""
	}
	text := path.Base(frame.File) + ":" + strconv.Itoa(frame.Line)
	return text[max(0, len(text)-wire.MaxSource):]
}

// mayDiagnose reports whether the server may be new enough to use these reports. s may be nil. Callers hold b.mu, as for
// all functions below.
func (s *session) mayDiagnose() bool { return s != nil && s.level >= wire.FleetLevel }

func (c *call) renewsTicket() bool { return c.op == wire.OpRenew && c.ticket != nil }

// addDiagnosis adds the reports to an extended request.
func (c *call) addDiagnosis(x *wire.Fields) {
	x.Errored = c.errored
	if !c.renewsTicket() {
		return
	}
	x.Source = c.ticket.site.source()
	if c.ticket.trace != nil {
		c.ticket.trace.addTo(x)
	}
}

// releaseLost tells the server, once, that the work under a lost lock has ended. It doesn't outlast an outage, because
// the server takes the release's arrival for the end of the work.
func (b *Broker) releaseLost(t *Ticket) {
	if !t.owesRelease || b.closed {
		return
	}
	t.owesRelease = false
	now := b.clock.mono()
	c := b.newCompensation(t.key, releaseTimeout, now)
	if c == nil {
		return
	}
	c.token, c.isLate = t.token, true
	c.setRelease(t, ReleaseOptions{}, t.trace)
	if b.closing {
		b.hurry(c)
	}
	b.admit(c, now)
}
