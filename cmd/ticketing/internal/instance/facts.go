package instance

import (
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/facts"
)

// publishFacts tells the health report of all nodes about a configuration that took effect.
func (i *Instance) publishFacts(cfg *config.Config) {
	i.node.SetFacts(&facts.Facts{
		Certificates: cfg.CertificateTerms(),
	})
}
