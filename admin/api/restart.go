package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// restartKey is the lock that a member acquires before it drains for a restart, so that only one
	// member restarts at a time. Anybody can hold it to postpone restarts.
	restartKey = "ticketing-restart"
	// restartLease covers the drain, and the time until all members know that the member drains: up to 6 s,
	// because followers ask each other less often than the leader does.
	restartLease = 10 * time.Second
	// restartWait is the longest time in the queue. It is shorter than actTime.
	restartWait = 12 * time.Second
)

// IsRestartTurn reports whether an expired lease was a member's turn to restart, which is meant to end that way. Only the
// server's own sessions have no address.
func IsRestartTurn(e *service.LeaseEvent) bool { return e.Key == restartKey && e.Holder.Addr == "" }

// takeRestartTurn acquires restartKey for a member. Nothing releases it, because only a lease lasts
// for its full time whatever the next leader's clock says.
func (a *clusterRoutes) takeRestartTurn(w http.ResponseWriter, r *http.Request) error {
	of, err := readAction(w, r, "id")
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(a.Node.Members(), func(m replica.MemberState) bool { return m.ID == of.ID }) {
		return answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "not a member: " + quoted(of.ID)}.WithHint(answer.NothingChanged, "")
	}
	return a.actions.do(w, r, "take-restart-turn", of, func(ctx context.Context) error {
		answers := make(turnSink, 2) // an answer, and the end of the session
		session := a.Locks.Open(answers, lock.Holder{Name: "restart of " + of.ID})
		defer a.Locks.Leave(session)
		a.Locks.Exempt(session)
		a.Locks.Acquire(session, service.Acquire{Key: restartKey, Wait: restartWait, Lease: restartLease})
		select {
		case got := <-answers:
			return turnProblem(got)
		case <-ctx.Done():
			return unknown("no confirmation in time: the lock " + restartKey + " may still be acquired")
		}
	})
}

// turnProblem returns the error for an answer, or nil if the lock was granted.
func turnProblem(got service.Outcome) error {
	p := answer.Problem{Status: http.StatusConflict, Code: answer.Rejected}.WithHint(answer.NothingChanged, "Try again later.")
	switch got {
	case service.Granted:
		return nil
	case service.TimedOut:
		p.Message = "the lock " + restartKey + " is held: another node is restarting, or restarts are postponed"
	case service.Busy:
		p.Message = "the server grants no locks now"
	default:
		return lockProblem(service.ErrNotServing)
	}
	return p
}

// turnSink receives the answer to one acquire. A zero outcome means that the session has ended.
type turnSink chan service.Outcome

// Deliver receives the answer.
func (s turnSink) Deliver(a service.Answer) {
	if a.Sent != nil {
		a.Sent()
	}
	s <- a.Outcome
}

// Flush does nothing: Deliver has passed on the answer.
func (s turnSink) Flush() {}

// Leader does nothing.
func (s turnSink) Leader(string) {}

// End receives the end of the session.
func (s turnSink) End(service.EndReason, string) { s <- 0 }
