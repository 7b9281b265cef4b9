package instance

import (
	"cmp"
	"context"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
	"github.com/ticketing-io/ticketing/telemetry/stores"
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

// observers passes the service's events to telemetry and to the stores.
type observers struct {
	telemetry *telemetry.Telemetry
	stores    *stores.Stores
}

func (o observers) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	trace, answered := o.telemetry.Acquire(e)
	o.stores.Acquired(e, trace)
	return answered
}

func (o observers) ReleaseDecided(e *service.ReleaseEvent) {
	trace := o.telemetry.Release(e)
	o.stores.Released(e, trace)
}

var (
	_ service.RunObserver    = observers{}
	_ service.RunTracer      = observers{}
	_ service.RepeatObserver = observers{}
)

func (o observers) RunEnded(e *service.RunEvent) {
	trace := o.telemetry.Run(e)
	o.stores.RunTraced(e, trace)
}

func (o observers) ExportsSpan(span wire.Trace) bool {
	return o.telemetry.Service().(service.RunTracer).ExportsSpan(span)
}

var _ service.RefusalObserver = observers{}

func (o observers) AttemptRefused(e *service.AcquireEvent) {
	o.telemetry.Service().(service.RefusalObserver).AttemptRefused(e)
	o.stores.AttemptRefused(e)
}

func (o observers) ReleaseRepeated(e *service.RepeatEvent) { o.stores.ReleaseRepeated(e) }

func (o observers) LeaseRenewed(e *service.RenewEvent) {
	o.stores.LeaseRenewed(e)
	o.telemetry.Service().LeaseRenewed(e)
}

func (o observers) LeaseEnded(e *service.LeaseEvent) {
	if api.IsRestartTurn(e) { // a planned restart must not look like an incident
		release := service.ReleaseEvent{Key: e.Key, Current: true, End: e.End, Namespace: e.Namespace}
		release.Expired, release.Lag = false, 0
		o.ReleaseDecided(&release)
		return
	}
	trace := o.telemetry.Expiry(e)
	o.stores.Expired(e, trace)
}

func (o observers) GateChanged(g service.Gate, closed bool) {
	o.stores.GateChanged(g, closed)
	o.telemetry.Service().GateChanged(g, closed)
}

func (i *Instance) clusterName() string { return telemetry.ClusterName(i.config.Load()) }
