package backups

import (
	"encoding/json"
	"errors"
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
