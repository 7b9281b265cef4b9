package deploy

import (
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

func TestAnEncryptedCAKeyIsNamed(t *testing.T) {
	encrypted := pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("ciphertext")})
	name := caFile(ClusterCA, "-key")
	b := render(t, specOf("a"), Options{})
	b.lookup(name).Data = encrypted
	_, err := Render(specOf("ab"), Options{Now: testTime, Keep: b})
	if !errors.Is(err, certs.ErrEncryptedKey) {
		t.Errorf("in the bundle: got %v", err)
	}

	dir := t.TempDir()
	err = os.WriteFile(filepath.Join(dir, filepath.Base(name)), encrypted, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	b.Files = slices.DeleteFunc(b.Files, func(f File) bool { return f.Path == name })
	_, err = Render(specOf("ab"), Options{Now: testTime, Keep: b, CAKeys: dir})
	if !errors.Is(err, certs.ErrEncryptedKey) || !errors.Is(err, ErrNoCAKey) {
		t.Errorf("outside the bundle: got %v", err)
	}
}
