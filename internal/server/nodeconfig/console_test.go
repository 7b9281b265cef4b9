package nodeconfig

import (
	"os"
	"testing"

	"github.com/ticketing-io/ticketing/internal/bundle/edit"
)

func (m *machine) fromConsole(step edit.Step, f files) error {
	_, err := m.ApplyFromConsole(m.t.Context(), step, func([]byte) (map[string][]byte, error) { return f, nil })
	return err
}

func TestNodeChecksTheEffectOfAChangeFromTheConsole(t *testing.T) {
	m := running(t)
	wantText(t, m.fromConsole(edit.Commit, m.first.revoke("old").set(`log_level = "debug"`)), "would also change log_level")
	wantText(t, m.fromConsole(edit.Commit, m.first.add("tls/cluster-ca.pem", "\n")), "would also change tls/cluster-ca.pem")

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
