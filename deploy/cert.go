package deploy

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const (
	// clockSlack is how far in the past a certificate starts, because clocks differ.
	clockSlack = time.Hour
	// serialBits is the length of a serial number. It is random, so that it is unique and
	// unpredictable.
	serialBits = 128
)

// clientURI is the prefix of the identity in a client's certificate. Nodes reject it as an
// identity of another node.
const clientURI = "ticketing-client://"

// authority is a CA with its key.
type authority struct {
	cert    *x509.Certificate
	key     crypto.Signer
	keyType string        // of the keys that it issues
	life    time.Duration // of the certificates that it issues
}

// leaf describes a certificate that is not a CA.
type leaf struct {
	name   string   // common name, for people
	hosts  []string // names and addresses
	uri    string
	usages []x509.ExtKeyUsage
}

func newSerial() (*big.Int, error) {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), serialBits-1))
	if err != nil {
		return nil, err
	}
	return n.Add(n, big.NewInt(1)), nil // positive, at most 128 bits
}

// newAuthority creates a CA that can't sign other CAs. With hosts, it can sign only for these.
func newAuthority(name, keyType string, hosts []string, now time.Time) (cert, key []byte, err error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSlack), NotAfter: now.Add(caTime),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	constrain(template, hosts)
	signer, err := newKey(keyType)
	if err != nil {
		return nil, nil, err
	}
	return sign(template, template, signer, signer)
}

// issue creates a key and its certificate. A server that browsers see gets a series of certificates for that key,
// and the CA, whose last day its node watches.
func (a *authority) issue(want leaf, now time.Time) (cert, key []byte, err error) {
	signer, err := newKey(a.keyType)
	if err != nil {
		return nil, nil, err
	}
	template, err := want.template()
	if err != nil {
		return nil, nil, err
	}
	whole := span{now.Add(-clockSlack), now.Add(a.life)}
	if whole.to.After(a.cert.NotAfter) {
		whole.to = a.cert.NotAfter // a certificate must not outlive its CA
	}
	spans, forBrowsers := []span{whole}, len(want.hosts) > 0
	if forBrowsers {
		spans = whole.split()
	}

	blockType := certs.Block
	for _, s := range spans {
		template.NotBefore, template.NotAfter = s.from, s.to
		der, err := create(template, a.cert, signer, a.key)
		if err != nil {
			return nil, nil, err
		}
		cert = append(cert, encodeBlock(blockType, der)...)
		blockType = certs.NextBlock
	}
	if forBrowsers {
		cert = append(cert, encodeBlock(certs.IssuerBlock, a.cert.Raw)...)
	}
	key, err = encodeKey(signer)
	return cert, key, err
}

// template returns the wanted certificate without its validity.
func (want *leaf) template() (*x509.Certificate, error) {
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: want.name},
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: want.usages,
	}
	template.DNSNames, template.IPAddresses = splitHosts(want.hosts)
	if want.uri != "" {
		uri, err := url.Parse(want.uri)
		if err != nil {
			return nil, err
		}
		template.URIs = []*url.URL{uri}
	}
	return template, nil
}

func splitHosts(hosts []string) (names []string, addresses []net.IP) {
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			addresses = append(addresses, ip)
		} else {
			names = append(names, host)
		}
	}
	return names, addresses
}

func sign(template, parent *x509.Certificate, key, by crypto.Signer) (certPEM, keyPEM []byte, err error) {
	der, err := create(template, parent, key, by)
	if err != nil {
		return nil, nil, err
	}
	keyPEM, err = encodeKey(key)
	return encodeBlock(certs.Block, der), keyPEM, err
}

// create returns a certificate with a new serial number, in DER form.
func create(template, parent *x509.Certificate, key, by crypto.Signer) (der []byte, err error) {
	if template.SerialNumber, err = newSerial(); err != nil {
		return nil, err
	}
	der, err = x509.CreateCertificate(rand.Reader, template, parent, key.Public(), by)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", template.Subject.CommonName, err)
	}
	return der, nil
}

func encodeBlock(blockType string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: blockType, Bytes: der})
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return encodeBlock("PRIVATE KEY", der), err
}

// parseCertificates returns all certificates in a PEM file, also those of a series. It returns an error if there is none.
func parseCertificates(data []byte) (list []*x509.Certificate, err error) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != certs.Block && block.Type != certs.NextBlock {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, cmp.Or(certs.CheckComplete(data), err)
		}
		list = append(list, cert)
	}
	if list == nil {
		return nil, cmp.Or(certs.CheckComplete(data), errors.New("no PEM certificate found"))
	}
	return list, nil
}

// onlyCertificates returns a PEM file without anything but its certificates.
func onlyCertificates(data []byte) (out []byte) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			out = append(out, pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: block.Bytes})...)
		}
	}
	return out
}

// fits reports whether a certificate has the wanted content, a trusted CA, and has not expired.
func (want *leaf) fits(cert *x509.Certificate, roots *x509.CertPool, now time.Time) bool {
	var hosts []string
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	hosts = append(hosts, cert.DNSNames...)
	wanted := make([]string, len(want.hosts))
	for i, host := range want.hosts {
		wanted[i] = host
		if ip := net.ParseIP(host); ip != nil {
			wanted[i] = ip.String()
		}
	}
	slices.Sort(hosts)
	slices.Sort(wanted)
	var uri string
	if len(cert.URIs) == 1 {
		uri = cert.URIs[0].String()
	}
	_, err := cert.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil && slices.Equal(hosts, wanted) && uri == want.uri && slices.Equal(cert.ExtKeyUsage, want.usages)
}

// pin returns the base64-encoded SHA-256 digest of the certificate's SubjectPublicKeyInfo, a
// common way to identify a key.
func pin(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return "sha256/" + base64.StdEncoding.EncodeToString(sum[:])
}

// poolOf returns a pool of the CAs in a PEM file. It is empty if the file is invalid.
func poolOf(data []byte) *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(data)
	return pool
}
