package telemetry

import (
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/input"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// Certificates returns the certificates that the configuration names. It skips a certificate that
// can't be loaded, because the listener that uses it reports the error.
func Certificates(c config.Config) []metrics.Certificate {
	var list []metrics.Certificate
	for _, one := range []struct{ use, cert, key string }{
		{"client_listener", c.TLS.Cert, c.TLS.Key},
		{"cluster", c.Cluster.Cert, c.Cluster.Key},
		{"admin", c.Admin.Cert, c.Admin.Key},
	} {
		if one.cert == "" {
			continue
		}
		if pair, err := input.ReadKeyPair(one.cert, one.key); err == nil {
			list = append(list, metrics.Certificate{Use: one.use, NotBefore: pair.Leaf.NotBefore, NotAfter: pair.Leaf.NotAfter})
		}
	}
	return list
}

// renewalTime is how long before its expiration a certificate is due for renewal. Short-lived
// certificates are usually renewed automatically, so they are due only in the last tenth of their
// lifetime.
const renewalTime = 14 * 24 * time.Hour

// Expiring returns the earliest expiration among the certificates that are due for renewal, or the
// zero time if none is due.
func Expiring(list []metrics.Certificate, now time.Time) (first time.Time) {
	for _, c := range list {
		due := c.NotAfter.Add(-min(renewalTime, c.NotAfter.Sub(c.NotBefore)/10))
		if now.After(due) && (first.IsZero() || c.NotAfter.Before(first)) {
			first = c.NotAfter
		}
	}
	return first
}
