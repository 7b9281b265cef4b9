package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/service"
)

// limitForms returns the admission limits, with the uses at which the server starts and stops to reject acquires.
func (a *lockRoutes) limitForms(st *service.Stats) []apitypes.Limit {
	refused := a.Refused()
	var list []apitypes.Limit
	for i, g := range st.Gates {
		name := service.Gate(i).String()
		f := apitypes.Limit{
			Name: name, Limit: g.Limit, Use: g.Use, Rejecting: g.Closed, Rejected: refused[name],
			RejectAt: percent(service.RejectPercent, g.Limit), AcceptBelow: percent(service.AcceptPercent, g.Limit),
		}
		list = append(list, f)
	}
	return list
}

// totalsSince returns the time from which the totals of the limits and the namespaces count.
func (a *lockRoutes) totalsSince() time.Time {
	return a.TotalsSince().UTC().Truncate(time.Millisecond)
}

// percent returns a percentage of a limit, rounded up.
func percent(p, limit int) int { return (p*limit + 99) / 100 }

type admissionForm struct {
	Gates   []apitypes.Limit         `json:"limits"`
	Lanes   map[string]apitypes.Lane `json:"in_flight"`
	Limits  map[string]int           `json:"capacity"`
	Refused map[string]uint64        `json:"rejected"`
	Since   time.Time                `json:"totals_since"`
}

func (a *lockRoutes) admission(w http.ResponseWriter, _ *http.Request) error {
	st := a.Locks.Stats()
	ofLockPort := a.Connections.Stats().Limit
	answer.JSON(w, admissionForm{
		Gates: a.limitForms(&st),
		Lanes: map[string]apitypes.Lane{
			"acquires": {Use: st.Acquires, Limit: st.Limits.Acquires},
			"releases": {Use: st.Releases, Limit: st.Limits.Releases},
			"renewals": {Use: st.Renewals, Limit: st.Limits.Renewals},
		},
		Limits: map[string]int{
			"waiters_per_key": st.Limits.WaitersPerKey, "waiters": st.Limits.Waiters, "keys": st.Limits.Keys,
			"connections": ofLockPort, "http_connections": a.Connections.ConnectionLimit() - ofLockPort,
		},
		Refused: a.Refused(),
		Since:   a.totalsSince(),
	})
	return nil
}
