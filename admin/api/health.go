package api

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/service"
)

// health returns the health as this node sees it. Only the leader knows all problems.
func (a *statusRoutes) health() apitypes.Health {
	stats := a.stats()
	collected := a.collectServer(&stats, a.Node.Members())
	return diagnosis.HealthOf(collected)
}

// DeadlockOf describes a cycle. The text stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) apitypes.Deadlock { return diagnosis.DeadlockOf(cycle) }
