package deploy

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
)

// Rendered bundles have no faults. Those that need the operator's certificates have a note about
// it.
func TestRenderedBundlesPassVerify(t *testing.T) {
	for _, c := range goldenCases {
		t.Run(c.name, func(t *testing.T) {
			s := c.make()
			r := verify(t, writeBundle(t, render(t, s, Options{})), testTime)
			if r.Faults != nil {
				t.Error(r.Faults)
			}
			waiting := slices.ContainsFunc(r.Notes, func(n Note) bool { return strings.Contains(n.Text, "waiting for the certificate") })
			if waiting != s.ownCertificates() {
				t.Errorf("waiting for certificates: got %v, notes %v", waiting, r.Notes)
			}
			if s.ClientTLS.Mode == TLSGenerated && !strings.Contains(strings.Join(r.Checked, "\n"), "handshakes") {
				t.Errorf("no handshakes in the list of checks: %v", r.Checked)
			}
		})
	}
}

// editedBundle is a bundle in a directory with manual changes.
type editedBundle struct {
	t   *testing.T
	dir string
	b   *Bundle
}

func (e *editedBundle) write(name string, data []byte) {
	e.t.Helper()
	file := filepath.Join(e.dir, name)
	mode := modeOpen
	if f := e.b.lookup(name); f != nil {
		mode = f.Mode
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, data, mode)); err != nil {
		e.t.Fatal(err)
	}
}

func (e *editedBundle) replace(name, old, new string) {
	e.t.Helper()
	text := string(e.b.File(name))
	if !strings.Contains(text, old) {
		e.t.Fatalf("%s has no %q", name, old)
	}
	e.write(name, []byte(strings.ReplaceAll(text, old, new)))
}

func (e *editedBundle) remove(name string) {
	e.t.Helper()
	if err := os.RemoveAll(filepath.Join(e.dir, name)); err != nil {
		e.t.Fatal(err)
	}
}

// issue writes a certificate that the bundle's CA has signed.
func (e *editedBundle) issue(ca, cert, key string, want leaf, now time.Time) {
	e.t.Helper()
	certs, err := parseCertificates(e.b.File(caFile(ca, "")))
	if err != nil {
		e.t.Fatal(err)
	}
	signer, err := parseKey(e.b.File(caFile(ca, "-key")))
	if err != nil {
		e.t.Fatal(err)
	}
	certPEM, keyPEM, err := (&authority{certs[0], signer, keyP256, leafTime}).issue(want, now)
	if err != nil {
		e.t.Fatal(err)
	}
	e.write(cert, certPEM)
	e.write(key, keyPEM)
}

// follow does what the advice of a report says.
func (e *editedBundle) follow(r Report) {
	e.t.Helper()
	renderAgain := func() {
		if b, err := rerender(e.load(), Options{Now: testTime}, change{}); err == nil {
			e.apply(Change{Bundle: b}, nil)
		}
	}
	for _, step := range r.Advice {
		text, files, _ := strings.Cut(step, ": ")
		switch {
		case strings.Contains(text, "copy them back"):
			for name := range strings.SplitSeq(files, ", ") {
				e.write(name, e.b.File(name))
			}
		case strings.Contains(text, "move these files out") && verify(e.t, e.dir, testTime).Faults != nil:
			for name := range strings.SplitSeq(files, ", ") {
				e.remove(name)
			}
			renderAgain()
		case strings.HasPrefix(text, "Render"):
			renderAgain()
		}
	}
}

