package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// Cure returns what to do about a certificate or a CA at a stage, in sentences. The text differs from stage to stage,
// because the webhook tells problems apart by their hints.
func Cure(ca bool, stage Stage) string {
	const (
		renew   = `Run "ticketing generate renew" with the CA keys, and `
		replace = ` If the certificates are not generated, replace their files and reload.`
		rotate  = `Replace the CA ("ticketing generate rotate-ca"), and give the new one to all clients.`
	)
	cure := renew + `follow its steps.` + replace
	switch {
	case ca:
		cure = rotate
	case stage == Expired:
		cure = renew + `install the new files on each node: "ticketing apply" can't connect now.` + replace
	}
	switch stage {
	case Urgent:
		return "Act now. " + cure
	case Expired:
		return "Don't restart nodes before the new files are in place: open connections still work. " + cure
	}
	return cure
}

// ErrExpired matches the errors of connections that fail because a certificate has expired.
var ErrExpired = errors.New("a certificate has expired")

// ErrHandshake matches the errors of a client that reaches a server, but fails in TLS.
var ErrHandshake = errors.New("TLS handshake failed")

// expiredError adds the cause and the cure to the error of a handshake.
type expiredError struct {
	err   error
	cause string
}

// Error returns the text of the handshake's error, then the cause and the cure.
func (e *expiredError) Error() string { return e.err.Error() + "; " + e.cause }

// Unwrap returns ErrExpired and the handshake's error.
func (e *expiredError) Unwrap() []error { return []error{ErrExpired, e.err} }

// Explain adds the cause and the cure to the error of a TLS connection, if a certificate has expired or lacks a key usage.
// Other errors stay as they are. own is this side's certificate, or nil.
func Explain(err error, own *x509.Certificate) error {
	if err == nil || errors.Is(err, ErrExpired) {
		return err
	}
	// The reason is the same for a certificate that is not valid yet.
	invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
	if invalid.Reason == x509.Expired && hasExpired(invalid.Cert) {
		return &expiredError{err, describeExpired(invalid.Cert)}
	}
	if invalid.Reason == x509.IncompatibleUsage {
		return fmt.Errorf("%w; the other side's certificate and its CAs must allow the extended key usage "+
			"serverAuth for a server, or clientAuth for a client", err)
	}

	// Many programs send the same alert for each certificate that they reject.
	alert := remoteAlert(err)
	if alert != "" && hasExpired(own) {
		return &expiredError{err, describeExpired(own)}
	}
	if alert == tls.AlertError(alertCertificateExpired).Error() {
		return fmt.Errorf("%w; the other side sees this side's certificate as expired or not yet valid: compare the clocks", err)
	}
	return err
}

// alertCertificateExpired is the number of the alert certificate_expired in RFC 8446.
const alertCertificateExpired = 45

func hasExpired(cert *x509.Certificate) bool { return cert != nil && Now().After(cert.NotAfter) }

func describeExpired(cert *x509.Certificate) string {
	const maxName = 80 // characters; the other side chooses it
	what, cure := "certificate", "renew it (ticketing generate renew)"
	isAuthority := cert.IsCA && len(cert.DNSNames)+len(cert.IPAddresses) == 0 // OpenSSL marks self-signed servers as CAs
	if isAuthority {
		what, cure = "CA", "replace it (ticketing generate rotate-ca)"
	}
	return fmt.Sprintf("the %s %.*q expired at %s: %s", what, maxName, cert.Subject.CommonName, cert.NotAfter.UTC().Format(time.RFC3339), cure)
}

// remoteAlert returns the text of the alert with which the other side has ended a connection, or "".
func remoteAlert(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return op.Err.Error()
	}
	return ""
}

// IsTLSFailure reports whether a connection reached the other side, and then failed in TLS.
func IsTLSFailure(err error) bool {
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	return unverified || plain || remoteAlert(err) != ""
}
