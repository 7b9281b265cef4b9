package api

import (
	"context"
	"net/http"
)

// restartAppliance restarts this machine as soon as the other nodes can do without it.
func (a *configRoutes) restartAppliance(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	if a.Appliance == nil {
		return noAppliance("Run ticketing drain --in-turn on its machine, and then restart it.")
	}
	return a.actions.do(w, r, "restart-appliance", body, func(context.Context) error {
		return a.Appliance.RestartInTurn()
	})
}
