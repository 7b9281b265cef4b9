package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// stepNames returns a word for each step.
func stepNames(steps []string) string {
	names := [][2]string{
		{newAddressesStart + "stop all", "move-all"}, {newAddressesStart, "move-one"}, {"from /var/lib/ticketing to /srv/locks", "move-data"},
		{"--force-recreate", "recreate"},
		{"--restart" + nextLine + "Do this right after", "install-at-once"}, {"--dry-run", "apply-ends-jobs"}, {applyCommand, "apply"},
		{"take the new addresses", "addresses"}, {clientsCommand, "clients"}, {"Give the client DIR", "client"},
		{allowBothStart, "allow"}, {"remove-client", "remove"}, {endMoveStart, "switch"}, {checkAddressesStep, "check"},
		{"transfer-leader", "transfer"}, {"Install ", "install"}, {"Stop node", "stop"}, {"members add", "join"}, {"members remove", "leave"},
	}
	var words []string
	for _, step := range steps {
		for _, name := range names {
			if strings.Contains(step, name[0]) {
				words = append(words, name[1])
				break
			}
		}
	}
	return strings.Join(words, " ")
}

func TestStepsAreInAnOrderThatEndsNoJob(t *testing.T) {
	o := Options{Now: testTime}
	type command func(*Bundle) (Change, error)
	edit := func(change func(*Spec)) command {
		return func(b *Bundle) (Change, error) {
			s, _ := b.Spec()
			change(&s)
			return Update(b, s, o)
		}
	}
	d := Node{ID: "d", Hosts: []string{"d.example.com"}}
	add := func(b *Bundle) (Change, error) { return AddNode(b, d, o) }
	replace := func(b *Bundle) (Change, error) { return ReplaceNode(b, "c", d, o) }
	team := func(b *Bundle) (Change, error) { return AddClient(b, Client{"billing"}, []string{"billing/"}, o) }
	renewOlder := func(b *Bundle) (Change, error) {
		grown, err := AddNode(b, d, Options{Now: testTime.AddDate(3, 0, 0)})
		if err != nil {
			return Change{}, err
		}
		return Renew(grown.Bundle, Options{Now: testTime.AddDate(6, 0, 0)})
	}
	otherData := edit(func(s *Spec) { s.Nodes[0].DataDir = "/srv/locks" })
	auditFile := func(s *Spec) {
		s.Settings = map[string]any{"admin": map[string]any{"audit_file": "/var/lib/ticketing/audit"}}
	}
	usual := func(*Spec) {}
	certificates := func(s *Spec) { s.ClientTLS.ClientCertificates = true }
	generated := func(s *Spec) { s.ClientTLS = ClientTLS{Mode: TLSGenerated} }
	plain := func(s *Spec) { s.ClientTLS = ClientTLS{Mode: TLSOff, AllowPlaintext: true} }
	byHand := func(s *Spec) { s.Settings = map[string]any{"cluster": map[string]any{"allow_apply": false}} }
	shared := func(s *Spec) {
		s.Settings = map[string]any{"namespace": []any{map[string]any{"prefix": "billing/", "clients": []any{"web", "batch"}}}}
	}

	const impossible = "no --apply"
	for name, c := range map[string]struct {
		before           func(*Spec)
		change           command
		want, afterApply string
	}{
		"a team":                          {usual, team, "allow apply client switch remove", "client"},
		"a team in an existing namespace": {shared, team, "apply client", "client"},
		"a namespace by an edit":          {usual, edit(func(s *Spec) { s.admit("web", "web/") }), "allow apply switch remove", ""},
		"leave a namespace": {
			shared, func(b *Bundle) (Change, error) { return RemoveFromNamespaces(b, "web", []string{"billing/"}, o) }, "apply-ends-jobs", "",
		},
		"remove a client":  {usual, func(b *Bundle) (Change, error) { return RemoveClient(b, "web", o) }, "apply-ends-jobs", ""},
		"certificates on":  {usual, edit(certificates), "clients apply", "clients"},
		"certificates off": {certificates, edit(generated), "apply clients", "clients"},
		"TLS on":           {plain, edit(generated), "clients install-at-once apply", impossible},
		"TLS off":          {usual, edit(plain), "clients install-at-once apply", impossible},
		"another port":     {usual, edit(func(s *Spec) { s.Nodes[0].ClientPort = 6000 }), "addresses install apply", impossible},
		"a console port":   {usual, edit(func(s *Spec) { s.Nodes[0].AdminPort = 6000 }), "install apply", impossible},
		"a data directory": {usual, otherData, "move-data apply", impossible},
		"data, no target":  {func(s *Spec) { s.Target = "" }, otherData, "move-data apply", impossible},
		"data in Compose":  {func(s *Spec) { *s = specOf("abc", TargetCompose) }, otherData, "recreate apply", impossible},
		"an audit file":    {usual, edit(auditFile), "install apply", impossible},
		"a collector":      {usual, edit(func(s *Spec) { s.OTLPEndpoint = collectorURL }), "install apply", impossible},
		"TLS off by hand":  {byHand, edit(plain), "clients install-at-once", impossible},
		"another host":     {usual, edit(func(s *Spec) { s.Nodes[0].Hosts = []string{"new.example.com"} }), "move-one addresses apply", "addresses"},
		"two raft ports":   {usual, edit(func(s *Spec) { s.Nodes[0].RaftPort, s.Nodes[1].RaftPort = 6000, 6000 }), "move-all apply", ""},
		"add a node":       {usual, add, "install addresses apply", impossible},
		"add one by hand":  {byHand, add, "install addresses join install", impossible},
		"replace a node":   {usual, replace, "install addresses apply stop", impossible},
		"the same, no CA":  {plain, replace, "install transfer addresses apply stop", impossible},
		"the same machine": {usual, func(b *Bundle) (Change, error) { return ReplaceNode(b, "c", Node{ID: "d"}, o) }, "stop install apply", impossible},
		"remove a node":    {usual, func(b *Bundle) (Change, error) { return RemoveNode(b, "c", o) }, "check apply stop clients", "stop clients"},
		"renew after the expiry of the older nodes": {usual, renewOlder, "apply install", "install"},
		"renew after the expiry": {
			usual, func(b *Bundle) (Change, error) { return Renew(b, Options{Now: testTime.AddDate(6, 0, 0)}) }, "install", impossible,
		},
	} {
		s := specOf("abc", TargetSystemd)
		c.before(&s)
		change, err := c.change(render(t, s, Options{}))
		rest, ok := change.StepsAfterApply()
		afterApply := stepNames(rest)
		if !ok {
			afterApply = impossible
		}
		if got := stepNames(change.Steps); err != nil || got != c.want || afterApply != c.afterApply {
			t.Errorf("%s: got %q and %q, want %q and %q; error %v\n%q", name, got, afterApply, c.want, c.afterApply, err, change.Steps)
		}
	}
}

