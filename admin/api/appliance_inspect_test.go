package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func (*fakeAppliance) State() apitypes.ApplianceState {
	return apitypes.ApplianceState{FreeBytes: new(uint64), DiskBytes: 9, Clock: "unsynchronized"}
}

func (*fakeAppliance) SupportArchive(context.Context) ([]byte, error) { return []byte("the log"), nil }

// A full disk has 0 free bytes, and an unknown one has no figure.
func TestAppliancesLeaveOutWhatIsUnknown(t *testing.T) {
	w := newWorld(t)
	w.api.Appliance = &fakeAppliance{}
	w.node.state = node.State{Clustered: true, ID: "n1"}
	check := func(query, others string) {
		t.Helper()
		want := `[{"id":"n1","version":"v1.2.3","free_bytes":0,"disk_bytes":9,"clock":"unsynchronized"}` + others + "]"
		if got := w.as(access.Viewer, http.MethodGet, "/appliances"+query, "").Body.String(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for want, failure := range map[string]error{
		`"clock":"synchronized"`:                              nil,
		`"version":"0.10.0","error":"it is not an appliance"`: rejectedWith(http.StatusConflict),
		`"error":"it did not answer"`:                         errors.New("connection refused"),
	} {
		w.api.Ask = func(_ context.Context, _ replica.Member, path string, _ url.Values, into any) error {
			if path == "/appliances" && failure != nil {
				return failure
			}
			return json.Unmarshal([]byte(`{"version":"0.10.0","appliances":[{"clock":"synchronized"}]}`), into)
		}
		check("", `,{"id":"n2",`+want+"}")
	}
	check("?local=1", "")
}

func TestASupportArchiveNeedsAnApplianceAndTheAuditLog(t *testing.T) {
	w := newWorld(t)
	download := func(want string) {
		t.Helper()
		got := w.as(access.Admin, http.MethodPost, "/actions/download-support", `{"reason":"test"}`).Body.String()
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	download("does not run on an appliance")
	w.api.Appliance = &fakeAppliance{}
	download("the log")
	w.api.Audit = nil
	download("audit_failed")
}
