package api

import (
	"context"
	"io/fs"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

type fakeAppliance struct {
	configured int
	mayUndo    bool
}

func (*fakeAppliance) MaxImageSize() int { return 100 }

func (*fakeAppliance) RestartInTurn() error { return nil }

func (*fakeAppliance) TrialToken() (string, error) { return "tkc_trial", nil }

func (f *fakeAppliance) Configure(_ context.Context, _ []byte, mayUndo bool) (apitypes.Configured, error) {
	f.configured, f.mayUndo = f.configured+1, mayUndo
	return apitypes.Configured{Done: true}, nil
}

func (*fakeAppliance) Backups() fs.FS {
	return fstest.MapFS{
		"friday.snapshot":      {Data: []byte("older"), ModTime: time.Unix(1, 0)},
		"sunday.snapshot":      {Data: []byte("newer"), ModTime: time.Unix(2, 0)},
		".monday.snapshot.123": {Data: []byte("half"), ModTime: time.Unix(3, 0)},
	}
}

func TestConfigureNeedsAnApplianceAndTheAuditLog(t *testing.T) {
	w, machine := newWorld(t), &fakeAppliance{}
	send := func(body string, want int) {
		t.Helper()
		if status, code := w.act("configure-appliance?reason=test", body); status != want {
			t.Errorf("got %d %s, want %d", status, code, want)
		}
	}
	send("image", http.StatusConflict)
	w.api.Appliance = machine
	send("image", http.StatusOK)
	send(strings.Repeat("x", machine.MaxImageSize()+1), http.StatusRequestEntityTooLarge)
	w.api.Audit = nil
	send("image", http.StatusInternalServerError)
	if machine.configured != 1 {
		t.Errorf("configured %d times, want once", machine.configured)
	}
}

func TestAnOlderFileNeedsAnExplicitRequest(t *testing.T) {
	w, machine := newWorld(t), &fakeAppliance{}
	w.api.Appliance = machine
	for query, want := range map[string]bool{"": false, "&refuse_older=1": false, "&refuse_older=0": true} {
		if status, _ := w.act("configure-appliance?reason=test"+query, "image"); status != http.StatusOK || machine.mayUndo != want {
			t.Errorf("%q: got %d, %v, want %v", query, status, machine.mayUndo, want)
		}
	}
}

func TestOnlyAnAdminGetsATrialsClientToken(t *testing.T) {
	w := newWorld(t)
	w.api.Appliance = &fakeAppliance{}
	for _, role := range []access.Role{access.Viewer, access.Operator, access.Admin} {
		got := w.as(role, http.MethodGet, "/trial-token", "").Body.String()
		if strings.Contains(got, "tkc_trial") != (role == access.Admin) {
			t.Errorf("%v: got %s", role, got)
		}
	}
}

func TestOnlyCompleteBackupsAreOffered(t *testing.T) {
	w := newWorld(t)
	w.api.Appliance = &fakeAppliance{}
	var all apitypes.Backups
	if w.get("/backups", &all); len(all.Backups) != 2 || all.Backups[0].ID != "sunday" {
		t.Errorf("got %v, want sunday and friday", all)
	}
	for id, want := range map[string]string{"friday": "older", "monday": "not found", "../friday": "not found"} {
		got := w.as(access.Admin, http.MethodPost, "/actions/download-backup", `{"reason":"test","id":"`+id+`"}`).Body.String()
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", id, got, want)
		}
	}
}
