package testcluster

import (
	"crypto/tls"
	"crypto/x509"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Token returns the client's token, or "" without a TokenFile.
func (c *Cluster) Token() string { return c.secret(c.TokenFile) }

// AdminToken returns the admin credential, or "" without an AdminTokenFile.
func (c *Cluster) AdminToken() string { return c.secret(c.AdminTokenFile) }

func (c *Cluster) secret(file string) string {
	if file == "" {
		return ""
	}
	return strings.TrimSpace(string(c.read(file)))
}

// TLSConfig returns what a client needs to connect, or nil without TLS.
func (c *Cluster) TLSConfig() *tls.Config {
	if c.CAFile == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(c.read(c.CAFile))
	if c.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
		c.check(err)
		config.Certificates = []tls.Certificate{pair}
	}
	return config
}

// Env returns the variables with which the libraries and the commands use all nodes. They replace the developer's.
func (c *Cluster) Env() []string {
	var addrs, urls []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
		if n.URL != "" {
			urls = append(urls, n.URL)
		}
	}
	return c.env(strings.Join(addrs, ","), strings.Join(urls, ","))
}

func (c *Cluster) env(addrs, urls string) []string {
	return []string{
		"TICKETING_ADDR=" + addrs, "TICKETING_URL=" + urls,
		"TICKETING_CLIENT_FILE=", "TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=" + c.TokenFile,
		"TICKETING_CA=" + c.CAFile, "TICKETING_CLIENT_CERT=" + c.CertFile, "TICKETING_CLIENT_KEY=" + c.KeyFile,
		testenv.StateEnv(c.t),
	}
}
