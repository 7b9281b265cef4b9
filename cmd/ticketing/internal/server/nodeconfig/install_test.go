package nodeconfig

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// scripted is a machine on which the bundle's real install.sh runs.
type scripted struct {
	*machine
	root string
}

func newScripted(t *testing.T) scripted {
	t.Helper()
	m := scripted{newMachine(t), t.TempDir()}
	m.etc = filepath.Join(m.root, "etc/ticketing")

	// The script looks for the data directory below DESTDIR, and the server doesn't.
	m.write(filepath.Join(m.root, filepath.Dir(m.data), "keep"), nil)
	if err := os.Symlink(m.data, filepath.Join(m.root, m.data)); err != nil {
		t.Fatal(err)
	}
	m.first["install.sh"] = []byte(strings.ReplaceAll(string(m.first["install.sh"]), "/var/lib/ticketing", m.data))

	m.runScript(m.first)
	m.start()
	return m
}

func (m scripted) runScript(f files) string {
	m.t.Helper()
	dir := m.t.TempDir()
	for name, data := range f {
		m.write(filepath.Join(dir, name), data)
	}
	cmd := exec.CommandContext(m.t.Context(), need.Tool(m.t, "sh"), filepath.Join(dir, "install.sh"))
	cmd.Env = append(os.Environ(), "DESTDIR="+m.root)
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func TestALaterInstallationKeepsTheMachinesOwnCredentialsRevoked(t *testing.T) {
	m := newScripted(t)
	user := "[[credential]]\nname = 'guest'\nrole = 'viewer'\nhash = 'sha256:" + strings.Repeat("0a", 32) + "'\n"
	m.editHere(tokensFile, "", billing+byHand)
	m.editHere(credentialsFile, "[[credential]]", user+"[[credential]]")

	adopted := m.first.add(tokensFile, billing).add(credentialsFile, "\n"+user)
	m.apply(adopted)
	revoked := adopted.with(m.first, tokensFile, credentialsFile)
	wantText(t, m.apply(revoked).Revoked, "billing", "guest")

	m.runScript(revoked)
	m.reload()
	m.wantClients("app by-hand old")
	if users := m.running.Load().Credentials; len(users) != 3 {
		t.Errorf("got the users %v, want those of the bundle", users)
	}
}

func TestAnOlderInstallationNamesTheCAThatComesBack(t *testing.T) {
	m := newScripted(t)
	const ca = "tls/cluster-ca.pem"
	m.apply(m.first.add(ca, string(filesOf(t, foreign, "a", m.data)[ca])).revoke("old"))
	wantText(t, m.runScript(m.first), "becomes valid: the token of the client old", "another cluster CA")
}

// The received members are lost with the data. A node that lists only itself would then start a cluster.
func TestAClusterOfOneGrowsOnlyAfterAnInstallation(t *testing.T) {
	m := newMachine(t)
	settings := string(m.first[SettingsFile])
	start, end := strings.Index(settings, "[[cluster.members]]\nid = 'b'"), strings.Index(settings, "[tls]")
	alone := m.first.edit(SettingsFile, settings[start:end], "")
	m.install(alone)
	m.start()
	alone = alone.add(tokensFile, billing)
	m.apply(alone)

	grown := alone.with(m.first, SettingsFile)
	_, err := m.send(grown, true)
	wantText(t, err, "installed as a cluster of one")

	m.install(grown)
	m.apply(grown)
}
