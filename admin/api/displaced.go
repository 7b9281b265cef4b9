package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
)

func (a *API) isDisplaced() bool { return a.Node.State().Displacement.Dir != "" }

// checkInPlace returns an error if a restart would lose this node's state.
func (a *API) checkInPlace() error {
	if !a.isDisplaced() {
		return nil
	}
	return answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected,
		Message: "the data directory was deleted, emptied or replaced: a restart loses this node's locks and records",
	}.WithHint("The node was not restarted.", `"ticketing status" says how to save them.`)
}
