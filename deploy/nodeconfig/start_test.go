package nodeconfig

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

var errNoStart = errors.New("no start with 7")

func refuseSeven(cfg *config.Config) error {
	if cfg.MaxWaiters == 7 {
		return errNoStart
	}
	return nil
}

func (m *machine) wantStart(maxWaiters int, returned string) {
	m.t.Helper()
	m.start()
	if got := m.Status().Returned; m.config.MaxWaiters != maxWaiters || got != returned {
		m.t.Fatalf("got max_waiters %d and %q, want %d and %q", m.config.MaxWaiters, got, maxWaiters, returned)
	}
}

func TestNodeReturnsToItsPreviousSettingsButNotToRevokedTokens(t *testing.T) {
	for _, mounted := range []bool{false, true} {
		t.Run(map[bool]string{false: "received", true: "mounted"}[mounted], func(t *testing.T) {
			m := newMachine(t)
			m.mount(m.first)
			m.start()
			deliver := func(f files) apitypes.BundlePlan {
				if mounted {
					m.mount(f)
				}
				return m.apply(f)
			}
			good := m.first.set("max_waiters = 6")
			deliver(good)
			m.wantStart(6, "")

			bad := good.edit(SettingsFile, "= 6", "= 7").revoke("old")
			deliver(bad)
			m.refuse = refuseSeven
			m.wantStart(6, errNoStart.Error())
			m.wantClients("app")
			wantText(t, m.logged.String(), "level=ERROR", "using the previous ones")
			m.reload()
			m.wantStart(6, errNoStart.Error())

			wantText(t, deliver(bad).NeedRestart, "max_waiters")
			m.wantStart(6, errNoStart.Error())
			m.refuse = nil
			m.wantStart(7, "")
		})
	}
}

func TestFailureWithAllSettingsIsNotBlamedOnTheNewOnes(t *testing.T) {
	m := running(t)
	m.apply(m.first.set("max_waiters = 7"))
	m.refuse = func(*config.Config) error { return os.ErrExist }
	wantText(t, m.tryStart(), os.ErrExist.Error())
	m.refuse = nil
	m.wantStart(7, "")
}

func TestCrashDuringTheStartCountsAsAFailure(t *testing.T) {
	m := running(t)
	before := m.config.MaxWaiters
	next := m.first.set("max_waiters = 7")
	m.apply(next)
	m.refuse = func(*config.Config) error { panic("out of memory") }
	func() {
		defer func() { recover() }()
		m.tryStart()
	}()

	m.refuse = nil
	m.wantStart(before, errEnded.Error())
	m.wantStart(before, errEnded.Error())
	m.apply(next)
	m.wantStart(7, "")
}

func TestInstalledSettingsAreTheLastResort(t *testing.T) {
	m := running(t)
	before := m.config.MaxWaiters
	m.apply(m.first.set("max_waiters = 7").revoke("old"))
	m.wantStart(7, "")
	m.refuse = refuseSeven
	m.wantStart(before, errNoStart.Error())
	m.wantClients("app")
}

func TestAFailedStartUndoesNoChangeOfAccess(t *testing.T) {
	const grant = "[admin.oidc]\nissuer = 'https://id.example'\nclient_id = 'a'\n" +
		"[[admin.oidc.grant]]\nrole = 'admin'\ngroup = 'former'\n"
	const hosts = "[admin]\nallowed_hosts = ['former.example']\n"
	for name, deliver := range map[string]func(*machine, files){
		"previous, after an apply":        func(m *machine, f files) { m.apply(f) },
		"previous, after an installation": func(m *machine, f files) { m.installMerged(f) },
		"installed": func(m *machine, f files) {
			m.apply(f)
			m.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			open := m.first.set("max_waiters = 6").edit(SettingsFile, "[admin]\n", hosts).add(SettingsFile, grant)
			m.install(open)
			m.start()

			closed := open.edit(SettingsFile, "= 6", "= 7").edit(SettingsFile, hosts, "[admin]\n").
				edit(SettingsFile, "'former'", "'current'").
				add(SettingsFile, "[[namespace]]\nprefix = 'app/'\nclients = ['app']\n")
			deliver(m, closed)
			m.refuse = refuseSeven
			m.wantStart(6, errNoStart.Error())

			admin := m.config.Admin
			hasOnlyNewGrant := len(admin.OIDC.Grants) == 1 && admin.OIDC.Grants[0].Value == "current"
			if len(admin.AllowedHosts) > 0 || !hasOnlyNewGrant || len(m.config.Namespaces) != 1 {
				t.Errorf("got %v, %v and %v", admin.AllowedHosts, admin.OIDC.Grants, m.config.Namespaces)
			}
		})
	}
}

