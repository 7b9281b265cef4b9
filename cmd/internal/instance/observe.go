package instance

import (
	"github.com/ticketing-io/ticketing/core/node"
)

var _ node.HTTPObserver = connectionObserver{}

// observe sends the node's events to its telemetry.
func (i *Instance) observe(o node.Options) node.Options {
	o.Service = observers{telemetry: i.telemetry, stores: i.stores}
	o.Server, o.Replica = i.connectionObserver(), i.replicaObserver()
	o.Profile = true
	return o
}
