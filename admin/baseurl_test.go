package admin

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
)

func TestTheConsolesLinkNamesAHostOfItsCertificate(t *testing.T) {
	for _, c := range []struct {
		addr  string
		names []string
		ip    string
		want  string
	}{
		{"[::]:5280", []string{"*.example", "n1.example"}, "", "https://n1.example:5280"},
		{"0.0.0.0:5280", nil, "10.0.0.1", "https://10.0.0.1:5280"},
		{"[::]:5280", []string{"*.example"}, "", "https://localhost:5280"},
		{"[::]:5280", []string{"localhost", "n1.example"}, "", "https://n1.example:5280"},
		{"10.0.0.1:5280", []string{"n1.example"}, "10.0.0.1", "https://10.0.0.1:5280"},
		{"127.0.0.1:5280", []string{"n1.example", "localhost"}, "", "https://localhost:5280"},
		{"127.0.0.1:5280", []string{"n1.example"}, "", "https://127.0.0.1:5280"},
	} {
		leaf := &x509.Certificate{DNSNames: c.names}
		if c.ip != "" {
			leaf.IPAddresses = []net.IP{net.ParseIP(c.ip)}
		}
		got := BaseURL(c.addr, &tls.Config{Certificates: []tls.Certificate{{Leaf: leaf}}})
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
