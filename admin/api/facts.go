package api

import "github.com/ticketing-io/ticketing/internal/bundle/facts"

// nodeFacts are the facts of one node.
type nodeFacts struct {
	id string // empty for a single server
	*facts.Facts
}

// knownFacts returns the facts of this node, and then the last known facts of the other members. It leaves out members
// that have sent none: those of earlier releases, and those that this node has not reached since its start.
func (a *API) knownFacts() (list []nodeFacts) {
	own := a.Node.State()
	if own.Facts != nil {
		list = append(list, nodeFacts{own.ID, own.Facts})
	}
	for _, m := range a.Node.Members() {
		if m.Facts != nil && m.ID != own.ID {
			list = append(list, nodeFacts{m.ID, m.Facts})
		}
	}
	return list
}