func TestAClientLeavesOnlyANamespaceThatListsIt(t *testing.T) {
	s := specOf("a")
	s.admit("web", "web/")
	b := render(t, s, Options{})
	for prefix, want := range map[string]string{"web": "no namespace", "web/": "doesn't list"} {
		if _, err := RemoveFromNamespaces(b, "batch", []string{prefix}, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", prefix, err, want)
		}
	}
}

func TestAClientsInstallerKeepsANewerFileAndThatOfAnotherCluster(t *testing.T) {
	for _, mode := range []string{TLSGenerated, TLSOff} {
		o, s, other := Options{Now: testTime}, specOf("a"), specOf("b")
		s.ClientTLS = ClientTLS{Mode: mode, AllowPlaintext: mode == TLSOff}
		other.ClientTLS = s.ClientTLS
		must := func(c Change, err error) *Bundle {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			return c.Bundle
		}
		rotated := func(b *Bundle) *Bundle { return must(FinishToken(must(RotateToken(b, "web", o)), "web", o)) }
		first, staging := render(t, s, Options{}), render(t, other, Options{})
		second, diverged := rotated(first), rotated(first)
		third := must(AddClient(second, Client{"new"}, nil, o))

		m := newTestMachine(t)
		dir := filepath.Join(m.root, "etc/ticketing-client")
		fileOf := func(b *Bundle) string { return string(b.File("clients/web/client.json")) }
		// install runs the installer of b, and checks its output, and that web.json is then that of the bundle has.
		install := func(b, has *Bundle, says string, options ...string) {
			t.Helper()
			script, err := b.ClientInstaller("web", "", nil)
			if err != nil {
				t.Fatal(err)
			}
			out, err := m.run(script, append([]string{"sh", "-s", "--"}, options...)...)
			refused := strings.Contains(out, "nothing was changed")
			if refused != (err != nil) || !strings.Contains(out, says) || readFile(t, dir, "web.json") != fileOf(has) {
				t.Errorf("%s: want %q, got %v\n%s", mode, says, err, out)
			}
		}

		install(first, first, "is installed")
		install(staging, first, "another cluster")
		install(staging, first, "TICKETING_CLIENT_FILE=/etc/ticketing-client/staging.json", "--name", "staging")
		if readFile(t, dir, "staging.json") != fileOf(staging) {
			t.Error("the second file is wrong")
		}
		install(staging, first, "invalid name", "--name", "../web")
		install(third, second, "is installed")
		install(second, second, "is installed") // it is older, but has the same file
		install(first, second, "It has revision 4")
		install(diverged, second, "another copy")
		install(first, first, "is installed", "--replace")

		// This replaces the client file, but leaves the record as it is.
		if err := os.WriteFile(filepath.Join(dir, "web.json"), []byte(fileOf(staging)), 0o600); err != nil {
			t.Fatal(err)
		}
		install(first, staging, "another cluster")
		later := rotated(staging)
		install(later, later, "may have been newer")
	}
}

func TestAClientsInstallerKeepsItsNameAndHidesTheHashOfItsFile(t *testing.T) {
	s := specOf("a")
	s.Clients = []Client{{"web.json"}}
	script, err := render(t, s, Options{}).ClientInstaller("web.json", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	m := newTestMachine(t)
	if out, err := m.run(script, "sh", "-s"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	// With the hash in the record, another user could test guesses of the token.
	for _, name := range []string{"web.json.json", ".web.json.revision"} {
		info, err := os.Stat(filepath.Join(m.root, "etc/ticketing-client", name))
		if err != nil || info.Mode().Perm() != modeSecret {
			t.Errorf("%s: got %v, %v", name, info, err)
		}
	}
}
