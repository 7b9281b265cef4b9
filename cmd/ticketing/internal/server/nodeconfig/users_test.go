package nodeconfig

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/internal/revision"
)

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
		}
		if err != nil || slices.ContainsFunc(listed, isGuest) != want || slices.ContainsFunc(m.running.Load().Credentials, isGuest) != want {
			t.Fatalf("got %v, %v; want the guest: %t", listed, err, want)
		}
	}
	remove := func() {
		text, _ := access.Format([]access.Credential{Removal("guest")})
		m.write(file, slices.Concat(m.first[credentialsFile], text))
	}

	next := m.first.add(credentialsFile, "\n[[credential]]\nname = 'guest'\nrole = 'viewer'\nhash = 'sha256:"+strings.Repeat("0a", 32)+"'\n")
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
	r, _ := revision.Parse(next[revision.File])
	if err := m.Take(t.Context(), "b", &revision.Credentials{Revision: r, Tokens: next[tokensFile], Users: next[credentialsFile]}); err != nil {
		t.Fatal(err)
	}
	listed, _, err := MergedUsers(filepath.Join(m.etc, credentialsFile))
	var names []string
	for _, c := range listed {
		names = append(names, c.Name)
	}
	if err != nil || !slices.Contains(names, "olga") || slices.Contains(names, "eve") {
		t.Errorf("got %v, %v", names, err)
	}

	wantText(t, m.installMerged(m.first).Warning, "the client old", "user 'eve'", "a release before 0.4.0 would accept")
	m.reload()
	m.wantClients("app")
	if plan := m.installMerged(next); plan.Warning != "" || plan.Notes != nil {
		t.Errorf("got %q and %q", plan.Warning, plan.Notes)
	}
	m.reload()
	m.wantClients("app")
}
