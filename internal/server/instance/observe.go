package instance

import (
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

var _ node.HTTPObserver = (*metrics.Connections)(nil)

// observe sends the node's events to its telemetry.
func (i *Instance) observe(o node.Options) node.Options {
	o.Service = observers{telemetry: i.telemetry, events: i.events, runs: i.runs}
	o.Server, o.Replica = i.telemetry.Server(), i.telemetry.Replica()
	o.Profile = true
	return o
}
