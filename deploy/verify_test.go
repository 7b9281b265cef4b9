package deploy

import (
	"bytes"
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
	if tokenText().MatchString(text.String()) || strings.Contains(text.String(), "MANIFEST") {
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
	if r.Faults != nil || !slices.ContainsFunc(r.Checked, func(c string) bool { return strings.HasPrefix(c, "36 TLS handshakes") }) {
		t.Errorf("want no faults and 36 handshakes, got %v\n%v", r.Faults, r.Checked)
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
