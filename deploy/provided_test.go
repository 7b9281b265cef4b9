package deploy

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// company is a root CA with an intermediate one.
type company struct {
	root, intermediate []byte
	issuer             *authority
}

func newCompany(t *testing.T) company {
	t.Helper()
	template := func(name string) *x509.Certificate {
		return &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, NotBefore: testTime.Add(-day), NotAfter: testTime.Add(caTime),
			IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		}
	}
	rootKey, _ := newKey(keyP256)
	key, _ := newKey(keyP256)
	root, _, _ := sign(template("root"), template("root"), rootKey, rootKey)
	intermediate, _, _ := sign(template("issuing"), template("root"), key, rootKey)
	parsed, err := parseCertificates(intermediate)
	if err != nil {
		t.Fatal(err)
	}
	return company{root, intermediate, &authority{parsed[0], key, keyP256, 365 * day}}
}

// provide returns a bundle with a certificate and its key for node a.
func (c company) provide(t *testing.T, b *Bundle, file string, want leaf, chain []byte) *Bundle {
	t.Helper()
	cert, key, err := c.issuer.issue(want, testTime)
	if err != nil {
		t.Fatal(err)
	}
	file = "nodes/a/" + file
	return b.with(file, slices.Concat(onlyCertificates(cert), chain)).with(strings.TrimSuffix(file, ".pem")+keySuffix, key)
}

