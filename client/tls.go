package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// TLSMode selects how the server's certificate is verified.
type TLSMode uint8

const (
	// TLSOff means plain TCP.
	TLSOff TLSMode = iota
	// TLSSystem verifies the certificate with the CAs that the system trusts.
	TLSSystem
	// TLSCA verifies the certificate with the CAs in CAFile or CAFunc.
	TLSCA
	// TLSInsecureSkipVerify accepts every certificate, so an attacker in between can read
	// and change all data. Use it for tests only.
	TLSInsecureSkipVerify
)

// TLS configures the encryption of connections. The broker reads the files and calls the
// function for each new connection and every 30 s. If they changed, it reconnects without
// interrupting acquires.
type TLS struct {
	Mode TLSMode

	// CAFile is a file with CA certificates in PEM format. CAFunc returns such
	// certificates instead. Mode TLSCA requires one of the two; other modes allow none.
	CAFile string
	CAFunc func() ([]byte, error)

	// CertFile and KeyFile are an optional client certificate and its private key, in PEM format.
	CertFile, KeyFile string

	// ServerName is the name that the server's certificate must contain. The default is
	// the host of the server's address.
	ServerName string

	certPEM, keyPEM string // from a client file, instead of CertFile and KeyFile
}

func (t *TLS) isSet() bool {
	return t.Mode != TLSOff || t.CAFunc != nil || cmp.Or(t.CAFile, t.CertFile, t.KeyFile, t.ServerName) != ""
}

// check returns all errors in t. It also reads the files.
func (t *TLS) check() []error {
	var faults []error
	if t.Mode > TLSInsecureSkipVerify {
		faults = append(faults, fmt.Errorf("unknown TLS mode %d", t.Mode))
	}
	hasCA := t.CAFile != "" || t.CAFunc != nil
	switch {
	case t.CAFile != "" && t.CAFunc != nil:
		faults = append(faults, errors.New("TLS: set only one of CAFile and CAFunc"))
	case t.Mode == TLSCA && !hasCA:
		faults = append(faults, errors.New("TLS: mode TLSCA requires CAFile or CAFunc"))
	case t.Mode != TLSCA && hasCA:
		faults = append(faults, errors.New("TLS: CAFile and CAFunc require mode TLSCA"))
	}
	if (t.CertFile == "") != (t.KeyFile == "") {
		faults = append(faults, errors.New("TLS: CertFile and KeyFile must be set together"))
	}
	if t.Mode == TLSOff && (t.CertFile != "" || t.KeyFile != "" || t.ServerName != "") {
		faults = append(faults, errors.New("TLS is off, but a certificate or server name is set"))
	}
	if len(faults) > 0 {
		return faults
	}
	if t.CAFile != "" {
		if _, _, err := t.authorities(); err != nil {
			faults = append(faults, err)
		}
	}
	if _, err := t.certificates(); err != nil {
		faults = append(faults, err)
	}
	return faults
}

// config returns the TLS configuration for a connection to addr. It reads the files again, and shows the CAs' PEM to
// inspect.
func (t *TLS) config(addr string, inspect func(pem []byte)) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.ServerName, Time: certs.Now}
	if cfg.ServerName == "" {
		cfg.ServerName, _, _ = net.SplitHostPort(addr)
	}
	var err error
	switch t.Mode {
	case TLSCA:
		var pem []byte
		cfg.RootCAs, pem, err = t.authorities()
		inspect(pem)
	case TLSInsecureSkipVerify:
		cfg.InsecureSkipVerify = true
	}
	if err != nil {
		return nil, err
	}
	cfg.Certificates, err = t.certificates()
	return cfg, err
}

func (t *TLS) authorities() (pool *x509.CertPool, pem []byte, err error) {
	if t.CAFunc != nil {
		if pem, err = t.CAFunc(); err == nil {
			pem, err = input.Decode(pem)
			pem = input.CleanPEM(pem)
		}
	} else {
		pem, err = input.ReadPEM(t.CAFile)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("TLS: read CA certificates: %w", err)
	}
	pool = x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, nil, errors.New("TLS: read CA certificates: no PEM certificate found")
	}
	return pool, pem, nil
}

// warnOfSkippedCA logs, once, that a part of the CAs' PEM is unusable. The other certificates may be enough.
func (b *Broker) warnOfSkippedCA(pem []byte) {
	skipped := certs.CheckComplete(pem)
	if skipped != nil && !b.warnedOfCA.Swap(true) {
		b.cfg.Logger.Warn("ignoring a part of the CA certificates", "error", skipped)
	}
}

func (t *TLS) certificates() ([]tls.Certificate, error) {
	var cert tls.Certificate
	var err error
	switch {
	case t.certPEM != "":
		cert, err = certs.KeyPair(input.CleanPEM([]byte(t.certPEM)), input.CleanPEM([]byte(t.keyPEM)))
	case t.CertFile != "":
		cert, err = input.ReadKeyPair(t.CertFile, t.KeyFile)
	default:
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("TLS: load client certificate: %w", err)
	}
	return []tls.Certificate{cert}, nil
}
