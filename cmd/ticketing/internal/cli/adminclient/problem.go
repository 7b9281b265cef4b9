package adminclient

import (
	"errors"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// HintParts returns the sentence of a hint that says that nothing was done, if it has one, and the rest.
func HintParts(p *answer.Problem) (effect, remedy string) {
	if p.Effect == "" {
		return "", p.Hint
	}
	return p.Effect, p.Remedy
}

// IsUnknownRoute reports whether a server lacks the route of a request.
func IsUnknownRoute(p *answer.Problem) bool {
	return p.Code == answer.NotFound && p.UnknownRoute
}

// IsRemoved reports whether a node could not forward a request, because the leader rejects it as removed.
func IsRemoved(err error, node string) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && p.RemovedNode != "" && p.RemovedNode == node
}
