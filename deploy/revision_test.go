package deploy

import (
	"bytes"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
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
