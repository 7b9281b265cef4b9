//go:build appliance

package appliance_test

import (
	"archive/tar"
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A good update starts and stays. A broken one falls back to the version before it. Both keep the locks.
func TestUpdates(t *testing.T) {
	m := newMachine(t, "4G")
	m.start()
	m.acquire("order-1")
	good := newUpdate(t, "8.0.0", func(root []byte) []byte { return append(root, make([]byte, 4096)...) })
	m.install(good)
	m.awaitStart(good, 1)
	m.acquire("order-2")

	broken := newUpdate(t, "9.0.0", func(root []byte) []byte {
		rand.Read(root)
		return root
	})
	m.install(broken)
	m.awaitStart(broken, 3)
	m.awaitStart(good, 2)
	m.acquire("order-3")
	if out, err := m.run(env(t, "TICKETING"), "acquire", "order-2", "--addr", m.locks, "--try"); err == nil {
		t.Errorf("the lock was free after an update: %s", out)
	}
}

// update is an update file, and the ID of the partition that its kernel starts from.
type update struct{ file, id string }

// install sends an update to the console, as a browser would.
func (m *machine) install(u update) {
	m.t.Helper()
	cookies := m.signIn()
	out := m.must("curl", "--silent", "--insecure", "--show-error", "--cookie", cookies, "--header", "Content-Type: application/octet-stream",
		"--data-binary", "@"+u.file, "https://"+m.console+"/api/v1/actions/install-update?reason=test")
	if !strings.Contains(out, `"done":true`) {
		m.t.Fatalf("install the update: %s", out)
	}
}

// awaitStart waits until the kernel of an update has started a number of times.
func (m *machine) awaitStart(u update, times int) {
	m.t.Helper()
	m.await(fmt.Sprintf("start %d of the update", times), func() bool {
		return strings.Count(m.screen.text(), "Command line: root=PARTUUID="+u.id) >= times
	})
}

// partition matches the option in a kernel image that names its root file system.
var partition = regexp.MustCompile(`root=PARTUUID=[0-9a-f-]{36}`)

// newUpdate returns an update with another version and a changed root file system. It changes the kernel image of the build,
// in which all texts keep their length. Without the option quiet, the kernel prints its command line.
func newUpdate(t *testing.T, version string, change func(root []byte) []byte) update {
	t.Helper()
	parts := map[string][]byte{}
	file, err := os.Open(image(t, "update"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for archive := tar.NewReader(file); ; {
		header, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err == nil {
			parts[header.Name], err = io.ReadAll(archive)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	root := change(parts["root.squashfs"])
	hash := fmt.Sprintf("%x", sha256.Sum256(root))
	id := hash[:8] + "-" + hash[8:12] + "-" + hash[12:16] + "-" + hash[16:20] + "-" + hash[20:32]
	kernel := partition.ReplaceAll(parts["kernel.efi"], []byte("root=PARTUUID="+id))
	kernel = bytes.ReplaceAll(kernel, []byte(" ro quiet "), []byte(" ro       "))
	kernel = regexp.MustCompile(`VERSION_ID=\d\.\d\.\d`).ReplaceAll(kernel, []byte("VERSION_ID="+version))
	manifest := fmt.Sprintf("version %s\nkernel.efi %x\nroot.squashfs %s\n", version, sha256.Sum256(kernel), hash)

	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, part := range []struct {
		name string
		data []byte
	}{{"manifest.sig", ed25519.Sign(signingKey(t), []byte(manifest))}, {"manifest", []byte(manifest)}, {"kernel.efi", kernel}, {"root.squashfs", root}} {
		if err := w.WriteHeader(&tar.Header{Name: part.name, Mode: 0o644, Size: int64(len(part.data))}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(part.data); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "update")
	if err := os.WriteFile(name, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return update{name, id}
}

// signingKey returns the key that "make appliance" creates without SIGNING_KEY.
func signingKey(t *testing.T) ed25519.PrivateKey {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(env(t, "APPLIANCE"), "test-signing-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(data)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return key.(ed25519.PrivateKey)
}
