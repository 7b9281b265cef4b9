package link

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Files names the PEM files for TLS: a certificate with its chain, its private key, and the CA of
// the cluster. The zero value means plain TCP.
type Files struct{ Cert, Key, CA string }

// maxFile is the maximum size of a file in bytes. It has room for several hundred certificates.
const maxFile = 1 << 20

// credentials are the contents of Files.
type credentials struct {
	pair *certs.Pair
	ca   *x509.CertPool
	self Identity
}

// Check returns why a node can't use these files, or nil.
func Check(files Files, nodeID string) error {
	_, err := load(files, nodeID)
	return err
}

// load reads the files and checks that they match each other and nodeID, if it is set. It ignores
// the certificate's validity period, which checkTime checks.
func load(files Files, nodeID string) (*credentials, error) {
	certPEM, err := readFile(files.Cert)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	keyPEM, err := readFile(files.Key)
	if err != nil {
		return nil, fmt.Errorf("private key: %w", err)
	}
	caPEM, err := readFile(files.CA)
	if err != nil {
		return nil, fmt.Errorf("CA: %w", err)
	}
	c := &credentials{ca: x509.NewCertPool()}
	if !c.ca.AppendCertsFromPEM(caPEM) {
		return nil, fmt.Errorf("CA: no PEM certificate in %s", files.CA)
	}
	if c.pair, err = certs.ParsePair(certPEM, keyPEM); err != nil {
		return nil, fmt.Errorf("certificate %s with key %s: %w", files.Cert, files.Key, err)
	}
	if c.self, err = identityOf(c.current().Leaf); err != nil {
		return nil, fmt.Errorf("certificate %s: %w", files.Cert, err)
	}
	if nodeID != "" && c.self != (Identity{ID: nodeID}) {
		return nil, fmt.Errorf("certificate %s is for %s, but this is node %s", files.Cert, c.self, nodeID)
	}
	if err := c.checkChain(); err != nil {
		return nil, fmt.Errorf("verify certificate %s with CA %s: %w", files.Cert, files.CA, err)
	}
	return c, nil
}

// current returns this side's certificate for a new connection.
func (c *credentials) current() *tls.Certificate { return c.pair.Certificate(certs.Now()) }

// checkChain checks that the CA signed this side's certificate for every use that other nodes
// check: nodes are client and server, operators only client. It accepts an expired certificate,
// because a node must be able to start with one and load its successor later.
func (c *credentials) checkChain() error {
	chain, err := parseChain(c.current().Certificate)
	if err != nil {
		return err
	}
	usages := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if !c.self.Operator {
		usages = append(usages, x509.ExtKeyUsageServerAuth)
	}
	now := certs.Now()
	if leaf := chain[0]; now.After(leaf.NotAfter) {
		now = leaf.NotAfter
	} else if now.Before(leaf.NotBefore) {
		now = leaf.NotBefore
	}
	for _, usage := range usages {
		err := c.verify(chain, usage, now)
		invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
		if invalid.Reason == x509.IncompatibleUsage {
			cause := cmp.Or(certs.CheckUsage(usage, chain...), errors.New("the CA's own certificate restricts the extended key usages"))
			return fmt.Errorf("%w: %w (a node needs both serverAuth and clientAuth, and an admin needs clientAuth)", err, cause)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkTime checks the validity period of this side's certificate.
func (c *credentials) checkTime() error {
	leaf, now := c.current().Leaf, certs.Now()
	switch {
	case now.After(leaf.NotAfter):
		return fmt.Errorf("certificate expired at %s: connections to other nodes fail until it is renewed (ticketing generate renew)", leaf.NotAfter.Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("certificate is not valid before %s: connections to other nodes fail until then; check this machine's clock", leaf.NotBefore.Format(time.RFC3339))
	}
	return nil
}

// verify checks that a certificate chain, which starts with the leaf, leads to the cluster's CA.
func (c *credentials) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	if len(chain) == 0 {
		return errors.New("no certificate")
	}
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: c.ca, Intermediates: intermediates, CurrentTime: now,
		KeyUsages: []x509.ExtKeyUsage{usage},
	})
	return err
}

// identify verifies the certificate of the other side and returns the identity in it.
func (c *credentials) identify(state tls.ConnectionState, usage x509.ExtKeyUsage) (Identity, error) {
	if err := c.verify(state.PeerCertificates, usage, certs.Now()); err != nil {
		return Identity{}, err
	}
	return identityOf(state.PeerCertificates[0])
}

// server returns the TLS configuration for one incoming connection. It writes the identity of the other
// side to peer. Session tickets are off, because they would be useless: each connection has its own
// configuration, and with it its own ticket keys.
func (c *credentials) server(peer *Identity) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{*c.current()},
		Time:                   certs.Now,
		ClientAuth:             tls.RequireAndVerifyClientCert,
		ClientCAs:              c.ca,
		SessionTicketsDisabled: true,
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			*peer, err = c.identify(state, x509.ExtKeyUsageClientAuth)
			return err
		},
	}
}

// client returns the TLS configuration of the dialing side. check decides whether to accept the
// node that answers.
func (c *credentials) client(check func(Identity) error) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// Send the certificate even if the other side doesn't list its CA. Otherwise it would
		// report a missing certificate instead of a wrong one.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.current(), nil },
		// The standard check compares host names, but a node is identified by its ID.
		// VerifyConnection checks the chain and the ID instead.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			peer, err := c.identify(state, x509.ExtKeyUsageServerAuth)
			if err != nil {
				return fmt.Errorf("%w: %w", ErrUntrusted, err)
			}
			return check(peer)
		},
	}
}

func parseChain(der [][]byte) (chain []*x509.Certificate, err error) {
	for _, raw := range der {
		cert, err := x509.ParseCertificate(raw)
		if err != nil {
			return nil, err
		}
		chain = append(chain, cert)
	}
	return chain, nil
}

func readFile(name string) ([]byte, error) {
	if name == "" {
		return nil, errors.New("no file set; certificate, key and CA are all required")
	}
	text, err := input.ReadText(name, maxFile)
	return input.CleanPEM(text), err
}