// Verify finds each fault, and its advice cures it.
func TestVerifyFindsFaults(t *testing.T) {
	server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	names := []string{"a.example.com", "10.0.0.1", "localhost", "127.0.0.1", "::1"}
	other := render(t, specOf("abc"), Options{})
	for _, c := range []struct {
		name, file, want string
		edit             func(e *editedBundle)
	}{
		{"a key that others can read", "nodes/a/tls/node-key.pem", "chmod 600", func(e *editedBundle) {
			if err := os.Chmod(filepath.Join(e.dir, "nodes/a/tls/node-key.pem"), 0o640); err != nil {
				e.t.Fatal(err)
			}
		}},
		{"an added copy of a key", "mine.txt", "chmod 600", func(e *editedBundle) { e.write("mine.txt", e.b.File("nodes/a/tls/node-key.pem")) }},
		{"an invalid manifest", "MANIFEST.json", "invalid character", func(e *editedBundle) { e.write("MANIFEST.json", []byte("what")) }},
		{"a newer manifest", "MANIFEST.json", "format", func(e *editedBundle) { e.replace("MANIFEST.json", `"format": 3`, `"format": 4`) }},
		{"an invalid Spec", "cluster.toml", "invalid name", func(e *editedBundle) { e.replace("cluster.toml", "name = 'orders'", "name = 'Orders!'") }},
		{"an outdated Spec", "cluster.toml", "node c of the bundle is missing", func(e *editedBundle) { e.replace("cluster.toml", "id = 'c'", "id = 'z'") }},
		{"no Spec", "cluster.toml", "has no cluster.toml", func(e *editedBundle) { e.remove("cluster.toml") }},
		{"an invalid configuration", "nodes/b/ticketing.toml", "unknown key", func(e *editedBundle) { e.replace("nodes/b/ticketing.toml", "listen = ':5225'", "listn = ':5225'") }},
		{"a missing tokens file", "nodes/a/ticketing.toml", "no such file", func(e *editedBundle) { e.remove("nodes/a/tokens") }},
		{"the ID of another node", "nodes/a/ticketing.toml", "wrong cluster.node_id", func(e *editedBundle) {
			e.replace("nodes/a/ticketing.toml", "node_id = 'a'", "node_id = 'b'")
			e.write("nodes/a/tls/node.pem", e.b.File("nodes/b/tls/node.pem"))
			e.write("nodes/a/tls/node-key.pem", e.b.File("nodes/b/tls/node-key.pem"))
		}},
		{"different members", "nodes/c/ticketing.toml", "different clusters", func(e *editedBundle) { e.replace("nodes/c/ticketing.toml", "a.example.com:5226", "x.example.com:5226") }},
		{"an unknown client token", "clients/web/token", "unknown token", func(e *editedBundle) { e.write("clients/web/token", []byte("tkc_of-somebody\n")) }},
		{"an unknown admin token", "admins/alice/admin-token", "unknown token", func(e *editedBundle) { e.write("admins/alice/admin-token", []byte("tka_of-somebody\n")) }},
		{"different tokens", "nodes/b/tokens", "differs", func(e *editedBundle) { e.write("nodes/b/tokens", []byte("web tkc_0123456789abcdef\n")) }},
		{"different credentials", "nodes/b/admin-credentials", "differs", func(e *editedBundle) { e.replace("nodes/b/admin-credentials", "viewer", "admin") }},
		{"invalid credentials", "nodes/b/admin-credentials", "role", func(e *editedBundle) { e.replace("nodes/b/admin-credentials", "viewer", "root") }},
		{"an invalid certificate", "nodes/a/tls/server.pem", "no PEM certificate", func(e *editedBundle) { e.write("nodes/a/tls/server.pem", nil) }},
		{"a key of another certificate", "nodes/a/tls/server-key.pem", "doesn't match nodes/a/tls/server.pem", func(e *editedBundle) { e.write("nodes/a/tls/server-key.pem", e.b.File("nodes/b/tls/server-key.pem")) }},
		{"a certificate of another CA", "nodes/a/tls/server.pem", "unknown authority", func(e *editedBundle) {
			e.write("nodes/a/tls/server.pem", other.File("nodes/a/tls/server.pem"))
			e.write("nodes/a/tls/server-key.pem", other.File("nodes/a/tls/server-key.pem"))
		}},
		{"a missing host", "nodes/a/tls/server.pem", "not 10.0.0.1", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", []string{"a.example.com", "10.0.0.2"}, "", server}, testTime)
		}},
		{"an expired certificate", "nodes/a/tls/server.pem", "expired on", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", server}, testTime.Add(-2*leafTime))
		}},
		{"a certificate that is not valid yet", "nodes/a/tls/server.pem", "not valid before", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", server}, testTime.Add(48*time.Hour))
		}},
		{"a server certificate for clients", "nodes/a/tls/server.pem", "more key usages than it needs", func(e *editedBundle) {
			e.issue(ServiceCA, "nodes/a/tls/server.pem", "nodes/a/tls/server-key.pem", leaf{"x", names, "", both}, testTime)
		}},
		{"a client with a node's certificate", "nodes/a/tls/node.pem", "was accepted: client web as a node", func(e *editedBundle) {
			e.issue(ClusterCA, "clients/web/client.pem", "clients/web/client-key.pem", leaf{"x", nil, link.NodeURI + "a", both}, testTime)
		}},
		{"a certificate of another node", "nodes/a/tls/node.pem", `must be "ticketing://node/a"`, func(e *editedBundle) {
			e.issue(ClusterCA, "nodes/a/tls/node.pem", "nodes/a/tls/node-key.pem", leaf{"x", nil, link.NodeURI + "z", both}, testTime)
		}},
		{"an operator with a node's certificate", "admins/alice/operator.pem", `must be "ticketing://operator/alice"`, func(e *editedBundle) {
			e.issue(ClusterCA, "admins/alice/operator.pem", "admins/alice/operator-key.pem", leaf{"x", nil, link.NodeURI + "a", both}, testTime)
		}},
		{"a CA that can sign CAs", "ca/cluster-ca.pem", "path length 0", func(e *editedBundle) {
			key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
			cert, _, err := sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotBefore: testTime, NotAfter: testTime.Add(caTime)}, &x509.Certificate{}, key, key)
			if err != nil {
				e.t.Fatal(err)
			}
			e.write("ca/cluster-ca.pem", cert)
		}},
		{"a node without a certificate", "nodes/a/tls/node.pem", "missing", func(e *editedBundle) { e.remove("nodes/a/tls/node.pem") }},
		{"no CA", "ca/service-ca.pem", "missing", func(e *editedBundle) { e.remove("ca/service-ca.pem") }},
		{"clients accepted without a certificate", "nodes/a/tls/server.pem", "was accepted: client without a certificate", func(e *editedBundle) {
			// The Spec requires client certificates, but the configuration doesn't.
			e.replace("nodes/a/ticketing.toml", "client_ca = 'tls/client-ca.pem'\n", "")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := specOf("abc", TargetSystemd)
			s.ClientTLS.ClientCertificates = true
			e := &editedBundle{t: t, b: render(t, s, Options{})}
			e.dir = writeBundle(t, e.b)
			c.edit(e)
			r := verify(t, e.dir, testTime)
			found := slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.Field == c.file && strings.Contains(f.Text, c.want) })
			if !found {
				t.Errorf("missing fault %q of %s, got\n%v", c.want, c.file, r.Faults)
			}
			e.follow(r)
			if left := verify(t, e.dir, testTime).Faults; left != nil {
				t.Errorf("after the advice %q:\n%v", r.Advice, left)
			}
		})
	}
}

