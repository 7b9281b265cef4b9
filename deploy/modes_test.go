package deploy

import (
	"os"
	"path/filepath"
	"testing"
)

func TestBundleWorksOnASystemWithoutFileModes(t *testing.T) {
	defer func(had bool) { hasFileModes = had }(hasFileModes)
	hasFileModes = false
	b := render(t, specOf("a", TargetSystemd), Options{})
	dir := writeBundle(t, b)
	for _, f := range b.Files {
		if err := os.Chmod(filepath.Join(dir, f.Path), 0o666); err != nil {
			t.Fatal(err)
		}
	}

	if r := verify(t, dir, testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
	loaded, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range b.Files {
		if got := loaded.lookup(f.Path).Mode; got != f.Mode {
			t.Errorf("%s: got the mode %04o, want %04o", f.Path, got, f.Mode)
		}
	}
}
