package deploy

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func editBundle(t *testing.T, s Spec) *editedBundle {
	b := render(t, s, Options{})
	return &editedBundle{t, writeBundle(t, b), b}
}

func (e *editedBundle) load() *Bundle {
	e.t.Helper()
	b, err := Load(e.dir)
	if err != nil {
		e.t.Fatal(err)
	}
	return b
}

// apply writes a changed bundle.
func (e *editedBundle) apply(c Change, err error) {
	e.t.Helper()
	if err == nil {
		e.b, err = c.Bundle, c.Bundle.Write(e.dir)
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

// Every file is edited before each of several changes. Each edit is in its file afterwards, or in a copy
// that a note has named.
func TestNoEditIsLost(t *testing.T) {
	o := Options{Now: testTime}
	for _, target := range Targets() {
		e := editBundle(t, specOf("abc", target))
		edits, notes := map[string]string{}, ""
		for round, change := range []func(*Bundle) (Change, error){
			func(b *Bundle) (Change, error) { return ReplaceNode(b, "a", Node{ID: "d"}, o) },
			func(b *Bundle) (Change, error) { return Renew(b, o) },
		} {
			for _, name := range manifestFiles(e.b.File(manifestFile)) {
				mark := fmt.Sprintf("# edit %d of %s\n", round, name)
				edits[mark] = name
				e.write(name, slices.Concat(e.b.File(name), []byte(mark)))
			}
			e.apply(change(e.load()))
			notes += fmt.Sprint(e.b.Notes, e.b.Warnings)
		}
		files := e.load().Files
		for mark, name := range edits {
			if !slices.ContainsFunc(files, func(f File) bool {
				saved := strings.HasPrefix(f.Path, name+savedSuffix) && f.Secret() && strings.Contains(notes, f.Path+":")
				return (f.Path == name || saved) && bytes.Contains(f.Data, []byte(mark))
			}) {
				t.Errorf("%s: lost: %s", target, mark)
			}
		}
	}
}

func TestEditsStayInPlaceWhileNothingElseChanges(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	e := editBundle(t, s)
	names := []string{SpecFile, "nodes/a/ticketing.toml", "nodes/a/ticketing.service", "monitoring/ticketing.rules.yml", "clients/web/acquire.sh", "mine.txt"}
	for _, name := range names {
		e.write(name, slices.Concat(e.b.File(name), []byte("# mine\n")))
	}
	for range 2 {
		before := e.load()
		e.apply(Update(before, s, Options{Now: testTime}))
		for _, d := range Diff(before, e.b) {
			if slices.Contains(names, d.Path) || d.What != "changed" {
				t.Errorf("%s was %s", d.Path, d.What)
			}
		}
	}
}

func TestEditedConfigurationFollowsTheSpec(t *testing.T) {
	const file = "nodes/b/ticketing.toml"
	o, s := Options{Now: testTime}, specOf("abc")
	s.Settings = map[string]any{"max_connections": 100, "max_waiters": 7}
	e := editBundle(t, s)
	e.replace(file, "max_connections = 100", "max_connections = 555")
	e.apply(RemoveNode(e.load(), "c", o))
	s.Nodes, s.Settings = nodesOf("abd"), map[string]any{"max_connections": 100, "log_level": "debug"}
	e.apply(Update(e.load(), s, o))
	for text, want := range map[string]bool{"max_connections = 555": true, "log_level = 'debug'": true, "id = 'd'": true, "id = 'c'": false, "max_waiters": false} {
		if bytes.Contains(e.b.File(file), []byte(text)) != want {
			t.Errorf("contains %q: want %v in\n%s", text, want, e.b.File(file))
		}
	}
	if r := verify(t, e.dir, testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
}

func TestSavedTokensAreMasked(t *testing.T) {
	f := File{"nodes/a/tokens.edited-2", modeOpen, []byte("legacy my-own-secret\n")}
	if strings.Contains(f.Masked(), "my-own-secret") {
		t.Error(f.Masked())
	}
}

func TestEditedSettingsSurviveAReplacementWithOneNotePerFile(t *testing.T) {
	o, s := Options{Now: testTime}, specOf("abc")
	s.Settings = map[string]any{"max_waiters": 7}
	e := editBundle(t, s)
	e.replace("nodes/b/ticketing.toml", "max_waiters = 7", "max_waiters = 8")
	e.replace("nodes/c/ticketing.toml", "max_waiters = 7", "max_waiters = 9")
	e.apply(ReplaceNode(e.load(), "c", Node{ID: "d"}, o))
	if len(e.b.Notes) != 2 || len(e.b.Warnings) != 2 || strings.Contains(fmt.Sprint(e.b.Notes), "had to change") {
		t.Errorf("want notes for the saved b and c, and warnings for b and d, got %v and %v", e.b.Notes, e.b.Warnings)
	}
	e.apply(Renew(e.load(), o))
	for id, want := range map[string]string{"a": "7", "b": "8", "d": "9"} {
		text := string(e.b.File("nodes/" + id + "/ticketing.toml"))
		if !strings.Contains(text, "max_waiters = "+want) || strings.Contains(text, "'c'") {
			t.Errorf("want max_waiters %s and no node c in\n%s", want, text)
		}
	}
	if r := verify(t, e.dir, testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
}
