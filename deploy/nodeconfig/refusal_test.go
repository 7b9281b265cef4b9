package nodeconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

func TestOnlyAnApplianceRepeatsAnInstallationThatItsPeersHaveOutdated(t *testing.T) {
	m := running(t)
	m.takeFrom(m.first.revoke("old"))
	wantText(t, m.installMerged(m.first).Refusal, "outdated", "--replace")

	m.write(filepath.Join(m.etc, VolumeFile), nil)
	if got := m.installMerged(m.first).Refusal; got != nil {
		t.Errorf("the same volume: got %v", got)
	}
	m.start()
	m.wantClients("app")
	wantText(t, m.installMerged(m.first.set("")).Refusal, "another copy", "appliance configure")
}

func TestWhatAnInstallationRefuses(t *testing.T) {
	const newToken, rotation = "app.new next-0123456789abcdef\n", "ends the rotation of the client token app:"
	finished := func(f files) files { return f.revoke("app").edit(tokensFile, "app.new ", "app ") }
	// Each case gets a node that has received the first step of a rotation, and returns the files to install.
	for name, c := range map[string]struct {
		files func(m *machine, current files) files
		want  string
	}{
		"the same revision":     {func(_ *machine, f files) files { return f }, ""},
		"a client is removed":   {func(_ *machine, f files) files { return f.revoke("old") }, ""},
		"an older revision":     {func(m *machine, _ files) files { return m.first }, "outdated"},
		"a diverged revision":   {func(m *machine, _ files) files { return m.first.set("").set("") }, "another copy"},
		"a new bundle":          {func(m *machine, _ files) files { return filesOf(m.t, foreign, "a", m.data) }, ""},
		"the end of a rotation": {func(_ *machine, f files) files { return finished(f) }, rotation},
		"both steps at once": {func(_ *machine, f files) files {
			return f.revoke("old").add(tokensFile, "old other-0123456789abcdef\n")
		}, "client token old:"},
		"the end without keys": {func(_ *machine, f files) files {
			f = finished(f)
			delete(f, "tls/node-key.pem")
			return f
		}, rotation},
		"the end without allow_apply": {func(_ *machine, f files) files {
			return finished(f).edit(SettingsFile, "allow_apply = true\n", "")
		}, ""},
		"the end with another CA": {func(m *machine, f files) files {
			return finished(f).with(filesOf(m.t, foreign, "a", m.data), "tls/cluster-ca.pem", "tls/node.pem", "tls/node-key.pem")
		}, ""},
		"the end before a restore": {func(m *machine, f files) files {
			m.discardData()
			return finished(f)
		}, ""},
		"the end after an empty start": {func(m *machine, f files) files {
			m.discardData()
			m.start()
			return finished(f)
		}, ""},
		"another conversion of a bundle of 0.2.0": {func(_ *machine, f files) files {
			f[revision.File] = revision.First().Encode()
			return f
		}, "another copy"},
		"a diverged revision for a moved directory": {func(m *machine, _ files) files {
			moved := filepath.Join(m.t.TempDir(), "moved")
			if err := os.Rename(m.data, moved); err != nil {
				m.t.Fatal(err)
			}
			return m.first.edit(SettingsFile, m.data, moved)
		}, "another copy"},
	} {
		t.Run(name, func(t *testing.T) {
			m := running(t)
			current := m.first.add(tokensFile, newToken)
			m.apply(current)

			got := m.installMerged(c.files(m, current)).Refusal
			if (got == nil) != (c.want == "") || got != nil && !strings.Contains(got.Reason, c.want) {
				t.Errorf("got %v, want %q", got, c.want)
			}
		})
	}
}
