package lockscmd

import (
	"context"
	"errors"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
)

// failoverWait is how long an action that may have begun is repeated without an answer from a leader.
const failoverWait = 30 * time.Second

// repeater carries an admin's action through a failover. The action must name a fencing token, so that a repeat
// can't hit a later holder.
type repeater struct {
	// heardAt is the last sign that the action may be in progress. While it is zero, nothing is repeated, so a wrong
	// address fails at once.
	heardAt time.Time
	// lostAnswer is the error of the first request, if that may have taken effect.
	lostAnswer error
}

// ask calls send until a leader answers, or none has for failoverWait.
func (r *repeater) ask(ctx context.Context, send func() error) error {
	for {
		err := send()
		if r.heardAt.IsZero() && mayHaveActed(err) {
			r.heardAt, r.lostAnswer = time.Now(), err
		}
		if !isOutage(err) || time.Since(r.heardAt) > failoverWait {
			return err
		}
		select {
		case <-time.After(adminclient.RetryInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// isOutage reports whether a request has failed because no leader has answered it.
func isOutage(err error) bool {
	return hasCode(err, answer.Unknown) || adminclient.IsNoLeader(err) || errors.As(err, new(*adminclient.RequestError))
}

// mayHaveActed reports whether the result of a failed request is unknown.
func mayHaveActed(err error) bool {
	request, isUnanswered := errors.AsType[*adminclient.RequestError](err)
	return hasCode(err, answer.Unknown) || isUnanswered && request.MayHaveActed
}

func hasCode(err error, code answer.Code) bool {
	p, isProblem := errors.AsType[*answer.Problem](err)
	return isProblem && p.Code == code
}
