package deploy

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Choices for certificates that remain only for converted bundles.
const (
	keyP256    = "p256"
	keyEd25519 = "ed25519"
	// tlsRequest is the ClientTLS.Mode in which each node creates its key, and the operator's CA signs.
	tlsRequest = "csr"
)

// newKey creates a key of a Spec.KeyType.
func newKey(keyType string) (crypto.Signer, error) {
	if keyType == keyEd25519 {
		_, key, err := ed25519.GenerateKey(rand.Reader)
		return key, err
	}
	return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
}

// permittedHosts returns the hosts for which a new CA may sign, or nil for all.
func (m *maker) permittedHosts(ca string) (hosts []string) {
	if ca != ServiceCA || !m.s.NameConstraints {
		return nil
	}
	for i := range m.s.Nodes {
		hosts = append(hosts, m.serverNames(i)...)
	}
	return hosts
}

// constrain limits a CA to the result of permittedHosts. That always has a name and an address, those
// of loopback. A type without any entry would be unlimited.
func constrain(ca *x509.Certificate, hosts []string) {
	ca.PermittedDNSDomainsCritical = hosts != nil
	for _, host := range hosts {
		if ip, err := netip.ParseAddr(host); err == nil {
			ca.PermittedIPRanges = append(ca.PermittedIPRanges, &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(ip.BitLen(), ip.BitLen())})
		} else {
			ca.PermittedDNSDomains = append(ca.PermittedDNSDomains, strings.TrimPrefix(host, "*."))
		}
	}
}

// checkConstraints fails if clients would reject a new certificate for the name constraints of its CA.
func (m *maker) checkConstraints(t *trust, cert []byte) error {
	chain, err := parseCertificates(cert)
	if err != nil {
		return err
	}
	_, err = chain[0].Verify(x509.VerifyOptions{Roots: poolOf(t.file), CurrentTime: m.now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.CANotAuthorizedForThisName {
		return fmt.Errorf("%w: remove name_constraints from %s, replace the %s CA (ticketing generate rotate-ca), and then add the name", err, SpecFile, t.name)
	}
	return nil
}

// requestFile describes the certificate request of a node, in its directory.
const requestFile = "tls/request.json"

type request struct {
	Name    string   `json:"name"`
	Hosts   []string `json:"hosts"`
	KeyType string   `json:"key_type"`
}

// request adds the requestFile of node i, in the mode tlsRequest.
func (m *maker) request(i int) error {
	if m.s.ClientTLS.Mode != tlsRequest {
		return nil
	}
	id := m.s.Nodes[i].ID
	data, err := json.MarshalIndent(request{m.s.Name + " server " + id, m.serverNames(i), m.s.KeyType}, "", "  ")
	m.out.put(nodeDir(id)+"/"+requestFile, modeOpen, append(data, '\n'))
	return err
}

// MakeRequest writes a certificate request into the directory of a node with the ClientTLS.Mode "csr",
// and returns its path. It creates the node's key if there is none.
func MakeRequest(dir string) (string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	var r request
	file, err := root.Open(requestFile)
	if err == nil {
		defer file.Close()
		err = safedecode.Settings.ReadJSON(file, MaxSpec, &r)
	}
	if err != nil {
		return "", fmt.Errorf("%s is not the directory of a node with the mode %s: %w", dir, tlsRequest, err)
	}
	key, err := requestKey(root, r.KeyType)
	if err != nil {
		return "", fmt.Errorf("%s: %w", filepath.Join(dir, serverKey), err)
	}
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: r.Name}}
	template.DNSNames, template.IPAddresses = splitHosts(r.Hosts)
	der, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	if err != nil {
		return "", err
	}
	const name = "tls/server.csr"
	return filepath.Join(dir, name), root.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), modeOpen)
}

// requestKey reads the key of a node's server, or creates it.
func requestKey(root *os.Root, keyType string) (crypto.PrivateKey, error) {
	data, err := root.ReadFile(serverKey)
	if certs.IsEncrypted(data) {
		return nil, certs.ErrEncryptedKey
	}
	if block, _ := pem.Decode(data); block != nil {
		return x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(errors.New("no PEM key found"), err)
	}
	key, err := newKey(keyType)
	if err != nil {
		return nil, err
	}
	if data, err = encodeKey(key); err != nil {
		return nil, err
	}
	return key, writeFile(root, serverKey, &File{Mode: modeSecret, Data: data})
}
