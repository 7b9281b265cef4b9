package nodeconfig

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

var guestUser = "\n[[credential]]\nname = 'guest'\nrole = 'viewer'\nhash = 'sha256:" + strings.Repeat("0a", 32) + "'\n"

func (m *machine) findUser(name string) (access.Credential, bool) {
	users := m.running.Load().Credentials
	i := slices.IndexFunc(users, func(c access.Credential) bool { return c.Name == name })
	if i < 0 {
		return access.Credential{}, false
	}
	return users[i], true
}

// removeUser does what "admin credential remove" does.
func (m *machine) removeUser(name string) {
	file := filepath.Join(m.etc, credentialsFile)
	list, _ := access.ReadFile(file)
	list = slices.DeleteFunc(list, func(c access.Credential) bool { return c.Name == name })
	if _, isMerged, _ := MergedUsers(file); isMerged {
		user, _ := m.findUser(name)
		list = append(list, Removal(user))
	}
	text, _ := access.Format(list)
	m.write(file, text)
}

func (m *machine) takeFrom(f files) {
	m.t.Helper()
	r, _ := revision.Parse(f[revision.File])
	c := &revision.Credentials{Revision: r, Tokens: f[tokensFile], Users: f[credentialsFile]}
	if err := m.Take(m.t.Context(), "b", c); err != nil {
		m.t.Fatal(err)
	}
}

func TestARemovalOutlastsAnOlderInstallation(t *testing.T) {
	for name, deliver := range map[string]func(*machine, files){
		"applied":   func(m *machine, f files) { m.apply(f) },
		"installed": func(m *machine, f files) { m.installMerged(f) },
		"taken":     (*machine).takeFrom,
	} {
		t.Run(name, func(t *testing.T) {
			m := running(t)
			wantGuest := func(when string, want bool) {
				t.Helper()
				m.reload()
				if _, got := m.findUser("guest"); got != want {
					t.Fatalf("%s: the node has the guest: %t", when, got)
				}
			}
			added := m.first.add(credentialsFile, guestUser)
			rotated := added.edit(credentialsFile, strings.Repeat("0a", 32), strings.Repeat("0b", 32))
			deliver(m, rotated)
			wantGuest("at first", true)
			m.removeUser("guest")

			for _, older := range []files{added, m.first, m.first} {
				if plan := m.installMerged(older); strings.Contains(plan.Warning, "guest") {
					t.Errorf("got the warning %s", plan.Warning)
				}
				wantGuest("after an older installation", false)
			}
			promoted := rotated.edit(credentialsFile, "'viewer'", "'operator'")
			deliver(m, promoted)
			wantGuest("with the removed token", false)
			deliver(m, promoted.edit(credentialsFile, strings.Repeat("0b", 32), strings.Repeat("0c", 32)))
			wantGuest("with a new token", true)
		})
	}
}

func TestAnOlderInstallationNamesARemovedTokenThatWillComeBack(t *testing.T) {
	m := running(t)
	m.installMerged(m.first.add(tokensFile, billing))
	m.editHere(tokensFile, billing, "")
	m.editHere(tokensFile, "\nold ", "\n# ")
	notes := strings.Join(m.installMerged(m.first).Notes, "\n")
	wantText(t, notes, "billing was removed on this machine, but comes back", "old (removed)")
	if strings.Count(notes, "comes back") != 1 {
		t.Errorf("got %s", notes)
	}
}

func TestARemovalLastsUntilTheBundleChangesTheUser(t *testing.T) {
	m := running(t)
	file := filepath.Join(m.etc, credentialsFile)
	wantGuest := func(want bool) {
		t.Helper()
		m.reload()
		isGuest := func(c access.Credential) bool { return c.Name == "guest" }
		listed, isMerged, err := MergedUsers(file)
		if !isMerged {
			listed, err = access.ReadFile(file)
			listed = slices.DeleteFunc(listed, IsRemoval)
		}
		if err != nil || slices.ContainsFunc(listed, isGuest) != want || slices.ContainsFunc(m.running.Load().Credentials, isGuest) != want {
			t.Fatalf("got %v, %v; want the guest: %t", listed, err, want)
		}
	}
	remove := func() { m.removeUser("guest") }

	next := m.first.add(credentialsFile, guestUser)
	m.apply(next)
	wantGuest(true)
	remove()
	wantGuest(false)
	next = next.revoke("old")
	m.apply(next)
	wantGuest(false)

	next = next.edit(credentialsFile, strings.Repeat("0a", 32), strings.Repeat("0b", 32))
	m.apply(next)
	wantGuest(true)
	remove()
	wantGuest(false)
	m.installMerged(next)
	wantGuest(false)
}

func TestCommandsSeeTheCredentialsFromAnotherNode(t *testing.T) {
	m := running(t)
	next := m.first.edit(credentialsFile, "'eve'", "'olga'").revoke("old")
	m.takeFrom(next)
	listed, _, err := MergedUsers(filepath.Join(m.etc, credentialsFile))
	var names []string
	for _, c := range listed {
		names = append(names, c.Name)
	}
	if err != nil || !slices.Contains(names, "olga") || slices.Contains(names, "eve") {
		t.Errorf("got %v, %v", names, err)
	}

	wantText(t, m.installMerged(m.first).Warning, "keeps the newer credentials")
	m.reload()
	m.wantClients("app")
	if plan := m.installMerged(next); plan.Warning != "" || plan.Notes != nil {
		t.Errorf("got %q and %q", plan.Warning, plan.Notes)
	}
	m.reload()
	m.wantClients("app")
}
