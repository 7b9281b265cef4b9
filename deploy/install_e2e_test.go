//go:build e2e

package deploy

import (
	"debug/elf"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// withProgram returns the variables with which install.sh writes below root, and finds the program in PATH.
func withProgram(t *testing.T, root string) []string {
	return []string{"DESTDIR=" + root, "PATH=" + filepath.Dir(testenv.Program(t)) + string(os.PathListSeparator) + os.Getenv("PATH")}
}

// The program of such an image can't run here.
func TestAnImageForAnotherProcessorKeepsItsEdits(t *testing.T) {
	e, root, dir := editBundle(t, specOf("a", TargetSystemd)), t.TempDir(), t.TempDir()
	install := func(env []string) (string, error) {
		if err := os.WriteFile(filepath.Join(dir, "install"), nodeInstaller(t, e.load(), programFor(elf.EM_RISCV)), 0o600); err != nil {
			t.Fatal(err)
		}
		return run(t, dir, env, "sh", "install")
	}
	withoutProgram := []string{"DESTDIR=" + root}
	if out, err := install(withoutProgram); err != nil || strings.Contains(out, "WARNING") {
		t.Fatalf("%v\n%s", err, out)
	}
	e.apply(AddClient(e.load(), Client{Name: "late"}, nil, Options{Now: testTime}))
	if out, err := install(withoutProgram); err != nil || !strings.Contains(out, "revoked tokens and users become valid again") {
		t.Fatalf("without edits: %v\n%s", err, out)
	}

	tokens := filepath.Join(root, "etc/ticketing/tokens")
	if err := os.WriteFile(tokens, []byte(readFile(t, tokens)+"mine 0123456789abcdef\n"), 0o640); err != nil {
		t.Fatal(err)
	}
	if out, err := install(withoutProgram); err != nil || !strings.Contains(out, "kept "+tokens) {
		t.Fatalf("the same bundle: %v\n%s", err, out)
	}
	e.apply(RemoveClient(e.load(), "late", Options{Now: testTime}))
	before := tree(t, root)
	if out, err := install(withoutProgram); err == nil || !strings.Contains(out, "no program here can merge") || tree(t, root) != before {
		t.Fatalf("both have changed: %v\n%s", err, out)
	}
	out, err := install(withProgram(t, root))
	if got := readFile(t, tokens); err != nil || !strings.Contains(got, "mine ") || strings.Contains(got, "late ") {
		t.Errorf("with the program of this machine: %v\n%s", err, out)
	}
}

// An installed list may have its newer entries at the end. That is not an edit, so it needs no merge.
func TestAListInAnotherOrderNeedsNoMerge(t *testing.T) {
	e, root := editBundle(t, specOf("a", TargetSystemd)), t.TempDir()
	install := func() (string, error) {
		return run(t, filepath.Join(e.dir, "nodes/a"), []string{"DESTDIR=" + root}, "sh", "./install.sh")
	}
	rewrite := func(name, text string) {
		if err := os.WriteFile(filepath.Join(root, "etc/ticketing", name), []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := install(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	users := readFile(t, root, "etc/ticketing/admin-credentials")
	tokens := readFile(t, root, "etc/ticketing/tokens")
	e.apply(RemoveClient(e.load(), "batch", Options{Now: testTime}))
	e.apply(RemoveAdmin(e.load(), "viktor", Options{Now: testTime}))

	rewrite("admin-credentials", strings.NewReplacer("'admin'", "'viewer'", "'viewer'", "'admin'").Replace(users))
	if out, err := install(); err == nil || !strings.Contains(out, "no program here can merge") {
		t.Fatalf("with exchanged roles: %v\n%s", err, out)
	}

	reversed := func(text, separator string) string {
		parts := strings.Split(strings.TrimSpace(text), separator)
		slices.Reverse(parts[1:])
		return strings.Join(parts, separator) + "\n"
	}
	rewrite("admin-credentials", reversed(users, "\n\n"))
	rewrite("tokens", reversed(tokens, "\n"))
	if out, err := install(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, name := range []string{"tokens", "admin-credentials"} {
		if readFile(t, root, "etc/ticketing", name) != readFile(t, e.dir, "nodes/a", name) {
			t.Errorf("%s is not that of the bundle", name)
		}
	}
}

// install.sh applies changes of the bundle and keeps manual changes on the machine. For example, a
// raised timeout and an added credential must survive the yearly renewal of certificates.
func TestInstallScriptKeepsManualChanges(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	s.Clients = append(s.Clients, Client{"disabled"})
	b := render(t, s, Options{})
	dir, root := writeBundle(t, b), t.TempDir()
	install := func() string {
		t.Helper()
		out, err := run(t, filepath.Join(dir, "nodes/a"), withProgram(t, root), "sh", "./install.sh", "--replace-keys")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return out
	}
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(root, "etc/ticketing", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	edit := func(name, old, new string) {
		t.Helper()
		text := read(name)
		if !strings.Contains(text, old) {
			t.Fatalf("%s has no %q", name, old)
		}
		if err := os.WriteFile(filepath.Join(root, "etc/ticketing", name), []byte(strings.Replace(text, old, new, 1)), 0o640); err != nil {
			t.Fatal(err)
		}
	}
	install()
	edit("ticketing.toml", "[cluster]\n", "[cluster]\nheartbeat_timeout = '2s'\nelection_timeout = '2s'\n")
	edit("tokens", "web ", "legacy 0123456789abcdef\nweb ")
	edit("tokens", "disabled "+b.tokenOf("disabled")+"\n", "")
	var file credentialFile
	if err := toml.Unmarshal([]byte(read("admin-credentials")), &file); err != nil {
		t.Fatal(err)
	}
	file.Credentials = append(file.Credentials, credential{"oncall", "viewer", []string{"ops/"}, hashOf("x"), &testTime})
	text, err := toml.Marshal(file) // as "ticketing admin credential add" does
	if err != nil {
		t.Fatal(err)
	}
	edit("admin-credentials", read("admin-credentials"), string(text))

	s.Clients = []Client{{"web"}, {"disabled"}, {"new"}}
	s.Admins = []Admin{{Name: "alice", Role: "admin"}, {Name: "victor", Role: "viewer", Manages: &[]string{"web/"}}}
	s.Settings = map[string]any{"log_level": "debug", "namespace": []any{map[string]any{"prefix": "web/"}}}
	s.Nodes = nodesOf("abcde")
	changed := render(t, s, Options{Keep: b})
	renewed, err := Renew(changed, Options{Now: testTime})
	if err := errors.Join(err, changed.Write(dir), renewed.Bundle.Write(dir)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		out := install()
		for _, want := range []string{"edited on this machine", "cluster.heartbeat_timeout (added)", "disabled (removed)"} {
			if !strings.Contains(out, want) {
				t.Errorf("missing %q in\n%s", want, out)
			}
		}
		if !strings.Contains(read("ticketing.toml"), "heartbeat_timeout = '2s'") {
			t.Error("an edited setting is lost")
		}
		if !strings.Contains(read("ticketing.toml"), "log_level = 'debug'") || !strings.Contains(read("ticketing.toml"), "prefix = 'web/'") {
			t.Error("a setting of the bundle is missing")
		}
		var installed struct{ Cluster struct{ Members []member } }
		if err := toml.Unmarshal([]byte(read("ticketing.toml")), &installed); err != nil || len(installed.Cluster.Members) != len(s.Nodes) {
			t.Errorf("the edited configuration lacks the new members: %v\n%s", err, read("ticketing.toml"))
		}
		tokens := read("tokens")
		for text, want := range map[string]bool{"legacy 0123456789abcdef\n": true, "web " + b.tokenOf("web") + "\n": true, "new " + changed.tokenOf("new") + "\n": true, "batch": false, "disabled": false} {
			if strings.Contains(tokens, text) != want {
				t.Errorf("contains %q: got %v, want %v in\n%s", text, !want, want, tokens)
			}
		}
		var got credentialFile
		if err := toml.Unmarshal([]byte(read("admin-credentials")), &got); err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, c := range got.Credentials {
			names = append(names, strings.Join(append([]string{c.Name}, c.Manages...), " "))
		}
		if slices.Sort(names); !slices.Equal(names, []string{"alice", "oncall ops/", "prometheus", "victor web/"}) {
			t.Errorf("unexpected credentials: %v", names)
		}
		if read(nodeCert) != string(renewed.Bundle.File("nodes/a/"+nodeCert)) {
			t.Error("the certificate is not renewed")
		}
	}
}

func TestInstallingAnOlderRevisionNamesWhatComesBack(t *testing.T) {
	o := Options{Now: testTime}
	e := editBundle(t, specOf("a", TargetSystemd))
	older := writeBundle(t, e.b)
	e.apply(RemoveClient(e.load(), "batch", o))
	e.apply(RemoveAdmin(e.load(), "viktor", o))

	machine := &editedBundle{t: t, dir: t.TempDir()}
	stamps := map[string]bool{}
	install := func(dir string) string {
		t.Helper()
		out, err := run(t, filepath.Join(dir, "nodes/a"), withProgram(t, machine.dir), "sh", "./install.sh", "--replace")
		stamp := readFile(t, machine.dir, "etc/ticketing", revision.StampFile)
		if err != nil || stamps[stamp] || readFile(t, machine.dir, "etc/ticketing", revision.File) != readFile(t, dir, "nodes/a", revision.File) {
			t.Fatalf("got error %v and stamp %q\n%s", err, stamp, out)
		}
		stamps[stamp] = true
		return out
	}
	wantWarning := func(out string) {
		t.Helper()
		for _, want := range []string{
			"has revision 3 from a newer copy of this bundle. Revision 1 replaces it", `run "ticketing apply"`,
			"the client batch\n", "user 'viktor' with the role 'viewer'",
		} {
			if !strings.Contains(out, want) || strings.Count(out, "becomes valid") != 2 || strings.Contains(out, "tkc_") {
				t.Errorf("want %q and two credentials in\n%s", want, out)
			}
		}
	}

	if out := install(older) + install(e.dir) + install(e.dir); strings.Contains(out, "WARNING") {
		t.Errorf("a warning for a newer revision:\n%s", out)
	}
	wantWarning(install(older))

	diverged := &editedBundle{t: t, dir: older}
	diverged.apply(AddClient(diverged.load(), Client{Name: "other"}, nil, o))
	install(diverged.dir)
	if out := install(e.dir); !strings.Contains(out, "a copy with other changes") || strings.Contains(out, `run "ticketing apply"`) {
		t.Errorf("after a diverged copy:\n%s", out)
	}
}

// A package restarts the node, so the checks come before it. The stand-in for dpkg only notes that it has run.
func TestAnInstallerChecksBeforeItInstallsItsPackage(t *testing.T) {
	m, dir := newTestMachine(t), t.TempDir()
	m.mustRun([]byte(`cd "$1"
		mkdir -p package/DEBIAN package/usr/bin "$DESTDIR/var/lib/ticketing"
		printf 'Package: ticketing\nVersion: 0.11.0\nArchitecture: all\nMaintainer: test\nDescription: test\n' > package/DEBIAN/control
		printf '#!/bin/sh\necho ticketing 0.11.0\necho \047"level":"11"\047\n' > package/usr/bin/ticketing
		printf '#!/bin/sh\ntouch "$DESTDIR/installed"\n' > dpkg
		chmod -R 755 .
		"$2" --build package`), "sh", "-es", dir, need.Tool(t, "dpkg-deb"))
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	deb := []byte(readFile(t, dir, "package.deb"))
	setLevel := func(level string) {
		m.mustRun([]byte(`cd "$DESTDIR/var/lib/ticketing"; touch node.json; echo `+level+" > .level"), "sh", "-e")
	}
	refuses := func(script []byte, want string, options ...string) {
		t.Helper()
		before := tree(t, m.root)
		out, err := m.run(script, append([]string{"sh", "-s", "--"}, options...)...)
		if err == nil || !strings.Contains(out, want) || tree(t, m.root) != before {
			t.Errorf("got %v, want %q and no change\n%s", err, want, out)
		}
	}

	older := render(t, specOf("a", TargetDeb), Options{})
	newer, err := RemoveClient(older, "batch", Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	client, err := newer.Bundle.ClientInstaller("web", "", deb)
	if err != nil {
		t.Fatal(err)
	}
	m.mustRun(nodeInstaller(t, newer.Bundle, nil), "sh")

	setLevel("12")
	refuses(nodeInstaller(t, newer.Bundle, deb), "0.11.0 can't open the data", "--replace")
	refuses(client, "0.11.0 can't open the data", "--replace")
	setLevel("11")
	refuses(nodeInstaller(t, older, deb), "a newer revision")
	m.onlyChecks(nodeInstaller(t, newer.Bundle, deb))
	m.mustRun(nodeInstaller(t, newer.Bundle, deb), "sh")
	readFile(t, m.root, "installed")
}
