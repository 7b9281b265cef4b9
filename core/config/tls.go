package config

import (
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// ListenerTLS reads the files of section [tls] and returns the TLS configuration for
// client connections. It returns nil for plain TCP. Its error is Faults.
func (c *Config) ListenerTLS() (*tls.Config, error) {
	k := checker{Config: c}
	return k.clientTLS(), k.err()
}

// AdminTLS reads admin.cert and admin.key and returns the TLS configuration of the admin
// server. It returns nil for plain TCP. Its error is Faults.
func (c *Config) AdminTLS() (*tls.Config, error) {
	k := checker{Config: c}
	return k.serverTLS("admin", c.Admin.Cert, c.Admin.Key), k.err()
}

func (c *checker) clientTLS() *tls.Config {
	conf := c.serverTLS("tls", c.TLS.Cert, c.TLS.Key)
	if c.TLS.ClientCA == "" {
		return conf
	}
	pool := c.readCA("tls.client_ca", c.TLS.ClientCA)
	if c.TLS.Cert == "" {
		c.fault("tls.client_ca", "has no effect without TLS; set tls.cert and tls.key")
	}
	if conf != nil {
		conf.ClientCAs, conf.ClientAuth = pool, tls.RequireAndVerifyClientCert
	}
	return conf
}

// clusterTLS checks the certificates for connections between nodes.
func (c *checker) clusterTLS() {
	cluster := c.Cluster
	conf := c.readPair("cluster", cluster.Cert, cluster.Key)
	if (cluster.Cert == "") != (cluster.CA == "") {
		c.fault(c.firstSet("cluster.cert", "cluster.ca"), "cluster.cert and cluster.ca belong together; set both, or remove both")
	} else if conf != nil {
		if err := link.Check(link.Files{Cert: cluster.Cert, Key: cluster.Key, CA: cluster.CA}, cluster.NodeID); err != nil {
			c.fileFault("cluster.cert", err)
			return
		}
		c.readCA("cluster.ca", cluster.CA) // only for its warning about skipped certificates
	}
}

// serverTLS is readPair for a port that clients connect to. A flaw in the certificate is only a warning, because some clients
// don't check for it.
func (c *checker) serverTLS(section, certFile, keyFile string) *tls.Config {
	conf := c.readPair(section, certFile, keyFile)
	if conf == nil {
		return nil
	}
	for _, flaw := range certs.ServerFlaws(certs.Served(conf)) {
		c.warn(section+".cert", "clients may reject %q: %v", certFile, flaw)
	}
	return conf
}

// readPair reads the certificate and the private key of a section. It returns nil if they
// are not set or invalid.
func (c *checker) readPair(section, certFile, keyFile string) *tls.Config {
	certKey, keyKey := section+".cert", section+".key"
	if certFile == "" || keyFile == "" {
		if certFile != keyFile {
			c.fault(c.firstSet(certKey, keyKey), "%s and %s belong together; set both, or remove both", certKey, keyKey)
		}
		return nil
	}
	certPEM, certOK := c.readFile(certKey, certFile)
	keyPEM, keyOK := c.readSecret(keyKey, keyFile)
	if !certOK || !keyOK {
		return nil
	}
	pair, err := certs.ParsePair(input.CleanPEM(certPEM), input.CleanPEM(keyPEM))
	if err != nil {
		c.fault(certKey, "invalid certificate %q or private key %q: %v", certFile, keyFile, err)
		return nil
	}
	// This is not a fault: clients may skip the check, and a reload can load a new certificate.
	from, to := pair.Start(), pair.End()
	if now := certs.Now(); now.Before(from) || now.After(to) {
		c.warn(certKey, "certificate %q is only valid from %s to %s, so TLS connections will fail; renew it (ticketing generate renew), or check the clock",
			certFile, from.Format(time.DateOnly), to.Format(time.DateOnly))
	}
	return pair.ServerConfig()
}

func (c *checker) readCA(key, file string) *x509.CertPool {
	pool := x509.NewCertPool()
	data, ok := c.readFile(key, file)
	if !ok {
		return pool
	}
	text := input.CleanPEM(data)
	hasCertificate := pool.AppendCertsFromPEM(text)
	switch skipped := certs.CheckComplete(text); {
	case !hasCertificate && skipped != nil:
		c.fault(key, "no PEM certificate in file %q: %v", file, skipped)
	case !hasCertificate:
		c.fault(key, "no PEM certificate in file %q", file)
	case skipped != nil: // the other certificates may be all that is needed
		c.warn(key, "a part of file %q is ignored: %v", file, skipped)
	}
	return pool
}