// Removed, changed and added files are notes, not faults.
func TestVerifyNotesManualChanges(t *testing.T) {
	s := specOf("abc")
	e := &editedBundle{t: t, b: render(t, s, Options{})}
	e.dir = writeBundle(t, e.b)
	e.remove("clients/web")
	e.remove("admins/alice")
	e.remove("ca/service-ca-key.pem")
	e.write("README.md", []byte("mine"))
	e.write("notes.txt", []byte("mine"))
	r := verify(t, e.dir, testTime.Add(leafTime-60*day))
	if r.Faults != nil {
		t.Error(r.Faults)
	}
	for _, want := range []string{"clients/web/token: was removed", "README.md: was changed", "notes.txt: was added", "nodes/a/tls/server.pem: expires on"} {
		if !slices.ContainsFunc(r.Notes, func(n Note) bool { return strings.HasPrefix(n.String(), want) }) {
			t.Errorf("%q is not told: %v", want, r.Notes)
		}
	}
}

func TestVerifyRejectsOtherDirectories(t *testing.T) {
	if _, err := Verify(filepath.Join(t.TempDir(), "no"), VerifyOptions{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing directory: got %v, want ErrNotExist", err)
	}
	dir := t.TempDir()
	if _, err := Verify(dir, VerifyOptions{}); !errors.Is(err, ErrNotABundle) {
		t.Errorf("empty directory: got %v, want ErrNotABundle", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "x"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(dir, VerifyOptions{}); !errors.Is(err, ErrNotABundle) {
		t.Errorf("other directory: got %v, want ErrNotABundle", err)
	}
}

func TestLoadSkipsDataDirectories(t *testing.T) {
	s := specOf("a")
	s.Nodes[0].Hosts, s.Nodes[0].DataDir = []string{"127.0.0.1"}, "data"
	b := render(t, s, Options{})
	dir := writeBundle(t, b)
	file := filepath.Join(dir, "nodes/a/data/raft/wal")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, bytes.Repeat([]byte{1}, maxFileSize+1), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{string(b.File(SpecFile)), "typo = 1\n", "["} { // also if cluster.toml is invalid
		if err := os.WriteFile(filepath.Join(dir, SpecFile), []byte(text), modeOpen); err != nil {
			t.Fatal(err)
		}
		got, err := Load(dir)
		if err != nil || len(got.Files) != len(b.Files) {
			t.Errorf("%s starts with %.10q: wrong number of files, error %v", SpecFile, text, err)
		}
	}
}

// Diff lists all changes without secrets.
func TestDiff(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	before := render(t, s, Options{})
	s.Clients = s.Clients[:1]
	s.Nodes[0].ClientPort = 7001
	s.OTLPEndpoint = "http://collector:4318"
	after := render(t, s, Options{Keep: before})
	change, err := RotateToken(after, "web", Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, d := range Diff(before, change.Bundle) {
		fmt.Fprintln(&text, d.What, d.Path)
		for _, l := range d.Lines {
			fmt.Fprintln(&text, " ", l)
		}
	}
	for _, want := range []string{
		"added nodes/a/ticketing.env\n", "removed clients/batch/token\n", "  - listen = ':5225'\n", "  + listen = ':7001'\n", "  + client = 'a.example.com:7001'\n",
		"  + web.new tkc_(not shown, ", "  - batch tkc_(not shown, ",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("missing %q", want)
		}
	}
	if tokenText.MatchString(text.String()) || strings.Contains(text.String(), "MANIFEST") {
		t.Errorf("the difference contains a token or the manifest:\n%s", &text)
	}
	if d := Diff(before, before); d != nil {
		t.Errorf("equal bundles: got %v", d)
	}
}

// Tokens that the operator has chosen are hidden, too.
func TestDiffHidesManuallyAddedTokens(t *testing.T) {
	before := render(t, specOf("a"), Options{})
	after := &Bundle{Files: slices.Clone(before.Files)}
	after.put("nodes/a/tokens", modeSecret, append(before.File("nodes/a/tokens"), "legacy hunter2-hunter2\nhunter2-hunter3\n"...))
	after.put("clients/web/token", modeSecret, []byte("hunter2-hunter2"))
	text := fmt.Sprint(Diff(before, after))
	if strings.Contains(text, "hunter2") || !strings.Contains(text, "+ legacy (not shown)") {
		t.Errorf("want the added tokens hidden, got %s", text)
	}
}

// A bundle with the operator's certificates is valid, and clients verify the servers with the
// operator's CA.
func TestProvidedCertificatesPassVerify(t *testing.T) {
	caPEM, caKeyPEM, err := newAuthority("the operator's CA", keyP256, nil, testTime)
	if err != nil {
		t.Fatal(err)
	}
	certs, _ := parseCertificates(caPEM)
	key, _ := parseKey(caKeyPEM)
	ca := &authority{certs[0], key, keyP256, leafTime}
	s := specOf("abc", TargetSystemd)
	s.ClientTLS = ClientTLS{Mode: TLSOwn, ClientCertificates: true, CA: string(caPEM)}
	e := &editedBundle{t: t, b: render(t, s, Options{})}
	e.dir = writeBundle(t, e.b)
	for i := range s.Nodes {
		dir := "nodes/" + s.Nodes[i].ID + "/"
		certPEM, keyPEM, err := ca.issue(leaf{"x", s.Nodes[i].Hosts, "", []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}, testTime)
		if err != nil {
			t.Fatal(err)
		}
		e.write(dir+serverCert, certPEM)
		e.write(dir+serverKey, keyPEM)
		if err := os.Chmod(filepath.Join(e.dir, dir, serverKey), modeSecret); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := Load(e.dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := render(t, s, Options{Keep: kept}).Write(e.dir); err != nil {
		t.Fatal(err)
	}
	r := verify(t, e.dir, testTime)
	if r.Faults != nil || !slices.ContainsFunc(r.Checked, func(c string) bool { return strings.HasPrefix(c, "42 TLS handshakes") }) {
		t.Errorf("want no faults and 42 handshakes, got %v\n%v", r.Faults, r.Checked)
	}
}

func TestAdviceCuresExpiredCAs(t *testing.T) {
	e, o := editBundle(t, specOf("a")), Options{Now: testTime.Add(2 * caTime)}
	if r := verify(t, e.dir, o.Now); !strings.Contains(fmt.Sprint(r.Advice), "rotate-ca for: ca/cluster-ca.pem, ca/service-ca.pem") {
		t.Fatalf("got advice %q", r.Advice)
	}
	for _, ca := range []string{ClusterCA, ServiceCA} {
		for _, step := range []CAStep{CABegin, CASwitch, CAFinish} {
			e.apply(RotateCA(e.b, ca, step, o))
		}
	}
	if r := verify(t, e.dir, o.Now); r.Faults != nil {
		t.Error(r.Faults)
	}
}