func TestLaterInstallationWins(t *testing.T) {
	m := running(t)
	m.apply(m.first.revoke("old").add(tokensFile, billing))

	// Neither a stamp nor a revision that is only deleted makes a new installation.
	os.Remove(filepath.Join(m.etc, revision.StampFile))
	os.Remove(filepath.Join(m.etc, revision.File))
	m.reload()
	m.wantClients("app billing")

	m.install(m.first)
	m.reload()
	m.wantClients("app old")
	m.wantUnconfirmed("")
	wantText(t, m.logged.String(), "an older revision was installed")
	for path, text := range m.tree() {
		if strings.Contains(text, "billing-") || strings.HasPrefix(path, m.data) && strings.Contains(text, "PRIVATE KEY") {
			t.Errorf("%s is left", path)
		}
	}
}

func (m *machine) wantUnconfirmed(want string) {
	m.t.Helper()
	if got := m.Status().Unconfirmed; got != want {
		m.t.Fatalf("unconfirmed: got %q, want %q", got, want)
	}
}

func TestLostRevocationsAreReportedUntilTheyAreConfirmed(t *testing.T) {
	received := func(m *machine, name string) string {
		paths, _ := filepath.Glob(filepath.Join(m.data, storeDir, "*"+name))
		return paths[0]
	}
	for name, c := range map[string]struct {
		lose func(*machine)
		want string
	}{
		"data":          {(*machine).discardData, dataDiscarded},
		"store":         {func(m *machine) { os.RemoveAll(filepath.Join(m.data, storeDir)) }, dataDiscarded},
		"file":          {func(m *machine) { os.Remove(received(m, "node-key.pem")) }, filesLost},
		"damaged file":  {func(m *machine) { m.write(received(m, tokensFile), []byte(billing)) }, filesLost},
		"damaged state": {func(m *machine) { m.write(received(m, recordFile), []byte("{")) }, filesLost},
	} {
		t.Run(name, func(t *testing.T) {
			m := running(t)
			m.wantUnconfirmed("")
			next := m.first.revoke("old")
			m.apply(next)

			c.lose(m)
			_, err := m.Reload(t.Context())
			wantText(t, err, "apply the bundle again")
			if len(m.config.ClientTokens) != 1 {
				t.Error("a reload has brought the token back")
			}
			for range 2 {
				m.start()
				m.reload()
				m.wantUnconfirmed(c.want)
			}
			wantText(t, m.logged.String(), `level=ERROR msg="this node may accept credentials that were revoked`)

			m.apply(next)
			m.start()
			m.wantUnconfirmed("")

			c.lose(m)
			m.install(next)
			m.start()
			m.wantUnconfirmed("")
		})
	}
}

func TestWithoutInstallScriptOtherSignsShowAnEarlierLife(t *testing.T) {
	m := newMachine(t)
	m.mount(m.first)
	m.start()
	m.wantUnconfirmed("")

	m.Restored()
	m.start()
	m.wantUnconfirmed(backupRestored)
	m.apply(m.first)
	m.Restored()
	m.wantUnconfirmed("")

	// The data of a version without records is not discarded data.
	os.RemoveAll(filepath.Join(m.data, storeDir))
	m.write(filepath.Join(m.data, ".granted"), nil)
	m.start()
	m.wantUnconfirmed("")

	m.discardData()
	m.write(filepath.Join(m.data, ".granted"), nil)
	m.start()
	m.wantUnconfirmed(dataDiscarded)
}

// A power failure leaves the staged files, and either record.
func TestInterruptedApplyChangesNothing(t *testing.T) {
	m := running(t)
	applied := m.first.revoke("old")
	m.apply(applied)
	before := len(m.tree())
	if _, err := m.prepare(applied.add(tokensFile, billing), m.operator); err != nil {
		t.Fatal(err)
	}
	m.write(filepath.Join(m.data, storeDir, recordFile+".new"), []byte("{"))

	m.start()
	m.wantClients("app")
	if got := len(m.tree()); got != before {
		t.Errorf("got %d files, want %d", got, before)
	}
}

func TestServerWithoutABundleRecordsNothing(t *testing.T) {
	m := newMachine(t)
	next := m.first.revoke("old")
	delete(m.first, revision.File)
	m.mount(m.first)
	m.start()
	_, err := m.send(next, false)
	wantText(t, err, "no bundle with a revision")
	if exists(filepath.Join(m.data, storeDir)) {
		t.Error("it has a record")
	}
}

func TestWithoutInstallScriptADeletedStoreIsReported(t *testing.T) {
	m := newMachine(t)
	m.mount(m.first)
	m.start()
	next := m.first.revoke("old")
	m.apply(next)

	os.RemoveAll(filepath.Join(m.data, storeDir))
	for range 2 {
		m.start()
		m.wantUnconfirmed(filesLost)
	}
	m.apply(next)
	m.start()
	m.wantUnconfirmed("")
}
