package deploy

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
)

var update = flag.Bool("update", false, "update the golden files")

// testTime is the creation time of bundles in tests.
var testTime = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// leafTime is the default life of a certificate or a series.
const leafTime = defaultCertificateDays * day

// nodesOf returns nodes with one-letter IDs, each with a name and an address.
func nodesOf(ids string) (list []Node) {
	for i, id := range strings.Split(ids, "") {
		list = append(list, Node{ID: id, Hosts: []string{id + ".example.com", fmt.Sprintf("10.0.0.%d", i+1)}})
	}
	return list
}

// specOf returns a simple Spec.
func specOf(ids string, target ...string) Spec {
	return Spec{
		Name: "orders", Target: strings.Join(target, ""), Nodes: nodesOf(ids),
		Clients: []Client{{"web"}, {"batch"}},
		Admins:  []Admin{{Name: "alice", Role: "admin"}, {Name: "viktor", Role: "viewer"}},
	}.withDefaults()
}

func render(t *testing.T, s Spec, o Options) *Bundle {
	t.Helper()
	if o.Now.IsZero() {
		o.Now = testTime
	}
	b, err := Render(s, o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// writeBundle writes a bundle to a temporary directory.
func writeBundle(t *testing.T, b *Bundle) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "bundle")
	if err := b.Write(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// verify verifies a bundle like the command does.
func verify(t *testing.T, dir string, now time.Time) Report {
	t.Helper()
	r, err := Verify(dir, VerifyOptions{Now: now, Credentials: parseCredentials})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func parseCredentials(data []byte) error {
	_, err := access.Parse(data)
	return err
}

// seedRandom makes all random numbers of a test depend on a seed.
func seedRandom(t *testing.T, seed uint64) { cryptotest.SetGlobalRandom(t, seed) }

// golden compares a text with a golden file.
func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs (go test -update updates it):\n%s", file, hunks(string(want), got, 3))
	}
}

func parseKey(data []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(data)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	return key.(crypto.Signer), nil
}
