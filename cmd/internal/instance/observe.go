package instance

import (
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

// observe sends the node's events to its telemetry.
func (i *Instance) observe(o node.Options) node.Options {
	o.Service = observers{telemetry: i.telemetry, stores: i.stores}
	connections := connectionObserver{i.telemetry.Connections(), &i.stores.Meter, &i.sightings}
	o.Server, o.HTTP, o.Replica = connections, connections, i.replicaObserver()
	o.Profile = true
	return o
}

// observers passes the service's events to telemetry and to the stores. It doesn't embed service.NopObserver, so
// that a new event can't be overlooked here.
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

func (o observers) RunEnded(e *service.RunEvent) {
	trace := o.telemetry.Run(e)
	o.stores.RunTraced(e, trace)
}

func (o observers) ExportsSpan(span wire.Trace) bool {
	return o.telemetry.Service().ExportsSpan(span)
}

func (o observers) AttemptRefused(e *service.AcquireEvent) {
	o.telemetry.Service().AttemptRefused(e)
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

func (o observers) Denied(d *service.Denial) { o.telemetry.Service().Denied(d) }
