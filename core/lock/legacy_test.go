package lock

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

func legacyBackup(t testing.TB) []byte {
	data, err := os.ReadFile(filepath.Join(released.Files(t, released.Preview, "backup"), "backup"))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestLegacyBackupOpensOnlyIfIntact(t *testing.T) {
	data := legacyBackup(t)
	m, err := ReadBackup(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if g, _ := m.Current("held-1"); g.Holder.Name != "billing" || !g.Holder.Is("127.0.0.1") {
		t.Errorf("got holder %+v", g.Holder)
	}
	for i := range data {
		flipped := slices.Clone(data)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, data[:i]} {
			if _, err := ReadBackup(bytes.NewReader(damaged)); err == nil {
				t.Fatalf("damage at byte %d was accepted", i)
			}
		}
	}
}

// Whatever is converted must be valid in the current layout.
func FuzzConvertLegacy(f *testing.F) {
	backup := legacyBackup(f)
	f.Add(backup[:len(backup)-sha256.Size])
	f.Add([]byte("\x01" + strings.Repeat("\x00", 27) + "\x02\x01\x01k" + strings.Repeat("\x00", 16) + "\x05a @ b\x04\x00\x00\x00\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if entry, ok := ConvertLegacyEntry(data); ok {
			if err := DecodeEntry(entry, new(Entry)); err != nil {
				t.Error(err)
			}
		}
		sum := sha256.Sum256(data)
		data = slices.Concat(data, sum[:])
		if snapshot, err := ConvertLegacySnapshot(data); err == nil && !bytes.Equal(snapshot, data) {
			if _, err := Read(bytes.NewReader(snapshot)); err != nil {
				t.Error(err)
			}
		}
	})
}
