package deploy

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// goldenCases cover all sizes and targets.
var goldenCases = []struct {
	name string
	make func() Spec
}{
	{"one-plain", func() Spec {
		s := specOf("a")
		s.Nodes[0].Hosts, s.Nodes[0].DataDir = []string{"127.0.0.1"}, "data"
		return s
	}},
	{"one-deb", func() Spec { return specOf("a", TargetDeb) }},
	{"three-systemd", func() Spec {
		s := specOf("abc", TargetSystemd)
		s.ClientTLS.ClientCertificates, s.OTLPEndpoint = true, "http://collector.example.com:4318"
		s.Settings = map[string]any{"max_waiters": int64(100), "cluster": map[string]any{"heartbeat_timeout": "1s", "election_timeout": "1s"}}
		s.Nodes[2].Settings = map[string]any{"max_waiters": int64(200), "log_level": "debug"}
		s.Nodes[1].DataDir = "/srv/locks"
		return s
	}},
	{"three-ipv6", func() Spec {
		s := specOf("abc", TargetSystemd)
		for i := range s.Nodes {
			s.Nodes[i].Hosts = []string{fmt.Sprintf("[fd00::%d]", i+1)} // as in a URL
			s.Nodes[i].Listen = s.Nodes[i].Hosts[0]
		}
		return s
	}},
	{"three-appliance", func() Spec {
		s := specOf("abc", TargetAppliance)
		s.Nodes[0].Address, s.Nodes[0].Gateway, s.Nodes[0].DNS = "10.0.0.5/24", "10.0.0.1", []string{"10.0.0.2", "10.0.0.3"}
		return s
	}},
	{"three-compose", func() Spec { return specOf("abc", TargetCompose) }},
	{"three-kubernetes", func() Spec {
		s := specOf("abc", TargetKubernetes)
		s.Image, s.Namespace, s.OTLPEndpoint = "registry.example.com/ticketing:1.2", "locks", "http://otel.observability.svc:4318"
		return s
	}},
	{"three-own", func() Spec {
		s := specOf("abc", TargetSystemd)
		s.ClientTLS = ClientTLS{Mode: TLSOwn, ClientCertificates: true}
		return s
	}},
	{"three-off", func() Spec {
		s := specOf("abc", TargetSystemd)
		s.ClientTLS.Mode, s.ClientTLS.AllowPlaintext, s.Metrics = TLSOff, true, new(bool)
		return s
	}},
}

// Bundles with the same seed and time are equal. Without a seed, all secrets differ.
func TestBundleDependsOnSeed(t *testing.T) {
	renderWith := func(seed uint64) (b *Bundle) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if seed != 0 {
				seedRandom(t, seed)
			}
			s := specOf("abc", TargetSystemd)
			s.ClientTLS.ClientCertificates = true
			b = render(t, s, Options{Version: "test"})
		})
		return b
	}
	a, b := renderWith(7), renderWith(7)
	for i := range a.Files {
		if !bytes.Equal(a.Files[i].Data, b.Files[i].Data) {
			t.Errorf("%s differs with the same seed", a.Files[i].Path)
		}
	}
	x, y := renderWith(0), renderWith(0)
	for i := range x.Files {
		f := &x.Files[i]
		secret := strings.HasSuffix(f.Path, "-key.pem") || strings.HasSuffix(f.Path, "token") || strings.HasSuffix(f.Path, "tokens") || strings.HasSuffix(f.Path, ".pem")
		if secret && bytes.Equal(f.Data, y.Files[i].Data) {
			t.Errorf("%s is the same in two bundles", f.Path)
		}
	}
}

