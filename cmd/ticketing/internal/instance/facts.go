package instance

import (
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/facts"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// publishFacts tells the health report of all nodes about a configuration that took effect.
func (i *Instance) publishFacts(cfg *config.Config) {
	i.node.SetFacts(&facts.Facts{
		Certificates: cfg.CertificateTerms(),
	})
}

func (i *Instance) certificateMetrics() (list []metrics.Certificate) {
	for _, term := range i.node.State().Facts.Certificates {
		list = append(list, metrics.Certificate(term))
	}
	return list
}
