package deploy

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

func TestNamespacesOfAddedAndRemovedClients(t *testing.T) {
	o, s := Options{Now: testTime}, specOf("a")
	s.Settings = map[string]any{"namespace": []any{map[string]any{"prefix": "open/", "observers": []any{"web"}}}}
	e := editBundle(t, s)
	want := func(rules string) {
		t.Helper()
		s, _ := e.b.Spec()
		if list := s.keyNamespaces(); fmt.Sprint(list) != rules {
			t.Errorf("got %v, want %s", list, rules)
		}
	}

	e.apply(AddClient(e.load(), Client{"billing"}, []string{"billing/", "open/"}, o))
	e.apply(AddClient(e.load(), Client{"web"}, []string{"billing/"}, o))
	want(`["open/": all clients, observers [web] "billing/": clients [billing, web]]`)
	e.apply(RemoveClient(e.load(), "web", o))
	e.apply(RemoveClient(e.load(), "billing", o))
	want(`["open/": all clients "billing/": no clients]`)
}

func TestTheClientFileHasAllThatAClientNeeds(t *testing.T) {
	s := specOf("ab")
	s.HTTP, s.ClientTLS.ClientCertificates = true, true
	b := render(t, s, Options{})
	file := b.lookup("clients/web/client.json")
	f, err := clientfile.Parse(file.Data)
	text := func(name string) string { return string(b.File("clients/web/" + name)) }
	if err != nil || !file.Secret() || f.Token+"\n" != text("token") ||
		f.CA != text("ca.pem") || f.Cert != text("client.pem") || f.Key != text("client-key.pem") {
		t.Errorf("got %v, %v", f, err)
	}
	if !slices.Equal(f.Addresses, []string{"a.example.com:5225", "b.example.com:5225"}) ||
		!slices.Equal(f.URLs, []string{"https://a.example.com:5227", "https://b.example.com:5227"}) {
		t.Errorf("got %q and %q", f.Addresses, f.URLs)
	}
	if masked := file.Masked(); strings.Contains(masked, f.Token) || strings.Contains(masked, "PRIVATE") {
		t.Errorf("a secret is shown:\n%s", masked)
	}

	s.ClientTLS = ClientTLS{Mode: TLSOwn}
	if f, err := clientfile.Parse(render(t, s, Options{}).File("clients/web/client.json")); err != nil || !f.TLS || f.CA != "" {
		t.Errorf("with the system's CAs: got %v, TLS %v, %v", f, f.TLS, err)
	}
}

func TestTheCAKeysNeverEnterTheBundle(t *testing.T) {
	offline := Options{Now: testTime}
	online := Options{Now: testTime, CAKeys: filepath.Join(t.TempDir(), "keys")}
	b := render(t, specOf("a"), online)
	e := &editedBundle{t, writeBundle(t, b), b}

	e.apply(AddAdmin(e.load(), Admin{Name: "bob", Role: "admin"}, offline))
	if e.b.File("admins/bob/admin-token") == nil || !strings.Contains(fmt.Sprint(e.b.Notes), "admins/bob/operator.pem: is not in the bundle") {
		t.Errorf("want a token and a note, got the notes %v", e.b.Notes)
	}
	if _, err := RemoveAdmin(e.load(), "alice", offline); err == nil || !strings.Contains(err.Error(), "only operator certificate") {
		t.Errorf("remove the last operator: got %v", err)
	}
	if _, err := Renew(e.load(), offline); !errors.Is(err, ErrNoCAKey) {
		t.Errorf("renew without the keys: got %v", err)
	}

	for _, step := range []CAStep{CABegin, CASwitch, CAFinish} {
		e.apply(RotateCA(e.load(), ClusterCA, step, online))
		if e.load().HasCAKeys() {
			t.Errorf("a key is in the bundle after the step %s", step)
		}
	}
	e.apply(Renew(e.load(), online))
	if r := verify(t, e.dir, testTime); r.Faults != nil || e.b.File("admins/bob/operator.pem") == nil {
		t.Errorf("got the faults %v, and the files %v", r.Faults, e.b.below("admins/bob"))
	}

	// Another cluster moves its keys into the same directory.
	other := editBundle(t, specOf("a"))
	other.apply(Renew(other.load(), online))
	e.apply(Renew(e.load(), online))
	keys, err := filepath.Glob(filepath.Join(online.CAKeys, "*"+keySuffix))
	if err != nil || len(keys) != 5 || other.load().HasCAKeys() {
		t.Errorf("got %v, %v", keys, err)
	}
}

func TestAMissingDriveLeavesTheCAKeysInTheBundle(t *testing.T) {
	e := editBundle(t, specOf("a"))
	c, err := Renew(e.load(), Options{Now: testTime, CAKeys: filepath.Join(t.TempDir(), "unmounted/keys")})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Bundle.Write(e.dir); err == nil || !e.load().HasCAKeys() {
		t.Errorf("got %v", err)
	}
}

func TestRotateTheTokensOfUsers(t *testing.T) {
	o, s := Options{Now: testTime}, specOf("ab")
	s.Admins = append(s.Admins, Admin{Name: "web", Role: "viewer"})
	e := editBundle(t, s)
	for name, file := range map[string]string{
		"viktor": "admins/viktor/admin-token", "admins/web": "admins/web/admin-token", "prometheus": metricsToken,
	} {
		old := strings.TrimSpace(string(e.b.File(file)))
		if err := os.Remove(filepath.Join(e.dir, file)); err != nil { // it was handed out
			t.Fatal(err)
		}
		e.apply(RotateToken(e.load(), name, o))
		hashes := string(e.b.File("nodes/b/admin-credentials"))
		if strings.Contains(hashes, hashOf(old)) || !strings.Contains(hashes, hashOf(strings.TrimSpace(string(e.b.File(file))))) {
			t.Errorf("%s: the nodes don't have only the new token", name)
		}
		if _, err := FinishToken(e.load(), name, o); err == nil || !strings.Contains(err.Error(), "one step") {
			t.Errorf("%s with --finish: got %v", name, err)
		}
	}

	e.apply(RotateToken(e.load(), "web", o))
	if !strings.Contains(string(e.b.File("nodes/a/tokens")), "web.new ") {
		t.Error("a name of both a client and a user doesn't mean the client")
	}
	e.apply(RemoveAdmin(e.load(), "prometheus", o))
	if strings.Contains(string(e.b.File("nodes/a/admin-credentials")), "prometheus") {
		t.Error("Prometheus is not revoked")
	}
}

func TestRotateAnOperatorCertificateOnlyWithTheCAKey(t *testing.T) {
	online := Options{Now: testTime, CAKeys: filepath.Join(t.TempDir(), "keys")}
	b := render(t, specOf("a"), online)
	e := &editedBundle{t, writeBundle(t, b), b}
	isWithdrawn := func(of *Bundle) bool {
		r, _ := e.b.Revision()
		list, _ := parseCertificates(of.File("admins/alice/operator.pem"))
		return r.Withdrawn.Covers("alice", list[0].NotBefore)
	}

	e.apply(RotateToken(e.load(), "alice", Options{Now: testTime}))
	if isWithdrawn(b) || !strings.Contains(fmt.Sprint(e.b.Notes), "stays valid") {
		t.Errorf("without the key: got the notes %v", e.b.Notes)
	}
	e.apply(RotateToken(e.load(), "alice", online))
	if !isWithdrawn(b) || isWithdrawn(e.b) {
		t.Error("with the key: want only the old certificate withdrawn")
	}
}
