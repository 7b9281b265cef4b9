package instance

import (
	"cmp"
	"context"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// Conversions from the types of other packages to those of the console.

// forwardedUser returns the user of a request that is forwarded to another node.
func forwardedUser(r *http.Request) forward.User {
	u := access.Of(r.Context())
	return forward.User{Name: u.Name, Role: u.Role.String(), Manages: u.Manages, Address: u.Address, Identity: u.Identity}
}

// withForwardedUser adds the user of a forwarded request to its context. An unknown role has no rights.
func withForwardedUser(ctx context.Context, who forward.User) context.Context {
	role, _ := access.ParseRole(who.Role)
	return access.WithUser(ctx, access.User{
		Name: who.Name, Role: role, Manages: who.Manages, Address: who.Address, Via: cmp.Or(who.Via, access.ViaNode), Node: who.Node,
		Identity: who.Identity,
	})
}

// sampleOf returns the current values for the charts.
func sampleOf(t *telemetry.Telemetry, n *node.Node) charts.Sample {
	c, st, state := t.Counts(), n.ServiceStats(), n.State()
	return charts.Sample{
		Serving: state.Outage() == nil,
		Granted: c.Acquires[service.AcquireGranted], Timeout: c.Acquires[service.AcquireTimedOut],
		Busy: c.Acquires[service.AcquireBusy] + c.Retried, Unknown: c.Acquires[service.AcquireUnknown],
		Released: c.Released, Renewed: c.Renewed, Expired: c.Expired, Waits: c.Waits, Bounds: c.Bounds,
		Waiters: st.Waiters, Standbys: n.Service().Standbys(), Held: st.Held, Connections: n.Server().Connections(),
	}
}

func refusedOf(c metrics.Counts) map[string]uint64 {
	all := make(map[string]uint64, len(c.Refusals))
	for why, n := range c.Refusals {
		all[why.String()] = n
	}
	return all
}

func settingsOf(cfg *config.Config) []apitypes.Setting {
	var list []apitypes.Setting
	for _, s := range cfg.Settings() {
		list = append(list, apitypes.Setting(s))
	}
	return list
}

func (i *Instance) clusterName() string { return telemetry.ClusterName(i.config.Load()) }
