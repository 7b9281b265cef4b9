//go:build e2e

package librarytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"strings"
	"testing"
	"time"
)

// serveWithIntermediateCA starts a server whose certificate is from one of two CAs under the same root.
// It returns the variables for the client files that trust only one of those two.
func serveWithIntermediateCA(t *testing.T) *strings.Replacer {
	ca := x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	root := issue(t, "root", ca, nil)
	issuing, sibling := issue(t, "issuing", ca, root), issue(t, "sibling", ca, root)
	leaf := issue(t, "server", x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}, issuing)

	key, err := x509.MarshalPKCS8PrivateKey(leaf.key)
	check(t, err)
	dir := t.TempDir()
	keyFile := save(t, dir, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	chainFile := save(t, dir, "chain.pem", leaf.encode()+issuing.encode())
	server := serve(t, "--tls-cert", chainFile, "--tls-key", keyFile)
	return strings.NewReplacer(
		"$issuing-ca", saveTLSClientFile(t, server.Addr, server.HTTP, issuing.encode(), token),
		"$sibling-ca", saveTLSClientFile(t, server.Addr, server.HTTP, sibling.encode(), token),
	)
}

type keyPair struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// issue returns a new key with its certificate, which is self-signed if signer is nil.
func issue(t *testing.T, name string, template x509.Certificate, signer *keyPair) *keyPair {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template.Subject = pkix.Name{CommonName: name}
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	if signer == nil {
		signer = &keyPair{&template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, &template, signer.certificate, key.Public(), signer.key)
	check(t, err)
	certificate, err := x509.ParseCertificate(der)
	check(t, err)
	return &keyPair{certificate, key}
}

func (p *keyPair) encode() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.certificate.Raw}))
}
