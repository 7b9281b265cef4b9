package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestSnapshotExport(t *testing.T) {
	whole := string(exampleSnapshot(t))
	damaged := writeFile(t, "monday.snapshot", whole[:len(whole)-1])
	dir := filepath.Dir(damaged)
	if err := os.Chtimes(damaged, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "friday.snapshot"), []byte(whole), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := ticketing(t, nil, "snapshot", "export", dir); r.code != exitOK || r.stdout != whole || !strings.Contains(r.stderr, "friday.snapshot") {
		t.Errorf("want the newest snapshot, got %s", r)
	}
	for _, name := range []string{damaged, t.TempDir(), filepath.Join(dir, "missing")} {
		if r := ticketing(t, nil, "snapshot", "export", name); r.code != exitError || r.stdout != "" {
			t.Errorf("%s: want an error and no output, got %s", name, r)
		}
	}
}
