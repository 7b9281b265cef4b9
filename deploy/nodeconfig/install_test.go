package nodeconfig

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
)

// installMerged does what install.sh does with the result of PlanInstall.
func (m *machine) installMerged(f files) *Install {
	m.t.Helper()
	dir := m.t.TempDir()
	for name, data := range f {
		m.write(filepath.Join(dir, name), data)
	}
	plan, err := PlanInstall(dir, m.sources().File, "/")
	if err != nil {
		m.t.Fatal(err)
	}
	os.Remove(filepath.Join(m.etc, previousFile))
	m.install(f)
	m.mount(plan.Files)
	return plan
}

func TestAnInstallationGivesWhatAnApplyGives(t *testing.T) {
	m := running(t)
	m.editHere(SettingsFile, "", "log_level = 'debug' # for now\n")
	m.editHere(tokensFile, "", byHand)
	next := m.first.add(tokensFile, billing).revoke("old").set("max_waiters = 6").set("log_level = 'warn'").
		add(SettingsFile, "[[namespace]]\nprefix = 'billing/'\nclients = ['billing']\n")
	m.apply(next)
	m.start()
	applied := m.running.Load().values()

	plan := m.installMerged(next)
	wantText(t, plan.Notes, "log_level (changed)", "by-hand (added)", "ticketing.toml.replaced")
	wantText(t, string(plan.Files[CopiesDir+"/ticketing.toml.replaced"]), "# for now")
	m.start()
	m.wantClients("app billing by-hand")
	if got := m.running.Load().values(); !maps.Equal(got, applied) || len(m.config.Namespaces) != 1 || m.running.Load().Received() {
		t.Errorf("got %v, want %v", got, applied)
	}

	again := m.installMerged(next)
	for _, name := range []string{SettingsFile, tokensFile, credentialsFile} {
		if string(again.Files[name]) != string(plan.Files[name]) {
			t.Errorf("a second installation changes %s", name)
		}
	}
}

func TestAnInstallationReturnsToThePreviousSettings(t *testing.T) {
	for name, prepare := range map[string]func(*machine, files) files{
		"alone": func(_ *machine, bad files) files { return bad },
		"twice": func(m *machine, bad files) files {
			m.installMerged(bad)
			m.reload()
			return bad
		},
		"after an apply": func(m *machine, bad files) files {
			m.apply(bad)
			m.wantStart(6, errNoStart.Error())
			return bad
		},
		"for a restore": func(m *machine, bad files) files {
			m.apply(bad)
			m.discardData()
			return bad
		},
		"again for a restore": func(m *machine, bad files) files {
			m.installMerged(bad)
			m.wantStart(6, errNoStart.Error())
			m.discardData()
			return bad
		},
		"without allow_apply": func(m *machine, bad files) files {
			m.discardData()
			return bad.edit(SettingsFile, "allow_apply = true\n", "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			good := m.first.set("max_waiters = 6")
			m.installMerged(good)
			m.refuse = refuseSeven
			m.wantStart(6, "")

			bad := prepare(m, good.edit(SettingsFile, "= 6", "= 7").revoke("old"))
			m.installMerged(bad)
			m.wantStart(6, errNoStart.Error())
			m.wantClients("app")
			m.wantStart(6, errNoStart.Error())

			m.installMerged(bad.edit(SettingsFile, "= 7", "= 8"))
			m.wantStart(8, "")
		})
	}
}

func TestPreviousSettingsOfALaterFormatAreIgnored(t *testing.T) {
	m := running(t)
	m.installMerged(m.first.set("max_waiters = 7"))
	m.editHere(previousFile, `"format":1`, `"format":2`)
	m.refuse = refuseSeven
	wantText(t, m.tryStart(), errNoStart.Error())
}

func TestANodeNeverReturnsToAnotherDataDirectory(t *testing.T) {
	m := running(t)
	before := m.data
	m.data = t.TempDir()
	m.installMerged(m.first.edit(SettingsFile, before, m.data).set("max_waiters = 7"))
	m.refuse = func(cfg *config.Config) error {
		if cfg.Cluster.DataDir == m.data {
			return errNoStart
		}
		return nil
	}
	wantText(t, m.tryStart(), errNoStart.Error())
}

func TestANodeTellsThatItWaitsForARestart(t *testing.T) {
	m := running(t)
	m.apply(m.first.set("max_waiters = 7"))
	var waiting, restarted facts.Facts
	m.Describe(&waiting)
	m.start()
	m.Describe(&restarted)
	if strings.Join(waiting.NeedRestart, " ") != "max_waiters" || len(restarted.NeedRestart) > 0 {
		t.Errorf("got %v, and %v after the restart", waiting.NeedRestart, restarted.NeedRestart)
	}
}

func TestALaterInstallationKeepsTheMachinesOwnCredentialsRevoked(t *testing.T) {
	m := running(t)
	user := "[[credential]]\nname = 'guest'\nrole = 'viewer'\nhash = 'sha256:" + strings.Repeat("0a", 32) + "'\n"
	m.editHere(tokensFile, "", billing+byHand)
	m.editHere(credentialsFile, "[[credential]]", user+"[[credential]]")

	adopted := m.first.add(tokensFile, billing).add(credentialsFile, "\n"+user)
	m.apply(adopted)
	revoked := adopted.with(m.first, tokensFile, credentialsFile)
	wantText(t, m.apply(revoked).Revoked, "billing", "guest")

	os.Remove(m.sources().File) // as for dropping its edits
	m.installMerged(revoked)
	m.reload()
	m.wantClients("app by-hand old")
	if users := m.running.Load().Credentials; len(users) != 3 {
		t.Errorf("got the users %v, want those of the bundle", users)
	}
}

func TestAnOlderInstallationNamesTheCAThatComesBack(t *testing.T) {
	m := running(t)
	const ca = "tls/cluster-ca.pem"
	m.apply(m.first.add(ca, string(filesOf(t, foreign, "a", m.data)[ca])).revoke("old"))
	wantText(t, m.installMerged(m.first).Warning, "becomes valid: the token of the client old", "another cluster CA")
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

func TestAnInstallationWithoutKeysNeedsTheInstalledKeyToMatch(t *testing.T) {
	m := running(t)
	keyless := maps.Clone(m.first)
	delete(keyless, providedKey)
	m.installMerged(keyless.add(providedCert, "\n"))

	renewed := m.first.with(filesOf(t, ours, "b", m.data), providedCert)
	delete(renewed, providedKey)
	dir := t.TempDir()
	for name, data := range renewed {
		m.write(filepath.Join(dir, name), data)
	}
	_, err := PlanInstall(dir, m.sources().File, "/")
	wantText(t, err, "Use the bundle that has its key")
}