func withoutKeys(t *testing.T, b *Bundle) *Bundle {
	t.Helper()
	pulled, err := Pull(nil, b.File("nodes/a/"+description.File), PullOptions{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	return pulled
}

// hasOnly reports whether a list mentions a text, or is empty if the text is.
func hasOnly(list []Fault, text string) bool {
	return (len(list) == 0) == (text == "") && strings.Contains(fmt.Sprint(list), text)
}

func TestOnlyUnusableProvidedCertificatesAreRejected(t *testing.T) {
	ca := newCompany(t)
	forClients, forConsole := specOf("a", TargetSystemd), specOf("a", TargetSystemd)
	forClients.ClientTLS = ClientTLS{Mode: TLSOwn, CA: string(ca.root)}
	forConsole.ConsoleTLS = &ConsoleTLS{CA: string(ca.root)}
	hosts := forClients.Nodes[0].Hosts
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

	for _, c := range []struct {
		name           string
		leaf           leaf
		chain          []byte
		fault, warning string
	}{
		{"both usages", leaf{hosts: hosts, usages: both}, ca.intermediate, "", ""},
		{"a wildcard without the address", leaf{hosts: []string{"*.example.com"}}, ca.intermediate, "", "not valid for 10.0.0.1"},
		{"no intermediate", leaf{hosts: hosts}, nil, "append the intermediate", ""},
		{"another host", leaf{hosts: hosts[1:]}, ca.intermediate, "not valid for host a.example.com", ""},
		{"only for clients", leaf{hosts: hosts, usages: both[1:]}, ca.intermediate, "lacks the extended key usage", ""},
	} {
		for file, s := range map[string]Spec{serverCert: forClients, adminCert: forConsole} {
			t.Run(c.name+" in "+file, func(t *testing.T) {
				b := render(t, s, Options{Keep: ca.provide(t, render(t, s, Options{}), file, c.leaf, c.chain)})
				if !strings.Contains(fmt.Sprint(b.Notes), c.fault) {
					t.Errorf("render: got %v", b.Notes)
				}
				if r := verify(t, writeBundle(t, b), testTime); !hasOnly(r.Faults, c.fault) {
					t.Errorf("verify: got %v", r.Faults)
				}
				faults, warnings := withoutKeys(t, b).CheckCertificates("a", []string{file}, testTime)
				if !hasOnly(faults, c.fault) || !hasOnly(warnings, c.warning) {
					t.Errorf("as a change: got %v and the warnings %v", faults, warnings)
				}
				if faults, _ := b.CheckCertificates("a", []string{"tokens"}, testTime); faults != nil {
					t.Errorf("unchanged: got %v", faults)
				}
			})
		}
	}
}

func TestWithoutACAProvidedCertificatesOnlyCauseWarnings(t *testing.T) {
	s := specOf("a", TargetSystemd)
	s.ClientTLS.Mode = TLSOwn
	b := newCompany(t).provide(t, render(t, s, Options{}), serverCert, leaf{hosts: []string{"other.example.com"}}, nil)
	faults, warnings := b.CheckCertificates("a", []string{serverCert}, testTime)
	if faults != nil || !hasOnly(warnings, "this machine doesn't trust it") || !hasOnly(warnings, "not valid for host") {
		t.Errorf("got %v and the warnings %v", faults, warnings)
	}
}

func TestConsoleCertificateLeavesClientsAloneAndSurvivesARenewal(t *testing.T) {
	ca, s := newCompany(t), specOf("abc", TargetAppliance)
	before := ca.provide(t, render(t, s, Options{}), adminCert, leaf{hosts: s.Nodes[0].Hosts}, ca.intermediate)
	if b := render(t, s, Options{Keep: before}); b.isForeign("nodes/a/"+adminCert) || !hasOnly(b.Notes, consoleCAField) {
		t.Errorf("without the section: got %v", b.Notes)
	}

	s.ConsoleTLS = &ConsoleTLS{CA: string(ca.root)}
	b := render(t, s, Options{Keep: before, change: change{renew: true}})
	for file, stays := range map[string]bool{
		"nodes/a/" + adminCert: true, "nodes/a/" + adminKey: true, "nodes/b/" + adminCert: false,
		"nodes/a/ticketing.toml": true, "nodes/a/" + clusterCAs: true, "clients/web/client.json": true,
	} {
		if bytes.Equal(before.File(file), b.File(file)) != stays {
			t.Errorf("%s: want unchanged = %v", file, stays)
		}
	}
	for _, file := range []string{"monitoring/ca.pem", "admins/viktor/ca.pem"} {
		if !bytes.Equal(b.File(file), slices.Concat(before.File(file), ca.root)) {
			t.Errorf("%s doesn't have both CAs", file)
		}
	}

	s.ConsoleTLS = nil
	if _, err := Render(s, Options{Keep: b, Now: testTime}); err == nil {
		t.Error("removing the section has destroyed the provided key")
	}
}

func TestExpiredCertificatesDoNotBlockARevocationWithoutCAKeys(t *testing.T) {
	s := specOf("a", TargetSystemd)
	pulled := withoutKeys(t, render(t, s, Options{}))
	s.Clients = s.Clients[:1]
	b := render(t, s, Options{Keep: pulled, Now: testTime.Add(leafTime + day)})
	if bytes.Contains(b.File("nodes/a/tokens"), []byte("batch")) || !hasOnly(b.Notes, "has expired") {
		t.Errorf("got %v", b.Notes)
	}
}

func TestAConsoleCertificateNeedsOnlyItsDNSNames(t *testing.T) {
	ca := newCompany(t)
	for mode, fault := range map[string]string{TLSGenerated: "", TLSOff: "not valid for host 10.0.0.1"} {
		s := specOf("a", TargetAppliance)
		s.Nodes[0].Hosts = []string{"10.0.0.1"}
		s.ClientTLS, s.ConsoleTLS = ClientTLS{Mode: mode, AllowPlaintext: mode == TLSOff}, &ConsoleTLS{CA: string(ca.root)}
		wildcard := leaf{hosts: []string{"*.example.com"}}
		b := render(t, s, Options{Keep: ca.provide(t, render(t, s, Options{}), adminCert, wildcard, ca.intermediate)})

		if r := verify(t, writeBundle(t, b), testTime); !hasOnly(r.Faults, fault) {
			t.Errorf("%s: verify: got %v", mode, r.Faults)
		}
		if faults, _ := b.CheckCertificates("a", []string{adminCert}, testTime); !hasOnly(faults, fault) {
			t.Errorf("%s: as a change: got %v", mode, faults)
		}
	}
}

func TestARenderNamesAChainInTheWrongOrder(t *testing.T) {
	ca, s := newCompany(t), specOf("a", TargetSystemd)
	s.ConsoleTLS = &ConsoleTLS{CA: string(ca.root)}
	const file = "nodes/a/" + adminCert
	b := ca.provide(t, render(t, s, Options{}), adminCert, leaf{hosts: s.Nodes[0].Hosts}, nil)
	for _, start := range [][]byte{ca.intermediate, ca.root, slices.Concat(ca.root, ca.intermediate)} {
		notes := fmt.Sprint(render(t, s, Options{Keep: b.with(file, slices.Concat(start, b.File(file)))}).Notes)
		if !strings.Contains(notes, "wrong order") || strings.Contains(notes, "issued again") {
			t.Errorf("got %s", notes)
		}
	}
}
