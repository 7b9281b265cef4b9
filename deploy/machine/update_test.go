package machine

import (
	"archive/tar"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// part is a file in an update.
type part struct {
	name string
	data string
}

// newUpdate returns the files of a valid update.
func newUpdate(key ed25519.PrivateKey, version string) []part {
	kernel, root := "kernel of "+version, "root of "+version
	manifest := fmt.Sprintf("version %s\n%s %x\n%s %x\n", version, kernelFile, sha256.Sum256([]byte(kernel)), rootFile, sha256.Sum256([]byte(root)))
	return []part{{signatureFile, string(ed25519.Sign(key, []byte(manifest)))}, {manifestFile, manifest}, {kernelFile, kernel}, {rootFile, root}}
}

func pack(t *testing.T, parts []part) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, p := range parts {
		if err := w.WriteHeader(&tar.Header{Name: p.name, Mode: 0o644, Size: int64(len(p.data))}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte(p.data)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func newKey(t *testing.T) (ed25519.PublicKey, ed25519.PrivateKey) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return public, private
}

// newSlots returns the slots of a machine that runs version 1.9.0. The other slot has version 1.8.0.
func newSlots(t *testing.T) (s *slots, id *string) {
	t.Helper()
	dir := t.TempDir()
	id = new(string)
	s = &slots{kernelDir: filepath.Join(dir, "kernels"), running: "aaaa", other: filepath.Join(dir, "slot"), setID: func(to string) error { *id = to; return nil }}
	if err := os.Mkdir(s.kernelDir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string]string{
		filepath.Join(s.kernelDir, "ticketing-1.9.0.efi"): "… root=PARTUUID=aaaa ro", filepath.Join(s.kernelDir, "ticketing-1.8.0+2-1.efi"): "… root=PARTUUID=bbbb ro",
		s.other: "root of 1.8.0",
	} {
		if err := os.WriteFile(name, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return s, id
}

func (s *slots) names(t *testing.T) (names []string) {
	t.Helper()
	files, err := os.ReadDir(s.kernelDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names
}

// An update replaces the version that is not running. The boot loader gets three attempts to start it.
func TestAnUpdateUsesTheOtherSlot(t *testing.T) {
	public, private := newKey(t)
	s, id := newSlots(t)
	parts := newUpdate(private, "1.10.0")
	if err := receive(pack(t, parts), public, t.TempDir(), "1.9.0"); err != nil {
		t.Fatal(err)
	}
	version, err := s.install(pack(t, parts), public)
	if err != nil || version != "1.10.0" {
		t.Fatalf("got %q, %v", version, err)
	}
	if got, want := s.names(t), []string{"ticketing-1.10.0+3.efi", "ticketing-1.9.0.efi"}; !slices.Equal(got, want) {
		t.Errorf("kernel images: got %q, want %q", got, want)
	}
	root, err := os.ReadFile(s.other)
	if err != nil || !strings.HasPrefix(string(root), "root of 1.10.0") {
		t.Errorf("the other slot has %q, %v", root, err)
	}
	if want := fmt.Sprintf("%x", sha256.Sum256([]byte(parts[3].data)))[:32]; strings.ReplaceAll(*id, "-", "") != want {
		t.Errorf("the partition's ID is %s, want the first half of the hash %s", *id, want)
	}
}

// After a failed update, the boot loader still finds the running version, and no incomplete one.
func TestInvalidUpdatesHaveNoEffect(t *testing.T) {
	public, private := newKey(t)
	_, stranger := newKey(t)
	change := func(i int, data string) []part {
		parts := newUpdate(private, "2.0.0")
		parts[i].data = data
		return parts
	}
	for name, c := range map[string]struct {
		parts   []part
		invalid bool
	}{
		"signed with another key": {newUpdate(stranger, "2.0.0"), true},
		"changed manifest":        {change(1, "version 3.0.0\n"), true},
		"changed kernel":          {change(2, "malware"), true},
		"changed root":            {change(3, "malware"), true},
		"incomplete":              {newUpdate(private, "2.0.0")[:3], true},
		"another archive":         {[]part{{"README", "hello"}}, true},
		"invalid version":         {newUpdate(private, "../2"), true},
		"same version":            {newUpdate(private, "1.9.0"), false},
		"older version":           {newUpdate(private, "1.8.9"), false},
	} {
		s, id := newSlots(t)
		_, err := s.install(pack(t, c.parts), public)
		if err == nil || errors.Is(err, errInvalid) != c.invalid {
			t.Errorf("%s: got error %v", name, err)
		}
		if got := s.names(t); *id != "" || !slices.Contains(got, "ticketing-1.9.0.efi") || len(got) > 2 {
			t.Errorf("%s: kernel images %q, partition ID %q", name, got, *id)
		}
		dir := t.TempDir()
		if err := receive(pack(t, c.parts), public, dir, "1.9.0"); err == nil {
			t.Errorf("%s: the server accepted it", name)
		}
		if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
			t.Errorf("%s: the server kept %v, %v", name, files, err)
		}
	}
}
