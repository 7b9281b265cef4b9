package api

import (
	"context"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// waiveGracePeriod ends the wait of this node's first start, or the report of lost records after it.
func (a *clusterRoutes) waiveGracePeriod(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "confirm")
	if err != nil {
		return err
	}
	if body.Confirm != apitypes.Waiver {
		return badRequest("a key could be held twice: if no client still uses an old lock, set confirm to " + apitypes.Waiver)
	}
	return a.actions.do(w, r, "waive-grace-period", body, func(context.Context) error {
		return a.Waive()
	})
}
