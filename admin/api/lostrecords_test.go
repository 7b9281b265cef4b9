package api

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
)

func TestLostRecordsDegradeTheHealthAndNameTheBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.BackupDir = t.TempDir()
		w.node.state.Records.LostAt = time.Now()
		want := func(text string) {
			t.Helper()
			h := w.ownHealth()
			if h.State != apitypes.StateDegraded || !finding.AllowsRestart(h) || !strings.Contains(h.Problems[0].Message, text) {
				t.Errorf("want %q in a problem that allows restarts, got %+v", text, h)
			}
		}
		want("found no backup in " + w.api.BackupDir)

		file := filepath.Join(w.api.BackupDir, "monday.snapshot")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		want(" is " + file)
	})
}
