package nodeconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const billingRule = "\n[[namespace]]\nprefix = 'billing/'\nclients = ['billing']\n"

func signIn(issuer string, groups ...string) string {
	text := "\n[admin.oidc]\nissuer = 'https://" + issuer + "'\nclient_id = 'console'\n"
	for _, group := range groups {
		text += "[[admin.oidc.grant]]\ngroup = '" + group + "'\nrole = 'admin'\n"
	}
	return text
}

// peer returns another running machine, on which these files were installed.
func (m *machine) peer(f files) *machine {
	p := &machine{t: m.t, etc: m.t.TempDir(), data: m.t.TempDir(), operator: m.operator}
	p.first = files{}
	for name, data := range f {
		p.first[name] = []byte(strings.Replace(string(data), m.data, p.data, 1))
	}
	p.install(p.first)
	p.start()
	return p
}

func (m *machine) offer() *revision.Credentials {
	first, _ := revision.Parse(filesOf(m.t, ours, "a", m.data)[revision.File])
	return m.Offer(first)
}

func (m *machine) take(c *revision.Credentials) {
	m.t.Helper()
	if err := m.Take(m.t.Context(), "b", c); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) facts() *facts.Facts {
	f := new(facts.Facts)
	m.Describe(f)
	return f
}

func TestANodeTakesOnlyTheCredentialsOfTheBundle(t *testing.T) {
	m := running(t)
	b, _ := ours()
	eve := certs.Authorities(b.File("admins/eve/operator.pem"))[0]
	next := m.first.add(tokensFile, billing).revoke("old").add(SettingsFile, billingRule).set("log_level = 'debug'").
		edit(credentialsFile, "eve", "eva").withdraw(eve)
	p := m.peer(next)
	p.editHere(tokensFile, "", byHand)
	p.editHere(SettingsFile, "billing/", "edited/")
	p.reload()
	if !facts.Disagree(m.facts(), p.facts()) {
		t.Error("the nodes agree before the catch-up")
	}

	c := p.offer()
	if sent := string(c.Rules) + fmt.Sprintf("%v %+v", c, *c); strings.Contains(sent, "log_level") || strings.Contains(sent, "0123456789") {
		t.Errorf("got other settings or a printed token: %s", sent)
	}
	c.Rules = append([]byte("log_level = 'debug'\ninsecure = true\n"), c.Rules...)
	m.take(c)
	for range 2 {
		m.wantClients("app billing")
		wantText(t, m.config.Namespaces, `"billing/": clients [billing]`)
		wantText(t, m.running.Load().Origins(), "eva", recordFile)
		if !m.Withdrawn(eve) || m.config.Insecure || m.config.LogLevel != 0 || facts.Disagree(m.facts(), p.facts()) {
			t.Error("want eve withdrawn, the other settings unchanged, and agreement")
		}
		status := m.Status()
		if status.Revision.Number != 1 || status.TakenRevision != c.Revision.Number || string(status.Taken) != string(c.Revision.Encode()) {
			t.Errorf("got %+v, want the node behind with newer credentials", status)
		}
		m.start()
	}
	if passed := m.offer(); passed == nil || passed.Revision.ID != c.Revision.ID {
		t.Errorf("the node passes on %v", passed)
	}

	_, err := m.send(m.first, true)
	wantText(t, err, "the bundle is outdated")
	_, err = m.send(m.first.set(""), true)
	wantText(t, err, "another copy")
	m.apply(next.revoke("billing"))
	m.wantClients("app")
	if r := m.running.Load().record; r.Taken != nil {
		t.Errorf("after an apply, got %v", r.Taken)
	}
}

func TestTakenCredentialsAndEditsOnTheMachine(t *testing.T) {
	m := running(t)
	m.editHere(tokensFile, "", byHand)
	m.editHere(SettingsFile, "[cluster]", "[[namespace]]\nprefix = 'own/'\n[cluster]")
	next := m.first.add(tokensFile, billing).revoke("old").add(tokensFile, "old rotated-0123456789abcdef\n").add(SettingsFile, billingRule)
	m.take(m.peer(next).offer())
	m.wantClients("app billing by-hand old")
	wantText(t, m.config.Namespaces, "own/", "billing/")

	m.editHere(tokensFile, "\nold ", "\n# ")
	m.reload()
	m.wantClients("app billing by-hand")
	m.apply(next)
	m.wantClients("app billing by-hand")
}