// Only the owner can read files with secrets. All other files are readable.
func TestPermissionsAndMaskedSecrets(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	s.ClientTLS.ClientCertificates = true
	b := render(t, s, Options{})
	secrets := map[string]bool{}
	for i := range b.Files {
		f := &b.Files[i]
		want := modeOpen
		switch {
		case secretName(f.Path):
			want = modeSecret
		case strings.HasSuffix(f.Path, ".sh"):
			want = modeScript
		}
		if f.Mode != want {
			t.Errorf("%s: got mode %04o, want %04o", f.Path, f.Mode, want)
		}
		for _, m := range tokenText().FindAllString(string(f.Data), -1) {
			secrets[m] = true
		}
		if !f.Secret() && (strings.Contains(string(f.Data), "PRIVATE KEY-----") || tokenText().Match(f.Data)) {
			t.Errorf("%s is readable by others and contains a secret", f.Path)
		}
		if masked := f.Masked(); tokenText().MatchString(masked) || regexp.MustCompile(`PRIVATE KEY-----\n[A-Za-z0-9+/]`).MatchString(masked) {
			t.Errorf("%s: Masked returns a secret: %s", f.Path, masked)
		}
	}
	if len(secrets) != 5 { // two clients, two users, Prometheus
		t.Errorf("got %d tokens, want 5", len(secrets))
	}
	dir := writeBundle(t, b)
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != modeDir {
		t.Errorf("directory: got %v and error %v, want mode 0700", info, err)
	}
}

// Certificates have unique 128-bit serial numbers and the documented lifetimes. Only CAs can sign.
func TestCertificateProperties(t *testing.T) {
	s := specOf("abc")
	s.ClientTLS.ClientCertificates = true
	b := render(t, s, Options{})
	serials, widest := map[string]string{}, 0
	for i := range b.Files {
		f := &b.Files[i]
		if !strings.HasSuffix(f.Path, ".pem") || f.Secret() {
			continue
		}
		certs, err := parseCertificates(f.Data)
		if err != nil {
			t.Fatal(err)
		}
		c := certs[0]
		if other, ok := serials[c.SerialNumber.String()]; ok && other != c.Subject.CommonName {
			t.Errorf("%s and %s have the same serial number", other, c.Subject.CommonName)
		}
		serials[c.SerialNumber.String()] = c.Subject.CommonName
		widest = max(widest, c.SerialNumber.BitLen())
		life := leafTime
		if c.IsCA {
			life = caTime
		}
		if !c.NotBefore.Equal(testTime.Add(-clockSlack)) || !certs[len(certs)-1].NotAfter.Equal(testTime.Add(life)) || c.SerialNumber.Sign() <= 0 || c.SerialNumber.BitLen() > 128 {
			t.Errorf("%s: unexpected validity %v to %v or serial number %v", f.Path, c.NotBefore, c.NotAfter, c.SerialNumber)
		}
		if c.IsCA != strings.Contains(f.Path, "ca.pem") || c.IsCA != (c.KeyUsage&x509.KeyUsageCertSign != 0) {
			t.Errorf("%s: unexpected CA flag %v or key usage %v", f.Path, c.IsCA, c.KeyUsage)
		}
	}
	if widest < 120 {
		t.Errorf("the longest serial number has only %d bits", widest)
	}
}

