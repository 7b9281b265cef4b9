package nodeconfig

import (
	"net"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// ConsoleCertificates returns the certificates of the console, or nil without TLS.
//
// In a bundle, the console's users also trust the certificate of the client port, so that stands in for names that the
// console's certificate lacks. Nothing is known about the users of other servers, so those never serve it there.
func ConsoleCertificates(cfg *config.Config, fromBundle bool) (*certs.Choice, error) {
	preferred, err := cfg.AdminTLS()
	if err != nil || preferred == nil {
		return nil, err
	}
	if !fromBundle {
		return certs.NewChoice(preferred, nil, ""), nil
	}
	own, err := cfg.ListenerTLS()
	if err != nil {
		return nil, err
	}
	host := ""
	for _, m := range cfg.Cluster.Members {
		if m.ID == cfg.Cluster.NodeID {
			host, _, _ = net.SplitHostPort(m.Admin) // empty if the member has no console
		}
	}
	return certs.NewChoice(preferred, own, host), nil
}