func TestTakenCredentialsOutlastOnlyOlderInstallers(t *testing.T) {
	m := running(t)
	second := m.first.add(tokensFile, billing)
	third := second.revoke("old").revoke("billing")
	c := m.peer(third).offer()
	m.take(c)
	for _, older := range []files{m.first, second, m.first} {
		m.install(older)
		m.start()
		m.wantClients("app")
	}

	os.RemoveAll(filepath.Join(m.data, storeDir))
	m.reload()
	m.wantClients("app")

	m.install(second.set("")) // another copy, as after the loss of the newest
	m.reload()
	m.take(c)
	m.wantClients("app billing old")
}

func TestANodeRefusesCredentials(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old")
	c := m.peer(next).offer()

	empty := *c
	empty.Tokens = nil
	wantText(t, m.Take(t.Context(), "b", &empty), "no client tokens")
	stranger := *c
	stranger.Revision.Cluster = "other"
	m.take(&stranger)
	m.wantClients("app old")

	m.editHere(SettingsFile, "allow_apply = true", "")
	wantText(t, m.Take(t.Context(), "b", c), "no longer allow")
	m.reload()
	m.take(c)
	m.wantClients("app old")
}

func TestFilesWithoutAnInstallerAreOfferedOnlyAfterAnApply(t *testing.T) {
	m := newMachine(t)
	next := m.first.revoke("old")
	m.mount(next)
	m.start()
	if m.offer() != nil {
		t.Error("the node offers files that may have been edited")
	}
	m.apply(next)
	m.start()
	if m.offer() == nil {
		t.Error("the node offers nothing after an apply")
	}
	m.editHere(tokensFile, "", byHand)
	m.reload()
	if m.offer() != nil {
		t.Error("the node offers an edit")
	}
}

func TestTheCopyThatAnOldInstallerLeftBehindIsNotOffered(t *testing.T) {
	m := newMachine(t)
	first := m.first.add(SettingsFile, signIn("id.example", "revoked"))
	next := first.edit(SettingsFile, "group = 'revoked'", "group = 'new'")
	m.install(next)
	os.Remove(filepath.Join(m.etc, CopiesDir, revision.File))
	m.start()
	if m.offer() == nil {
		t.Error("the node offers nothing, although its settings have no edit")
	}

	m.write(filepath.Join(m.etc, CopiesDir, SettingsFile), first[SettingsFile])
	m.reload()
	if c := m.offer(); c != nil {
		t.Errorf("the node offers the rules of an earlier revision: %s", c.Rules)
	}
	m.apply(next)
	wantText(t, string(m.offer().Rules), "new")
}

func TestTakenCredentialsOutlastAnInstallationWithInvalidSettings(t *testing.T) {
	m := running(t)
	invalid := m.first.set("max_waiters = -1")
	m.take(m.peer(invalid.edit(SettingsFile, "max_waiters = -1", "").revoke("old")).offer())
	m.installMerged(invalid)
	m.start()
	wantText(t, m.Status().Returned, "max_waiters")
	m.wantClients("app")
}

func TestGrantsApplyOnlyToTheirIssuer(t *testing.T) {
	m := newMachine(t)
	first := m.first.add(SettingsFile, signIn("id.example", "old"))
	m.install(first)
	m.start()

	second := first.edit(SettingsFile, "group = 'old'", "group = 'new'")
	m.take(m.peer(second).offer())
	if grants := m.config.Admin.OIDC.Grants; len(grants) != 1 || grants[0].Value != "new" {
		t.Errorf("got %v, want the new grant", grants)
	}
	m.take(m.peer(second.edit(SettingsFile, "id.example", "other.example")).offer())
	if grants := m.config.Admin.OIDC.Grants; len(grants) != 0 {
		t.Errorf("got %v, want no grant for the earlier issuer", grants)
	}
}
