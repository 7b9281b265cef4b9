package certs

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"errors"
)

// ErrEncryptedKey means that a private key is protected by a passphrase.
var ErrEncryptedKey = errors.New("the private key is encrypted, and Ticketing can't ask for its passphrase; " +
	"decrypt it with: openssl pkey -in ENCRYPTED.pem -out KEY.pem")

var errChainOrder = errors.New("the certificate chain is in the wrong order; " +
	"put the certificate that belongs to the private key first, followed by the CAs that signed it")

// KeyPair is tls.X509KeyPair with errors that name the usual mistakes. It accepts exactly the same input.
func KeyPair(certPEM, keyPEM []byte) (tls.Certificate, error) {
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	switch {
	case err == nil:
		return pair, nil
	case IsEncrypted(keyPEM):
		return pair, ErrEncryptedKey
	case anyCertificateMatches(certPEM, keyPEM):
		return pair, errChainOrder
	}
	return pair, err
}

// IsEncrypted reports whether a PEM file has an encrypted key, in PKCS #8 or in OpenSSL's traditional form.
func IsEncrypted(keyPEM []byte) bool {
	return bytes.Contains(keyPEM, []byte("BEGIN ENCRYPTED PRIVATE KEY")) || bytes.Contains(keyPEM, []byte("Proc-Type: 4,ENCRYPTED"))
}

func anyCertificateMatches(certPEM, keyPEM []byte) bool {
	for block, rest := pem.Decode(certPEM); block != nil; block, rest = pem.Decode(rest) {
		_, err := tls.X509KeyPair(pem.EncodeToMemory(block), keyPEM)
		if err == nil {
			return true
		}
	}
	return false
}
