package instance

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

func TestTheConsoleAcceptsTheNamesOfBothItsCertificates(t *testing.T) {
	named := func(name string) *tls.Config {
		return &tls.Config{Certificates: []tls.Certificate{{Leaf: &x509.Certificate{DNSNames: []string{name}}}}}
	}
	got := consoleHosts(&config.Config{}, certs.NewChoice(named("locks.example.com"), named("a.internal"), ""))
	if !slices.Equal(got, []string{"locks.example.com", "a.internal"}) {
		t.Errorf("got %v", got)
	}
}
