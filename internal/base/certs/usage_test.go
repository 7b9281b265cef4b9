package certs

import (
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
)

func TestAFailedHandshakeNamesAMissingUsage(t *testing.T) {
	rejected := &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")}
	forServers := &x509.Certificate{NotAfter: Now().AddDate(1, 0, 0), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	unrestricted := &x509.Certificate{NotAfter: forServers.NotAfter}
	for name, c := range map[string]struct {
		err     error
		isNamed bool
	}{
		"a client with a server's certificate": {ExplainAsClient(rejected, forServers), true},
		"the server that rejects it":           {Explain(x509.CertificateInvalidError{Reason: x509.IncompatibleUsage}, nil), true},
		"an unrestricted certificate":          {ExplainAsClient(rejected, unrestricted), false},
		"no certificate":                       {ExplainAsClient(rejected, nil), false},
		"a network error":                      {ExplainAsClient(net.ErrClosed, forServers), false},
		"a rejected server":                    {Explain(rejected, forServers), false},
	} {
		if strings.Contains(c.err.Error(), "clientAuth") != c.isNamed {
			t.Errorf("%s: got %v", name, c.err)
		}
	}
}

func TestAnIntermediateCAThatRulesOutAUsageIsNamed(t *testing.T) {
	intermediate := &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	intermediate.Subject.CommonName = "Issuing CA"
	err := CheckUsage(x509.ExtKeyUsageClientAuth, &x509.Certificate{}, intermediate)
	if err == nil || !strings.Contains(err.Error(), "Issuing CA") {
		t.Errorf("got %v", err)
	}
}
