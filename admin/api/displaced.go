package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
)

func isDisplaced(n Node) bool { return n.State().Displacement.Dir != "" }

// checkInPlace returns an error if a restart would lose the node's state.
func checkInPlace(n Node) error {
	if !isDisplaced(n) {
		return nil
	}
	return answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected,
		Message: "the data directory was deleted, emptied or replaced: a restart loses this node's locks and records",
	}.WithHint("The node was not restarted.", `"ticketing status" says how to save them.`)
}
