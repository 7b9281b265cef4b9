package nodeconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

// withoutUser returns the next revision, in which a user is removed and the user's certificates are withdrawn.
func (f files) withoutUser(name string) files {
	users, _ := parseCredentials(f[credentialsFile])
	var others []entry
	for _, e := range users {
		if e.id != name {
			others = append(others, e)
		}
	}
	next := f.edit(credentialsFile, string(f[credentialsFile]), string(formatList(others)))
	r, _ := revision.Parse(next[revision.File])
	r.Withdrawn = append(r.Withdrawn, revision.Withdrawal{Name: name, Through: time.Now().UTC().Truncate(time.Second)})
	next[revision.File] = r.Encode()
	return next
}

// wantEve checks whether the user eve's token and certificate work.
func (m *machine) wantEve(want bool) {
	m.t.Helper()
	users, err := Credentials(&m.config)
	hasToken := false
	for _, user := range users {
		hasToken = hasToken || user.Name == "eve" && !IsRemoval(user)
	}
	if hasCertificate := !m.Withdrawn(eveOperator()); err != nil || hasToken != want || hasCertificate != want {
		m.t.Fatalf("eve has a token: %v, a certificate: %v, want %v (%v)", hasToken, hasCertificate, want, err)
	}
}

func TestRevocationsOutlastTheDataDirectory(t *testing.T) {
	for name, lose := range map[string]func(*machine){
		"lost data":     (*machine).discardData,
		"damaged state": func(m *machine) { m.write(store(m.data).path(recordFile), []byte("{")) },
		"old installer": func(m *machine) {
			m.discardData()
			m.installMerged(m.first)
		},
		"old installer on a damaged file": func(m *machine) {
			paths, _ := filepath.Glob(store(m.data).path("*" + tokensFile))
			m.write(paths[0], nil)
			m.installMerged(m.first)
		},
		"old installer after a start": func(m *machine) {
			m.discardData()
			m.start()
			m.installMerged(m.first)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := running(t)
			const namespace = "[[namespace]]\nprefix = 'a/'\nclients = ['billing']\n"
			between := m.first.add(tokensFile, billing).add(SettingsFile, namespace)
			newest := between.revoke("old").revoke("billing").withoutUser("eve")
			m.apply(between)
			m.apply(newest)

			lose(m)
			for range 2 {
				m.start()
				m.reload()
				m.wantClients("app")
				m.wantEve(false)
			}
			wantText(t, m.logged.String(), "the node rejects the client token old", "the node rejects the admin")

			wantText(t, m.apply(between.add(tokensFile, byHand)).Kept, "client token billing (rejected")
			m.wantClients("app by-hand")
			for path, text := range m.tree() {
				if filepath.Base(path) == revokedFile && strings.Contains(text, "0123456789abcdef") {
					t.Errorf("%s has a token", path)
				}
			}
		})
	}
}

func TestRevocationsFromAnotherNodeOrAnEarlierVersionOutlastTheDataToo(t *testing.T) {
	m := running(t)
	next := m.first.revoke("old")
	r, _ := revision.Parse(next[revision.File])
	c, _ := credentialsOf(r, next)
	if err := m.Take(t.Context(), "b", c); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(m.etc, revokedFile)); err != nil {
		t.Fatal(err)
	}
	m.start()

	m.discardData()
	m.start()
	m.wantClients("app")
}

func TestARevokedTokenCanBeAddedAgainOnPurpose(t *testing.T) {
	for name, add := range map[string]func(m *machine, revoked files){
		"by a later revision": func(m *machine, revoked files) { m.apply(revoked.with(m.first, tokensFile)) },
		"after the loss": func(m *machine, revoked files) {
			m.discardData()
			m.start()
			m.apply(revoked.with(m.first, tokensFile))
		},
		"by --replace": func(m *machine, _ files) {
			m.install(m.first)
			m.reload()
		},
		"by --replace on a stopped node": func(m *machine, _ files) {
			m.install(m.first)
			m.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := running(t)
			revoked := m.first.revoke("old")
			m.apply(revoked)
			add(m, revoked)
			m.wantClients("app old")

			m.discardData()
			m.start()
			m.wantClients("app old")
		})
	}
}

