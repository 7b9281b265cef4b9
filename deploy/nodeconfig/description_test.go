package nodeconfig

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

func (m *machine) wantDescription(f files) {
	m.t.Helper()
	if got, err := m.Description(); err != nil || !bytes.Equal(got, f[description.File]) {
		m.t.Errorf("got another description, and the error %v", err)
	}
}

func TestNodeKeepsTheDescriptionOfItsRevision(t *testing.T) {
	m := running(t)
	m.wantDescription(m.first)

	second := m.first.revoke("old").edit(description.File, "", "unreadable")
	m.apply(second)
	m.wantClients("app")
	// A crash has interrupted the next apply.
	if err := store(m.data).addDescription("later", []byte("never in effect")); err != nil {
		t.Fatal(err)
	}
	m.start()
	m.wantDescription(second)

	third := second.edit(description.File, "", "third")
	without := maps.Clone(third)
	delete(without, description.File)
	m.apply(without)
	_, err := m.Description()
	wantText(t, err, "no copy of its bundle's settings")
	wantText(t, m.apply(third).Files, description.File)
	m.wantDescription(third)
	if stored, _ := os.ReadDir(filepath.Join(m.data, descriptionsDir)); len(stored) != 1 {
		t.Errorf("got the descriptions %v, want one", stored)
	}

	m.editHere(SettingsFile, "allow_apply = true", "")
	m.reload()
	_, err = m.Description()
	wantText(t, err, "isn't set up for changing")
}

func TestNodeThatMissedARenewalTakesARevocationWithoutKeys(t *testing.T) {
	m := running(t)
	renew := func() (*deploy.Bundle, error) {
		b, _ := ours()
		c, err := deploy.Renew(b, deploy.Options{})
		return c.Bundle, err
	}
	whole := filesOf(t, renew, "a", m.data).revoke("old")
	keyless := maps.Clone(whole)
	maps.DeleteFunc(keyless, func(name string, _ []byte) bool { return strings.HasSuffix(name, "-key.pem") })

	if got := m.apply(keyless).NeedKey; !slices.Equal(got, []string{"tls/admin.pem", "tls/node.pem", "tls/server.pem"}) {
		t.Errorf("got the certificates without keys %q", got)
	}
	m.wantClients("app")
	wantText(t, m.apply(whole).Files, "tls/node.pem")
	if plan := m.apply(keyless); plan.NeedKey != nil || len(plan.Files) > 0 {
		t.Errorf("after the node got its keys: %+v", plan)
	}
}
