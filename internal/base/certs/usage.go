package certs

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
)

// usageNames has OpenSSL's names for the extended key usages of TLS.
var usageNames = map[x509.ExtKeyUsage]string{x509.ExtKeyUsageServerAuth: "serverAuth", x509.ExtKeyUsageClientAuth: "clientAuth"}

// CheckUsage returns an error that names the first certificate of a chain that rules out a usage. A certificate that lists no
// extended key usages allows all of them.
func CheckUsage(usage x509.ExtKeyUsage, chain ...*x509.Certificate) error {
	for _, cert := range chain {
		isRestricted := len(cert.ExtKeyUsage)+len(cert.UnknownExtKeyUsage) > 0
		isListed := slices.Contains(cert.ExtKeyUsage, usage) || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
		if isRestricted && !isListed {
			return fmt.Errorf("the certificate %q lacks the extended key usage %s; have it issued again with that usage",
				cert.Subject.CommonName, usageNames[usage])
		}
	}
	return nil
}

// ServerFlaws returns the reasons why clients may reject a server's certificate although they trust its CA.
func ServerFlaws(cert *x509.Certificate) (flaws []error) {
	err := CheckUsage(x509.ExtKeyUsageServerAuth, cert)
	if err != nil {
		flaws = append(flaws, err)
	}
	maySign := cert.KeyUsage == 0 || cert.KeyUsage&x509.KeyUsageDigitalSignature != 0
	if !maySign {
		flaws = append(flaws, errors.New("the certificate lacks the key usage digitalSignature; have it issued again with that usage"))
	}
	if len(cert.DNSNames)+len(cert.IPAddresses) == 0 {
		flaws = append(flaws, errors.New("the certificate has no host name or IP address in its subjectAltName; "+
			"have it issued again with the names that clients use"))
	}
	return flaws
}

// ExplainAsClient is Explain for the side that has dialed. It also names a missing usage if the server has rejected own.
func ExplainAsClient(err error, own *x509.Certificate) error {
	err = Explain(err, own)
	mayBeRejected := own != nil && remoteAlert(err) != ""
	if !mayBeRejected {
		return err
	}
	cause := CheckUsage(x509.ExtKeyUsageClientAuth, own)
	if cause == nil {
		return err
	}
	return fmt.Errorf("%w; %w", err, cause)
}
