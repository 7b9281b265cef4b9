package instance

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// namespaces returns the namespaces for the console.
func (i *Instance) namespaces(t totals) (list []apitypes.Namespace) {
	for _, n := range i.node.Service().Namespaces() {
		c := t.Namespaces[n.Prefix]
		one := apitypes.Namespace{
			Prefix: n.Prefix, Clients: configuredNames(n.Clients), Observers: configuredNames(n.Observers),
			Locks:   apitypes.Quota{Use: n.Locks, Limit: n.MaxLocks, Rejected: c.LockQuota},
			Waiters: apitypes.Quota{Use: n.Waiters, Limit: n.MaxWaiters, Rejected: c.WaiterQuota},
			Granted: c.Waits.Count, Busy: c.Busy, Denied: c.Denied, Wait: timesOf(&c.Waits), Hold: timesOf(&c.Holds),
		}
		if d := c.LastDenial; c.Denied > 0 {
			one.LastDenial = &apitypes.Denial{
				Ago: time.Since(c.LastDenialAt).Milliseconds(), Operation: d.Op, Key: d.Key, TokenName: d.Identity, Client: d.Holder.Name, Address: d.Holder.Addr,
			}
		}
		list = append(list, one)
	}
	return list
}

// configuredNames removes the names that the node has added for token rotations.
func configuredNames(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return strings.HasSuffix(name, config.NextTokenSuffix) })
}

func timesOf(d *metrics.Durations) *apitypes.Times {
	if d.Count == 0 {
		return nil
	}
	return &apitypes.Times{Mean: 1000 * d.Seconds / float64(d.Count), Max: 1000 * d.Longest.Seconds()}
}
