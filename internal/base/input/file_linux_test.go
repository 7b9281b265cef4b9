package input

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func newPair(t *testing.T) (certPEM, keyPEM []byte) {
	public, private, _ := ed25519.GenerateKey(nil)
	cert, certErr := x509.CreateCertificate(rand.Reader, new(x509.Certificate), new(x509.Certificate), public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	if certErr != nil || keyErr != nil {
		t.Fatal(certErr, keyErr)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

func TestAPairThatIsReplacedBetweenItsTwoFilesIsReadAgain(t *testing.T) {
	certFile, keyFile := filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
	err := errors.Join(syscall.Mkfifo(certFile, 0o600), syscall.Mkfifo(keyFile, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	oldCert, _ := newPair(t)
	newCert, newKey := newPair(t)
	go func() { // each write waits for its reader
		for _, cert := range [][]byte{oldCert, newCert} {
			os.WriteFile(certFile, cert, 0o600)
			os.WriteFile(keyFile, newKey, 0o600)
		}
	}()
	_, err = ReadKeyPair(certFile, keyFile)
	if err != nil {
		t.Error(err)
	}
}
