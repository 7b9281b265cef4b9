package deploy

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// TLS files in a node's directory.
const (
	serverCert = "tls/server.pem"
	serverKey  = "tls/server-key.pem"
	adminCert  = "tls/admin.pem"
	adminKey   = "tls/admin-key.pem"
	nodeCert   = "tls/node.pem"
	nodeKey    = "tls/node-key.pem"
	clusterCAs = "tls/cluster-ca.pem"
	clientCAs  = "tls/client-ca.pem"
)

// ownCertificates reports whether the operator's CA signs the certificates for clients and
// browsers.
func (s *Spec) ownCertificates() bool {
	return s.ClientTLS.Mode == TLSOwn || s.ClientTLS.Mode == tlsRequest
}

// serverNames returns the names for the certificates that clients and browsers see. They include
// loopback names, for use on the node itself.
func (m *maker) serverNames(i int) []string {
	names := append(m.s.names(i), "localhost", "127.0.0.1", "::1")
	var once []string
	for _, name := range names {
		if !slices.ContainsFunc(once, func(other string) bool { return canonical(other) == canonical(name) }) {
			once = append(once, name)
		}
	}
	return once
}

// nodes creates the directory of each node.
func (m *maker) nodes() error {
	for i := range m.s.Nodes {
		n := &m.s.Nodes[i]
		if err := m.nodeCertificates(i); err != nil {
			return err
		}
		dir := nodeDir(n.ID)
		if err := m.putConfig(dir+"/ticketing.toml", i); err != nil {
			return err
		}
		m.out.put(dir+"/tokens", modeSecret, m.tokensFile())
		text, err := m.credentialsFile()
		if err != nil {
			return err
		}
		m.out.put(dir+"/admin-credentials", modeSecret, text)
		if m.s.OTLPEndpoint != "" && !m.s.has(TargetCompose, TargetKubernetes) {
			m.putText(dir+"/"+collector.EnvFile, modeOpen, collector.Env(m.s.OTLPEndpoint))
		}
		if m.s.services() {
			if err := m.serviceFiles(n); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *maker) nodeCertificates(i int) error {
	n := &m.s.Nodes[i]
	dir := nodeDir(n.ID) + "/"
	if err := m.checkConsoleKeyStays(dir); err != nil {
		return err
	}
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	if err := m.certificate(m.cluster, dir+nodeCert, dir+nodeKey, leaf{m.s.Name + " node " + n.ID, nil, link.NodeURI + n.ID, both}, false); err != nil {
		return err
	}
	m.out.put(dir+clusterCAs, modeOpen, m.cluster.file)
	if m.s.ClientTLS.ClientCertificates {
		m.out.put(dir+clientCAs, modeOpen, m.service.file)
	}
	server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	if m.s.ownCertificates() {
		// Keep the operator's certificate, but not one that was generated before the mode changed.
		if !m.signedHere(dir + serverCert) {
			m.keepFile(dir + serverCert)
			m.keepFile(dir + serverKey)
		}
		return m.request(i)
	}
	names := m.serverNames(i)
	if m.s.ClientTLS.Mode == TLSGenerated {
		if err := m.certificate(m.service, dir+serverCert, dir+serverKey, leaf{m.s.Name + " server " + n.ID, names, "", server}, false); err != nil {
			return err
		}
	}
	if m.s.scheme() == "http" {
		return nil
	}
	return m.consoleCertificate(dir, leaf{m.s.Name + " console " + n.ID, names, "", server})
}

// signedHere reports whether the service CA signed a certificate of the earlier bundle.
func (m *maker) signedHere(file string) bool {
	series, err := certs.Parse(m.keep.text(file))
	if err != nil {
		return false
	}
	_, err = series.At(m.now).Verify(x509.VerifyOptions{Roots: poolOf(m.service.file), CurrentTime: m.now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil
}

// tokensFile returns the servers' file of client tokens.
func (m *maker) tokensFile() []byte {
	var b bytes.Buffer
	b.WriteString("# One client per line: NAME TOKEN. The server reloads this file on SIGHUP.\n")
	for _, t := range m.clientTokens {
		if t.name == t.secret {
			fmt.Fprintln(&b, t.secret)
			continue
		}
		fmt.Fprintln(&b, t.name, t.secret)
	}
	return b.Bytes()
}
