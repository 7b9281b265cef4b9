package backups

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

func TestLogsOfReleasesOpenWhole(t *testing.T) {
	for _, rec := range released.Newest(released.V0_6) {
		for _, server := range []string{"a", "lost/data"} {
			dir := filepath.Join(released.Files(t, rec.Name, server+"/.backups"), server)
			written, errRead := os.ReadFile(filepath.Join(dir, ".backups"))
			rows, _, _ := openLog(dir).Changes(0)
			loaded, errEncode := json.Marshal(rows)

			var got map[string]any
			var want struct{ Backups map[string]any }
			if err := errors.Join(errRead, errEncode, json.Unmarshal(loaded, &got), json.Unmarshal(written, &want)); err != nil {
				t.Fatal(err)
			}
			if len(want.Backups) == 0 || !released.Includes(got, want.Backups) {
				t.Errorf("%s, %s: got %s, want %s", rec.Name, server, loaded, written)
			}
		}
	}
}

func TestBackupsThatEndedUnderAReleaseStayEnded(t *testing.T) {
	for _, rec := range released.Newest(released.V0_7) {
		dir := filepath.Join(released.Files(t, rec.Name, "shared/data/.backups", "shared/data/.backups-ended"), "shared/data")
		written, err := os.ReadFile(filepath.Join(dir, ".backups-ended"))
		if got := fmt.Sprintln(openLog(dir).series.Ended); err != nil || got != string(written) {
			t.Errorf("%s: got %q, want %q: %v", rec.Name, got, written, err)
		}
	}
}
