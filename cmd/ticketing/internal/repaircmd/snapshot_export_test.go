package repaircmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestSnapshotExport(t *testing.T) {
	whole := string(exampleSnapshot(t))
	damaged := clitest.WriteFile(t, "monday.snapshot", whole[:len(whole)-1])
	dir := filepath.Dir(damaged)
	if err := os.Chtimes(damaged, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "friday.snapshot"), []byte(whole), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := clitest.Run(t, nil, "snapshot", "export", dir); r.Code != exitcode.OK || r.Stdout != whole || !strings.Contains(r.Stderr, "friday.snapshot") {
		t.Errorf("want the newest snapshot, got %s", r)
	}
	for _, name := range []string{damaged, t.TempDir(), filepath.Join(dir, "missing")} {
		if r := clitest.Run(t, nil, "snapshot", "export", name); r.Code != exitcode.Error || r.Stdout != "" {
			t.Errorf("%s: want an error and no output, got %s", name, r)
		}
	}
}
