package datadir

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

func TestAServerFindsTheDefaultPlaceOfARelease(t *testing.T) {
	for _, rec := range released.Newest(released.V0_11) {
		state := filepath.Join(released.Files(t, rec.Name, "state"), "state")
		d, err := Find(t.Context(), ":27350", only("XDG_STATE_HOME", state))
		if err != nil {
			t.Fatal(err)
		}
		if !exists(filepath.Join(d.DataDir, "log")) || !exists(d.Marker) {
			t.Errorf("%s: got %+v, which lacks the log or the marker", rec.Name, d)
		}
		hosts, err := recordedHosts(d.dir)
		if err != nil || len(hosts) != 1 || hosts[0] != "127.0.0.1" {
			t.Errorf("%s: got the hosts %q, %v", rec.Name, hosts, err)
		}
	}
}
