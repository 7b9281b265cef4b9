package certs

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
)

func configFor(names ...string) *tls.Config {
	leaf := &x509.Certificate{}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			leaf.IPAddresses = append(leaf.IPAddresses, ip)
		} else {
			leaf.DNSNames = append(leaf.DNSNames, name)
		}
	}
	return &tls.Config{Certificates: []tls.Certificate{{Leaf: leaf}}}
}

func TestTheOwnCertificateStandsInForWhatACompanysLacks(t *testing.T) {
	const host, behindNAT = "192.0.2.1", "10.0.0.1"
	own := configFor(host, "a.internal", "127.0.0.1")
	onlyNames, withHost := configFor("*.example.com"), configFor("*.example.com", host)
	for _, test := range []struct {
		company          *tls.Config
		requested, local string
		usesOwn          bool
	}{
		{onlyNames, "A.example.com", host, false},
		{onlyNames, "a.internal", host, true},
		{onlyNames, "unknown.test", host, true},
		{onlyNames, "", host, true},
		{onlyNames, "", behindNAT, true},
		{withHost, "", host, false},
		{withHost, "", behindNAT, false},
		{withHost, "", "127.0.0.1", true},
		{withHost, "a.internal", host, true},
	} {
		if got := NewChoice(test.company, own, host).UsesOwn(test.requested, test.local); got != test.usesOwn {
			t.Errorf("%+v: got %v", test, got)
		}
		if NewChoice(test.company, nil, host).UsesOwn(test.requested, test.local) {
			t.Errorf("%+v: uses a certificate that it doesn't have", test)
		}
	}
}

func TestTheConsoleDoesNotInheritTheDemandForClientCertificates(t *testing.T) {
	own := &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert}
	c := NewChoice(configFor(), own, "")
	if c.Own.ClientAuth != tls.NoClientCert || own.ClientAuth == tls.NoClientCert {
		t.Errorf("got %v for the console, and %v for clients", c.Own.ClientAuth, own.ClientAuth)
	}
}
