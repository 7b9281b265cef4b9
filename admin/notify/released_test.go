package notify

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The recorded receiver rejects all posts. From level 4 on there are jobs, so it has open problems and an outbox.
func TestLedgersOfReleasesOpenWhole(t *testing.T) {
	const name = "single/.notified-default"
	for _, rec := range released.Since(released.V0_3 + "-level4") {
		t.Run(rec.Name, func(t *testing.T) {
			file := filepath.Join(released.Files(t, rec.Name, name), name)
			own, cluster, err := readLedgers(file)
			if err != nil || len(cluster.Open) == 0 || cluster.Outbox.size(true) == 0 {
				t.Fatalf("got %+v, %v", cluster, err)
			}

			var got, want map[string]any
			written, err := os.ReadFile(file)
			loaded := encode(map[string]any{"own": &own, "cluster": &cluster})
			if err := errors.Join(err, json.Unmarshal(written, &want), json.Unmarshal(loaded, &got)); err != nil {
				t.Fatal(err)
			}
			delete(want, "format")
			if !released.Includes(got, want) {
				t.Errorf("got\n%s\nwant\n%s", loaded, written)
			}
		})
	}
}
