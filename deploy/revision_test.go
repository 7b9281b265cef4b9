package deploy

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/revision"
)

func revisionOf(t *testing.T, b *Bundle) revision.Revision {
	t.Helper()
	r, err := b.Revision()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// renderAgain renders the bundle from its own cluster.toml.
func (e *editedBundle) renderAgain() {
	e.t.Helper()
	b := e.load()
	s, err := b.Spec()
	if err != nil {
		e.t.Fatal(err)
	}
	e.apply(Update(b, s, Options{Now: testTime}))
}

func TestExactlyTheChangesOfNodesMakeARevision(t *testing.T) {
	e := editBundle(t, specOf("a", TargetSystemd))
	appendTo := func(name, text string) { e.write(name, append(bytes.Clone(e.load().File(name)), text...)) }
	for _, c := range []struct {
		name  string
		edit  func()
		isNew bool
	}{
		{"a node's setting", func() { appendTo(SpecFile, "[node.settings]\nmax_connections = 9\n") }, true},
		{"a comment", func() { appendTo(SpecFile, "# mine\n") }, false},
		{"a client's example", func() { appendTo("clients/web/acquire.sh", "# mine\n") }, false},
		{"a setting", func() { appendTo(SpecFile, "[settings]\nmax_waiters = 7\n") }, true},
		{"a token by hand", func() { appendTo("nodes/a/tokens", "legacy 0123456789abcdef\n") }, true},
		{"an edited configuration", func() { e.replace("nodes/a/ticketing.toml", "max_waiters = 7", "max_waiters = 8") }, true},
		{"the same file again", func() { e.replace("nodes/a/ticketing.toml", "max_waiters = 8", "max_waiters = 9") }, true},
		{"a webhook", func() { e.write(webhookFile, []byte("https://hooks.example.com/1\n")) }, true},
		{"another webhook", func() { e.write(webhookFile, []byte("https://hooks.example.com/2\n")) }, true},
		{"keys that were handed out", func() { e.remove("nodes/a/" + nodeKey) }, false},
	} {
		before := revisionOf(t, e.b)
		c.edit()
		if got := e.load().Unrendered(); got != c.isNew {
			t.Errorf("%s: unrendered is %v", c.name, got)
		}
		e.renderAgain()

		after, err := revision.Parse(e.b.File("nodes/a/" + revision.File))
		if err != nil || !after.Descends(before) || (after.ID != before.ID) != c.isNew || e.load().Unrendered() {
			t.Errorf("%s: got revision %v after %v, error %v, unrendered %v", c.name, after, before, err, e.load().Unrendered())
		}
	}
}

func TestADamagedManifestKeepsTheClusterOfTheRevision(t *testing.T) {
	e := editBundle(t, specOf("a"))
	before := revisionOf(t, e.b)
	e.write(manifestFile, []byte("{"))
	e.renderAgain()
	if after := revisionOf(t, e.b); !after.Descends(before) {
		t.Errorf("got %+v after %+v", after, before)
	}
}

func TestAnAppliancesVolumeHasItsRevision(t *testing.T) {
	b := render(t, specOf("a", TargetAppliance), Options{})
	if !bytes.Contains(b.File("nodes/a/"+volumeFile), revisionOf(t, b).Encode()) {
		t.Error("the volume lacks revision.json")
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
		out, err := run(t, filepath.Join(dir, "nodes/a"), []string{"DESTDIR=" + machine.dir}, "sh", "./install.sh")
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
