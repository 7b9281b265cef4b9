package api

import (
	"context"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/replica"
)

// inventory answers with this node's settings, and with the activity on all nodes. It doesn't need a leader.
func (a *configRoutes) inventory(w http.ResponseWriter, r *http.Request) error {
	own := a.Inventory()
	own.ChangedBy, own.Since = a.changedBy(), a.started
	for _, other := range askOthers(a.Node, r, a.askForInventory) {
		own.AddActivity(&other)
		own.Unanswered = append(own.Unanswered, other.Unanswered...)
	}
	answer.JSON(w, own)
	return nil
}

func (a *configRoutes) askForInventory(ctx context.Context, m *replica.MemberState) (other inventory.Inventory) {
	unanswered := inventory.Inventory{Unanswered: []string{m.ID}}
	if m.Health == replica.Unreachable {
		return unanswered
	}
	if err := a.Ask(ctx, m.Member, "/settings", nil, &other); err != nil {
		return unanswered
	}
	return other
}

func (a *configRoutes) changedBy() string {
	if a.Bundles == nil {
		return inventory.ByFiles
	}
	status := a.Bundles.Status()
	switch {
	case status.Revision == nil:
		return inventory.ByFiles
	case status.Allowed:
		return inventory.ByApply
	}
	return inventory.ByInstall
}
