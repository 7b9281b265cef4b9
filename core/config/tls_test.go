package config

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/internal/testca"
)

// loadWithCertificate loads a configuration that has a certificate in one section.
func loadWithCertificate(t *testing.T, section string, ca *testca.CA, cert, key string) (Warnings, error) {
	text := fmt.Sprintf("[%s]\ncert = %q\nkey = %q\n", section, cert, key)
	if section == "cluster" {
		text += fmt.Sprintf("ca = %q\nnode_id = 'a'\ndata_dir = %q\n", ca.WriteFile(t, t.TempDir()), t.TempDir())
		text += "members = [{id = 'a', raft = '127.0.0.1:5226', client = '127.0.0.1:5225'}]\n"
	}
	_, warnings, err := Load(Sources{Data: []byte(text)})
	return warnings, err
}

func TestAnEncryptedKeyAndAReversedChainAreNamed(t *testing.T) {
	ca := testca.New(t)
	pair := ca.Node(t, "a")
	traditional := map[string]string{"Proc-Type": "4,ENCRYPTED", "DEK-Info": "AES-256-CBC,00"}
	for _, c := range []struct {
		blocks []*pem.Block // replace the file of their kind
		want   string
	}{
		{[]*pem.Block{{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("ciphertext")}}, "key is encrypted"},
		{[]*pem.Block{{Type: "RSA PRIVATE KEY", Headers: traditional, Bytes: []byte("ciphertext")}}, "key is encrypted"},
		{[]*pem.Block{{Type: "CERTIFICATE", Bytes: ca.Cert.Raw}, {Type: "CERTIFICATE", Bytes: pair.Cert.Raw}}, "wrong order"},
		{[]*pem.Block{{Type: "CERTIFICATE", Bytes: ca.Cert.Raw}}, "does not match"},
	} {
		cert, key := pair.WriteFiles(t, t.TempDir())
		replaced := key
		if c.blocks[0].Type == "CERTIFICATE" {
			replaced = cert
		}
		var text []byte
		for _, block := range c.blocks {
			text = append(text, pem.EncodeToMemory(block)...)
		}
		err := os.WriteFile(replaced, text, 0o600)
		if err != nil {
			t.Fatal(err)
		}

		for _, section := range []string{"tls", "admin", "cluster"} {
			_, err = loadWithCertificate(t, section, ca, cert, key)
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("%s: got %v, want %q", section, err, c.want)
			}
		}
	}
}

func TestAMissingKeyUsageIsNamed(t *testing.T) {
	ca := testca.New(t)
	only := func(usages ...x509.ExtKeyUsage) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.ExtKeyUsage = usages }
	}
	named := func(c *x509.Certificate) { c.DNSNames = []string{"localhost"} }
	unnamed := func(c *x509.Certificate) { c.DNSNames = nil }
	for i, c := range []struct {
		section        string
		change         func(*x509.Certificate)
		warning, fault string
	}{
		{"tls", only(), "", ""},
		{"tls", only(x509.ExtKeyUsageAny), "", ""},
		{"tls", only(x509.ExtKeyUsageClientAuth), "usage serverAuth", ""},
		{"admin", only(x509.ExtKeyUsageClientAuth), "usage serverAuth", ""},
		{"tls", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment }, "digitalSignature", ""},
		{"tls", unnamed, "subjectAltName", ""},
		{"cluster", unnamed, "", ""},
		{"cluster", only(x509.ExtKeyUsageServerAuth), "", "usage clientAuth"},
		{"cluster", only(x509.ExtKeyUsageClientAuth), "", "usage serverAuth"},
	} {
		cert, key := ca.Node(t, "a", named, c.change).WriteFiles(t, t.TempDir())
		warnings, err := loadWithCertificate(t, c.section, ca, cert, key)
		if (err != nil) != (c.fault != "") || !strings.Contains(fmt.Sprint(err), c.fault) {
			t.Errorf("case %d: got the error %v, want %q", i, err, c.fault)
		}
		text := fmt.Sprint(warnings)
		if strings.Contains(text, "may reject") != (c.warning != "") || !strings.Contains(text, c.warning) {
			t.Errorf("case %d: got the warnings %s, want %q", i, text, c.warning)
		}
	}
}
