package deploy

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const (
	day = 24 * time.Hour

	// defaultCertificateDays is five years, and then the 90 days in which a cluster warns.
	defaultCertificateDays = 1920
	// maxCertificateDays keeps new certificates within the life of a new CA.
	maxCertificateDays = 3650
	// caTime is the life of a CA. It has room for two default lives of certificates.
	caTime = 11 * 365 * day

	// serverTime is the longest life of one certificate that browsers see. Apple's systems reject a server's
	// certificate that is valid for more than 825 days, even if a private CA has signed it.
	serverTime = 820 * day
	// overlap is how long two certificates of a series are both valid. Servers change in its middle.
	overlap = 60 * day
)

// certificateTime returns how long a new certificate, or a new series, is valid.
func (s *Spec) certificateTime() time.Duration {
	if s.CertificateDays == 0 {
		return defaultCertificateDays * day
	}
	return time.Duration(s.CertificateDays) * day
}

// span is the validity of one certificate.
type span struct{ from, to time.Time }

// split returns overlapping spans of at most serverTime that cover s.
func (s span) split() (list []span) {
	for s.to.Sub(s.from) > serverTime {
		end := s.from.Add(serverTime)
		list = append(list, span{s.from, end})
		s.from = end.Add(-overlap)
	}
	return append(list, s)
}

// noteLife adds a note if a certificate doesn't last as long as the Spec says.
func (m *maker) noteLife(t *trust, series *certs.Series) {
	var note Note
	ca := series.Issuer(certs.Authorities(t.file)...)
	switch {
	case series.End().Sub(series.Start()) > m.s.certificateTime()+clockSlack:
		note = Note{"certificate_days", "existing certificates last longer: to replace them, run ticketing generate renew"}
	case ca != nil && !series.End().Before(ca.NotAfter):
		note = Note{caFile(t.name, ""), fmt.Sprintf("expires on %s, and its certificates with it: replace it before then (ticketing generate rotate-ca)",
			ca.NotAfter.Format(time.DateOnly))}
	default:
		return
	}
	if !slices.Contains(m.out.Notes, note) {
		m.out.Notes = append(m.out.Notes, note)
	}
}
