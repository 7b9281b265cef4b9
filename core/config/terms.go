package config

import (
	"crypto/x509"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// CertificateTerms returns when the configured certificates and their CAs are valid. It skips a file that can't be
// read, because the listener that uses it reports the error.
func (c *Config) CertificateTerms() (terms []certs.Term) {
	addCA := func(use string, ca *x509.Certificate) {
		if ca != nil {
			terms = append(terms, certs.Term{Use: use, NotBefore: ca.NotBefore, NotAfter: ca.NotAfter})
		}
	}
	for _, one := range []struct{ use, cert, ca string }{
		{certs.UseClientListener, c.TLS.Cert, ""},
		{certs.UseCluster, c.Cluster.Cert, c.Cluster.CA},
		{certs.UseAdmin, c.Admin.Cert, ""},
	} {
		series, err := certs.Parse(c.optionalPEM(one.cert))
		if err != nil {
			continue
		}
		terms = append(terms, certs.Term{Use: one.use, NotBefore: series.Start(), NotAfter: series.End()})
		addCA(one.use+certs.CASuffix, series.Issuer(certs.Authorities(c.optionalPEM(one.ca))...))
	}
	// A node can't know which CAs of this file are in use. When the last one has ended, no client connects.
	addCA(certs.UseClientCA, certs.Latest(certs.Authorities(c.optionalPEM(c.TLS.ClientCA))))
	return terms
}

// optionalPEM returns the content of a PEM file, or nothing if it is not set or can't be read.
func (c *Config) optionalPEM(file string) []byte {
	k := checker{Config: c}
	text, _ := k.readFile("", file)
	return input.CleanPEM(text)
}