// Rendering a bundle again changes only what differs in the Spec, even if directories were handed
// out and CA keys moved offline.
func TestRenderWithKeepChangesOnlyDifferences(t *testing.T) {
	s := specOf("abc", TargetCompose)
	first := render(t, s, Options{})
	later := testTime.AddDate(0, 1, 0)
	if d := Diff(first, render(t, s, Options{Keep: first, Now: later})); len(d) > 0 {
		t.Errorf("same Spec: got differences %v", d)
	}
	dir := writeBundle(t, first)
	for _, name := range []string{"clients/web", "admins/alice/admin-token", "ca/cluster-ca-key.pem", "ca/service-ca-key.pem", "nodes/a/tls/node-key.pem"} {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	s.Clients = append(s.Clients, Client{"new"})[1:]
	s.Target = TargetSystemd
	next := render(t, s, Options{Keep: kept, Now: later})
	if err := next.Write(dir); err != nil {
		t.Fatal(err)
	}
	tokens := string(next.File("nodes/a/tokens"))
	if !strings.Contains(tokens, "batch "+first.tokenOf("batch")) || strings.Contains(tokens, "web ") || !strings.Contains(tokens, "new tkc_") {
		t.Errorf("want the old token of batch, a new one for new, and none for web, got %s", tokens)
	}
	if !bytes.Equal(next.File("nodes/a/admin-credentials"), first.File("nodes/a/admin-credentials")) || next.File("admins/alice/admin-token") != nil {
		t.Error("a token that was handed out was replaced")
	}
	if _, err := os.Stat(filepath.Join(dir, "compose.yaml")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("compose.yaml was not removed: %v", err)
	}
	s.Nodes = append(s.Nodes, Node{ID: "d", Hosts: []string{"d.example.com"}})
	if _, err := Render(s, Options{Keep: kept, Now: later}); !errors.Is(err, ErrNoCAKey) {
		t.Errorf("new node without the CA key: got %v, want ErrNoCAKey", err)
	}
}

// A bundle can be rendered again although credentials were handed out and CA keys moved offline,
// as long as nothing must be signed.
func TestRenderWithoutHandedOutCredentials(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	s.ClientTLS.ClientCertificates = true
	dir := writeBundle(t, render(t, s, Options{}))
	for _, name := range []string{"clients", "admins", "ca/cluster-ca-key.pem", "ca/service-ca-key.pem", "nodes/a/tls/node-key.pem", "nodes/a/tls/server-key.pem"} {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second time, the manifest doesn't have the removed files either
		kept, err := Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		b := render(t, s, Options{Keep: kept})
		if b.File("clients/web/client.pem") != nil || b.File("admins/alice/operator.pem") != nil || b.File("nodes/a/tls/node.pem") == nil || b.File("nodes/a/cloud-init.yaml") != nil || b.File("nodes/b/cloud-init.yaml") == nil {
			t.Error("a certificate that was handed out was replaced, or cloud-init.yaml lacks keys")
		}
		if !slices.ContainsFunc(b.Notes, func(n Note) bool { return n.Field == "clients/web/client.pem" }) {
			t.Errorf("want a note about clients/web/client.pem, got %v", b.Notes)
		}
		if err := b.Write(dir); err != nil {
			t.Fatal(err)
		}
		if r := verify(t, dir, testTime); r.Faults != nil {
			t.Error(r.Faults)
		}
	}
	s.Clients = append(s.Clients, Client{"new"})
	kept, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Render(s, Options{Keep: kept, Now: testTime}); !errors.Is(err, ErrNoCAKey) {
		t.Errorf("new client without the CA key: got %v, want ErrNoCAKey", err)
	}
	if err := os.RemoveAll(filepath.Join(dir, "nodes")); err != nil {
		t.Fatal(err)
	}
	if kept, err = Load(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := Render(s, Options{Keep: kept, Now: testTime}); err == nil || !strings.Contains(err.Error(), "lock out every client") {
		t.Errorf("without the nodes' directories: got error %v", err)
	}
}

// Hosts may end in a dot, but only Go accepts certificates with such names.
func TestCertificateNamesHaveNoTrailingDot(t *testing.T) {
	s := specOf("a")
	s.Nodes[0].Hosts = []string{"a.example.com."}
	b := render(t, s, Options{})
	certs, err := parseCertificates(b.File("nodes/a/" + serverCert))
	if err != nil || certs[0].DNSNames[0] != "a.example.com" {
		t.Errorf("got names %v and error %v, want a.example.com", certs[0].DNSNames, err)
	}
	if r := verify(t, writeBundle(t, b), testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
}

// After a change of the TLS mode, generated certificates are not mistaken for the operator's.
func TestChangeOfTLSModeDropsGeneratedCertificates(t *testing.T) {
	s := specOf("abc")
	generated := render(t, s, Options{})
	s.ClientTLS.Mode = TLSOwn
	own := render(t, s, Options{Keep: generated})
	if own.File("nodes/a/"+serverCert) != nil || own.File("nodes/a/"+adminCert) != nil || own.File("clients/web/ca.pem") != nil {
		t.Error("generated certificates were kept in the mode provided")
	}
	s.ClientTLS.Mode = TLSGenerated
	back := render(t, s, Options{Keep: own})
	if r := verify(t, writeBundle(t, back), testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
}

func (b *Bundle) tokenOf(client string) string {
	return strings.TrimSpace(string(b.File("clients/" + client + "/token")))
}

// Write rejects a directory that is not a bundle, and keeps unknown files in a bundle.
func TestWriteKeepsUnknownFiles(t *testing.T) {
	b := render(t, specOf("a"), Options{})
	dir := t.TempDir()
	if err := b.Write(dir); err != nil {
		t.Errorf("empty directory: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "mine"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := b.Write(dir); err != nil {
		t.Errorf("existing bundle: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "mine")); err != nil {
		t.Errorf("unknown file: %v", err)
	}
	other := t.TempDir()
	if err := os.WriteFile(filepath.Join(other, "mine"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := b.Write(other); !errors.Is(err, ErrNotABundle) {
		t.Errorf("not a bundle: got %v, want ErrNotABundle", err)
	}
	if names, _ := os.ReadDir(other); len(names) != 1 {
		t.Errorf("not a bundle: got files %v, want one", names)
	}
}

func TestSafePath(t *testing.T) {
	for name, safe := range map[string]bool{"a": true, "a/b.c": true, "": false, "/a": false, "..": false, "a/../../b": false, "a//b": false, "./a": false, `a\b`: false, "C:a": false, "a\x00": false} {
		if safePath(name) != safe {
			t.Errorf("safePath(%q): got %v", name, !safe)
		}
	}
}

func TestArchiveHasAllFilesAndModes(t *testing.T) {
	b := render(t, specOf("abc", TargetSystemd), Options{})
	var packed bytes.Buffer
	if err := b.Archive(&packed, "orders", testTime); err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(&packed)
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for in := tar.NewReader(r); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Typeflag == tar.TypeDir {
			if h.Mode != int64(modeDir) {
				t.Errorf("%s: got mode %o", h.Name, h.Mode)
			}
			continue
		}
		n++
		f := b.lookup(strings.TrimPrefix(h.Name, "orders/"))
		data, err := io.ReadAll(in)
		if f == nil || err != nil || !bytes.Equal(data, f.Data) || fs.FileMode(h.Mode) != f.Mode {
			t.Errorf("%s: wrong content or mode, error %v", h.Name, err)
		}
	}
	if n != len(b.Files) {
		t.Errorf("got %d files, want %d", n, len(b.Files))
	}
}

// Names such as "no" and "true" stay strings in YAML files.
func TestYAMLKeywordsAsNames(t *testing.T) {
	for target, file := range map[string]string{TargetCompose: "compose.yaml", TargetKubernetes: "setup.yaml"} {
		s := specOf("abc", target)
		s.Name, s.Namespace = "no", "null"
		for i, id := range []string{"on", "y", "true"} {
			s.Nodes[i].ID = id
		}
		var doc struct {
			Name     string
			Services map[string]struct{ Volumes []string }
			Metadata struct{ Name string }
		}
		if err := yaml.Unmarshal(render(t, s, Options{}).File(file), &doc); err != nil {
			t.Fatal(err)
		}
		if target == TargetCompose && (doc.Name != "no" || len(doc.Services["true"].Volumes) != 2) || target == TargetKubernetes && doc.Metadata.Name != "null" {
			t.Errorf("%s: a name was not read as a string: %+v", file, doc)
		}
	}
}
