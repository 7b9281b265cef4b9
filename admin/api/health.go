package api

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/service"
)

// findings returns the findings about the server that notify. Only the leader knows them all.
func (a *statusRoutes) findings() finding.List {
	stats := a.stats()
	all := a.collectServer(&stats, a.Node.Members()).Findings()
	return all.Where(func(f *finding.Finding) bool { return f.Kind.Notifies })
}

// DeadlockOf describes a cycle. The text stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) apitypes.Deadlock {
	return finding.List{diagnosis.DeadlockOf(cycle)}.Health().Deadlocks[0]
}
