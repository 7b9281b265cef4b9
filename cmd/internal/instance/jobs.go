package instance

import (
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

func (i *Instance) jobMetrics() metrics.Jobs {
	cfg := i.config.Load()
	m := metrics.Jobs{Prefixes: prefixesOf(cfg), MaxKeys: cfg.Metrics.MaxJobKeys, Receivers: i.notifier.Receivers()}
	m.Delivered, m.Dropped = i.notifier.Messages()
	if i.node.State().Outage() != nil {
		return m
	}
	m.Evaluated, m.Deadlocks = i.jobs.Look(), len(i.node.Service().Deadlocks())
	m.Known = i.node.State().Outage() == nil // a service that has just stopped looks empty
	return m
}

func prefixesOf(cfg *config.Config) (prefixes []string) {
	for _, n := range cfg.Namespaces {
		prefixes = append(prefixes, n.Prefix)
	}
	return prefixes
}
