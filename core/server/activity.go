package server

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// maxTrackedGrants is how many grants of a session are known by their tokens.
const maxTrackedGrants = 16

// activity tells from the requests and replies of a session whether its client needs the connection. conn.mu guards
// it. Its times are those of Server.uptime.
//
// Invariant: unanswered counts the requests whose answer is in no write yet. So it includes waiters and observers.
type activity struct {
	extended   bool // the client has sent the hello
	usesLocks  bool // it has sent a request other than a report, a declaration or a probe
	unanswered int
	idleSince  time.Duration // the last write if it uses locks, and otherwise the hello
	holdings   holdings
}

// holdings are the grants that a client may have. They err on the side of holding.
type holdings struct {
	tokens    []uint64      // granted or renewed, and not known to have ended
	untracked bool          // further ones didn't fit into tokens
	lease     time.Duration // the longest that the client has asked for
	until     time.Duration // all have expired by then
}

func (h *holdings) any(now time.Duration) bool {
	return now < h.until && (len(h.tokens) > 0 || h.untracked)
}

func (h *holdings) add(token uint64, now time.Duration) {
	if now >= h.until {
		h.tokens, h.untracked = h.tokens[:0], false
	}
	h.until = now + h.lease
	switch {
	case slices.Contains(h.tokens, token):
	case len(h.tokens) < maxTrackedGrants:
		h.tokens = append(h.tokens, token)
	default:
		h.untracked = true
	}
}

func (h *holdings) remove(token uint64) {
	i := slices.Index(h.tokens, token)
	if i >= 0 {
		last := len(h.tokens) - 1
		h.tokens[i] = h.tokens[last]
		h.tokens = h.tokens[:last]
	}
}

// requested notes a request before the service gets it.
func (a *activity) requested(req *wire.Request) {
	lease := time.Duration(req.Lease) * time.Second
	if req.Ext != nil {
		lease = req.Ext.Lease
	}
	hasNoAnswer := req.Ext == nil && (req.Op == wire.OpIdentify || req.Op == wire.OpCancel)
	if hasNoAnswer {
		return
	}

	a.unanswered++
	isProbe := req.Op == wire.OpRelease && req.Token == 0
	isAboutLock := !isProbe && req.Op != wire.OpWatch && req.Op != wire.OpDeclare
	if isAboutLock {
		a.usesLocks = true
		a.holdings.lease = max(a.holdings.lease, lease)
	}
}

// answered notes the replies of a write.
func (a *activity) answered(answers []service.Answer, now time.Duration) {
	for i := range answers {
		switch answers[i].Outcome {
		case leaderOutcome, service.State, service.Queued:
			continue
		case service.Granted, service.Renewed:
			a.holdings.add(answers[i].Token, now)
		case service.Released, service.NotCurrent:
			a.holdings.remove(answers[i].Token)
		}
		a.unanswered--
		if a.usesLocks {
			a.idleSince = now
		}
	}
}

// isSpare reports whether the client can do without the connection: it is one that dials again when it has work, and
// it neither holds nor expects an answer.
func (a *activity) isSpare(now time.Duration) bool {
	return a.extended && a.unanswered == 0 && !a.holdings.any(now)
}
