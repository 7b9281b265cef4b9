package api

import (
	"errors"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// hintMembers is the hint after a membership change with an unknown result.
const hintMembers = "The action may have been carried out. Check the status and the members before you try again."

// problemOf converts an error to an answer. An unknown error may mean that the action was carried
// out.
func problemOf(err error) *answer.Problem {
	if p, ok := errors.AsType[*answer.Problem](err); ok {
		return p
	}
	rejected := func(hint string) *answer.Problem {
		return &answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: err.Error(), Hint: hint}
	}
	refusal, _ := errors.AsType[*replica.Refusal](err)
	switch {
	case errors.Is(err, replica.ErrUnknown):
		return &answer.Problem{Status: http.StatusBadGateway, Code: answer.Unknown, Message: err.Error(), Hint: hintMembers}
	case errors.Is(err, replica.ErrNotLeader):
		return answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: err.Error()}.WithHint(answer.NothingChanged, "Try again in a second.")
	case refusal != nil:
		return rejected("").WithHint(answer.NothingChanged, "")
	case errors.Is(err, node.ErrSingle):
		p := rejected("To manage members, run a cluster. To save snapshots, start the server without --in-memory.")
		p.Message = "not a cluster: this is a single server"
		return p
	case errors.Is(err, node.ErrSnapshotInProgress):
		return rejected("Wait until it is finished, then try again.")
	case errors.Is(err, replica.ErrNotFresh):
		return rejected(`If you are repeating a restore, "ticketing jobs" shows whether it has taken effect. ` +
			"Another restore can correct a wrong one only until the first lock is granted. " +
			"To restore now, save a backup, keep the clients away, and start all nodes with only the file .granted in their data directories.")
	case errors.Is(err, replica.ErrBadSnapshot):
		return rejected("Use another snapshot file.")
	}
	return &answer.Problem{Status: http.StatusBadGateway, Code: answer.Unknown, Message: err.Error(), Hint: hintMembers}
}
