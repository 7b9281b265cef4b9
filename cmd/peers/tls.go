package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
)

// clientTLS is the TLS configuration of the minimal clients and the HTTP client. Nil means plain TCP.
var clientTLS *tls.Config

// trust makes those clients use TLS, and trust the certificates in a PEM file.
func trust(file string) error {
	pem, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	found := roots.AppendCertsFromPEM(pem)
	if !found {
		return fmt.Errorf("%s has no certificate in PEM format", file)
	}
	clientTLS = &tls.Config{RootCAs: roots}
	return nil
}
