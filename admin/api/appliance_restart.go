package api

import (
	"context"
	"net/http"
)

// restartable is an Appliance that can restart its machine.
type restartable interface {
	// RestartInTurn requests the restart, and returns at once. Its error is an *answer.Problem.
	RestartInTurn() error
}

// restartAppliance restarts this machine as soon as the other nodes can do without it.
func (a *API) restartAppliance(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	machine := a.optional().restartable
	if machine == nil {
		return noAppliance("Run ticketing drain --in-turn on its machine, and then restart it.")
	}
	return a.do(w, r, "restart-appliance", body, func(context.Context) error { return machine.RestartInTurn() })
}
