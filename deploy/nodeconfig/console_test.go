package nodeconfig

import (
	"os"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

func (m *machine) fromConsole(step edit.Step, f files) error {
	_, err := m.ApplyFromConsole(m.t.Context(), step, func([]byte) (map[string][]byte, error) { return f, nil })
	return err
}

func TestNodeChecksTheEffectOfAChangeFromTheConsole(t *testing.T) {
	m := running(t)
	wantText(t, m.fromConsole(edit.Commit, m.first.revoke("old").set(`log_level = "debug"`)), "would also change log_level")
	wantText(t, m.fromConsole(edit.Commit, m.first.add("tls/cluster-ca.pem", "# changed\n")), "would also change tls/cluster-ca.pem")

	second := m.first.revoke("old")
	if err := m.fromConsole(edit.Commit, second); err != nil {
		t.Fatal(err)
	}
	m.start()
	m.wantClients("app")
	wantText(t, m.Status().Copy, edit.CopyNeeded)
	wantText(t, m.fromConsole(edit.Commit, second.add(tokensFile, billing)), "lacks the description") // it still describes the first revision
}

func TestAbandonedChangesAreLimitedAndNeverHandedOut(t *testing.T) {
	m := running(t)
	for range maxStagedFiles {
		if err := m.fromConsole(edit.Stage, m.first.add("description.json.gz", "abandoned")); err != nil {
			t.Fatal(err)
		}
	}
	if entries, err := os.ReadDir(store(m.data).descriptionPath("")); err != nil || len(entries) > maxStagedFiles {
		t.Errorf("got %d files and the error %v", len(entries), err)
	}
	m.wantDescription(m.first)
}

func TestTheConsoleCannotChangeFilesUnderTheRunningRevision(t *testing.T) {
	m := running(t)
	disguised := m.first.revoke("old").add("description.json.gz", "other")
	disguised[revision.File] = m.first[revision.File]
	if err := m.fromConsole(edit.Commit, disguised); err != nil {
		t.Fatal(err)
	}
	m.wantClients("app old")
	m.wantDescription(m.first)
}

func TestAnExpiredAdminDoesNotCountAsTheLastOne(t *testing.T) {
	var next Loaded
	next.Credentials = []access.Credential{{Role: access.Viewer}, {Role: access.Admin, Expires: time.Unix(1, 0)}}
	wantText(t, checkAdminRemains(&next), "no valid admin token")
}
