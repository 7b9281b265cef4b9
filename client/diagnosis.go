package client

import (
	"path"
	"runtime"
	"strconv"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The client tells the server three things that only help admins: which line acquired a lock, that its work ended with
// an error, and when the work under a lost lock ended.

// callSite is the program counter of a call in the user's code, or zero. Only a renewal pays for turning it into text.
type callSite [1]uintptr

// userFrame is the argument with which runtime.Callers fills a callSite. Each exported method calls that itself,
// because every further frame takes time to unwind.
const userFrame = 2

// source returns a text such as "orders.go:42", or "".
func (s callSite) source() string {
	frame, _ := runtime.CallersFrames(s[:]).Next()
	isUsers := frame.File != "" && frame.Function != "runtime.goexit" // as after "go broker.Hold(...)"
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

// releaseLost tells the server, once, that the work under a lost lock has ended.
func (b *Broker) releaseLost(t *Ticket) {
	if t.owesRelease {
		t.owesRelease = false
		b.releaseInBackground(t)
	}
}
