//go:build e2e

package librarytest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"testing"
	"time"
)

// underscoreHost is a name of the server's certificate, as a container can have it.
const underscoreHost = "lock_server"

// saveCertificates returns a directory with NAME.pem and NAME-key.pem for a server, and for a client with each format
// of keys: pkcs8, rsa and ec. All are self-signed. clients.pem has the clients' certificates.
func saveCertificates(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	encode := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	savePair := func(name string, key crypto.Signer, label string, keyDER []byte) string {
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
			DNSNames: []string{underscoreHost}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		check(t, err)
		save(t, dir, name+"-key.pem", encode(label, keyDER))
		return load(t, save(t, dir, name+".pem", encode("CERTIFICATE", der)))
	}
	saveEC := func(name, label string, marshal func(*ecdsa.PrivateKey) ([]byte, error)) string {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		check(t, err)
		der, err := marshal(key)
		check(t, err)
		return savePair(name, key, label, der)
	}
	pkcs8 := func(key *ecdsa.PrivateKey) ([]byte, error) { return x509.MarshalPKCS8PrivateKey(key) }

	saveEC("server", "PRIVATE KEY", pkcs8)
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	clients := savePair("rsa", rsaKey, "RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey))
	clients += saveEC("pkcs8", "PRIVATE KEY", pkcs8)
	clients += saveEC("ec", "EC PRIVATE KEY", x509.MarshalECPrivateKey)
	save(t, dir, "clients.pem", clients)
	return dir
}