func TestARotatedTokenIsRevokedOnlyWhenItsRotationEnds(t *testing.T) {
	const next = "next-0123456789abcdef\n"
	m := newMachine(t)
	m.first = m.first.add(tokensFile, "app.new "+next)
	m.install(m.first)
	m.start()
	m.discardData()
	m.start()
	m.wantClients("app app.new old")

	m.apply(m.first.revoke("app").edit(tokensFile, "app.new ", "app "))
	m.discardData()
	m.start()
	m.wantClients("app.new old")
}

func TestANodeWhoseInstalledTokensAreAllRevokedStartsClosed(t *testing.T) {
	m := running(t)
	next := m.first.revoke("app").revoke("old").add(tokensFile, billing).
		with(filesOf(t, foreign, "a", m.data), credentialsFile)
	m.apply(next)

	m.discardData()
	m.start()
	m.wantClients("all-revoked")
	users, err := Credentials(&m.config)
	if err != nil || len(users) != 1 || !IsRemoval(users[0]) {
		t.Errorf("got %v, %v, want one expired user", users, err)
	}

	if plan := m.apply(next); len(plan.Revoked) > 0 {
		t.Errorf("the plan revokes %v", plan.Revoked)
	}
	m.wantClients("billing")
}

func TestTheFileOfRevocationsIsBoundedAndKeepsTheInstalledTokens(t *testing.T) {
	m := running(t)
	path := filepath.Join(m.etc, revokedFile)
	own := m.running.Load().Revision
	full := revokedFormat + "a damaged line\n"
	for i := 0; len(full) < maxRevokedFile; i++ {
		full += fmt.Sprintf("client:%032x %s %s\n", i, own.Cluster, own.ID)
	}
	m.write(path, []byte(full))
	m.apply(m.first.revoke("old"))
	if size := len(m.tree()[path]); size > maxRevokedFile {
		t.Errorf("got %d bytes", size)
	}
	m.discardData()
	m.start()
	m.wantClients("app")

	const newer = formatPrefix + "2\n"
	m.write(path, []byte(newer))
	m.apply(m.first.revoke("old"))
	wantText(t, m.logged.String(), "cannot record revoked tokens", "format of a newer version")
	if got := m.tree()[path]; got != newer {
		t.Errorf("got %q", got)
	}
}

func TestAWithdrawalAloneOutlastsTheDataDirectory(t *testing.T) {
	m := running(t)
	m.apply(m.first.withdraw(eveOperator()))
	m.discardData()
	m.start()
	if !m.Withdrawn(eveOperator()) || m.Withdrawn(m.operator[0]) {
		t.Error("want only eve's certificate withdrawn")
	}
}

func TestARevocationOutlastsLaterRevisions(t *testing.T) {
	m := running(t)
	between := m.first.add(tokensFile, billing)
	revoked := between.revoke("old").revoke("billing")
	m.apply(between)
	m.apply(revoked)
	m.apply(revoked.set("max_waiters = 99"))

	m.discardData()
	m.start()
	m.apply(between)
	m.wantClients("app")
}

func TestARevokedClientTokenIsRejectedBesideAnEmptyListOfUsers(t *testing.T) {
	m := running(t)
	m.apply(m.first.revoke("old"))
	m.discardData()
	m.write(filepath.Join(m.etc, credentialsFile), nil)

	l, _ := load(m.sources()) // whether a node may run without users doesn't matter here
	wantText(t, l.Kept, "client token old (rejected")
	if len(l.Credentials) > 0 {
		t.Errorf("got the users %v", l.Credentials)
	}
}
