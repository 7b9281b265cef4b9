package server

import (
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// reporterPercent is the share of the connections above which watched runs are sent away. The rest is for handshakes.
	reporterPercent = 100 - 100/wire.UnauthenticatedShare
	// absenceLease is the least lease of a run that is sent away. It returns after 10 s, and may then have to dial often.
	absenceLease = time.Minute
)

var sentAwayFields = &wire.Fields{
	Code:    wire.CodeCrowded,
	Message: "the report is recorded, but the server needs its connections for locks: disconnect, and report again in 10 s",
}

// reportRun passes on the report of a watched run. On a busy server, a run that would keep its connections is sent away:
// its report is recorded, but gets an F. Only that makes a client close its connections to all nodes. After a close, it would
// dial again at once.
func (c *conn) reportRun(id uint64, key string, x *wire.Fields) {
	keepsConnection := x.Outcome == 0 && (x.Lease < wire.SignLease || c.hasReported)
	c.hasReported = true
	if keepsConnection && c.server.isAbove(reporterPercent) {
		x.Lease = max(x.Lease, absenceLease)
		c.mu.Lock()
		c.sendAway, c.sendAwayID = true, id
		c.mu.Unlock()
	}
	c.server.extended.ReportRun(c.session, id, key, x)
}

// replaceWatched turns the answer to a report into an F if its run is sent away. An answer with a stop stays. The caller
// holds mu.
func (c *conn) replaceWatched(a *service.Answer) {
	if !c.sendAway || a.Owner != c.sendAwayID {
		return
	}
	c.sendAway = false
	if !a.Ext.Stop {
		*a = service.Answer{Outcome: service.Failed, Owner: a.Owner, Ext: sentAwayFields, Sent: a.Sent}
	}
}
