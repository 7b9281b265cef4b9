package telemetry

import (
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// Certificates returns the certificates that the configuration names, and their CAs. It skips a certificate that
// can't be loaded, because the listener that uses it reports the error.
func Certificates(c config.Config) []metrics.Certificate {
	var list []metrics.Certificate
	for _, term := range c.CertificateTerms() {
		list = append(list, metrics.Certificate(term))
	}
	return list
}

// Expiring returns the earliest expiration among the certificates that are due for renewal, or the
// zero time if none is due.
func Expiring(list []metrics.Certificate, now time.Time) (first time.Time) {
	for _, c := range list {
		due := certs.Term(c).Stage(now) >= certs.Urgent
		if due && (first.IsZero() || c.NotAfter.Before(first)) {
			first = c.NotAfter
		}
	}
	return first
}
