package deploy

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestACopyCannotUndoChangesInTheBundle(t *testing.T) {
	o := Options{Now: testTime}
	for want, change := range map[string]func(e *editedBundle){
		`client "billing": is missing here`: func(e *editedBundle) { e.apply(AddClient(e.load(), Client{"billing"}, nil, o)) },
		`admin "viktor": was removed`:       func(e *editedBundle) { e.apply(RemoveAdmin(e.load(), "viktor", o)) },
		`settings.namespace "web/"`:         func(e *editedBundle) { e.apply(AddClient(e.load(), Client{"web"}, []string{"web/"}, o)) },
		`admin "viktor": differs`:           func(e *editedBundle) { e.replace(SpecFile, "'viewer'", "'operator'") }, // not rendered yet
	} {
		outside := specOf("a")
		e := editBundle(t, outside)
		change(e)
		outside.Settings = map[string]any{"max_waiters": 7}
		_, err := UpdateFromCopy(e.load(), outside, o)
		if _, ok := errors.AsType[Faults](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}

		current, err := e.load().Spec()
		if err != nil {
			t.Fatal(err)
		}
		current.HTTP = true
		e.apply(UpdateFromCopy(e.load(), current, o))
	}
}

func TestACopyThatRemovesAClientLeavesItsSecrets(t *testing.T) {
	o, first := Options{Now: testTime}, specOf("a")
	e := editBundle(t, first)
	second := first
	second.Clients = []Client{{"web"}, {"batch"}, {"billing"}}
	e.apply(UpdateFromCopy(e.load(), second, o))
	token := e.b.File("clients/billing/token")

	e.apply(UpdateFromCopy(e.load(), first, o))
	e.renderAgain()
	b := e.load()
	saved := b.lookup("removed/revision-3/clients/billing/token")
	if saved == nil || !saved.Secret() || !bytes.Equal(saved.Data, token) || bytes.Contains(b.File("nodes/a/tokens"), token) {
		t.Errorf("got the saved file %v, and the tokens\n%s", saved, b.File("nodes/a/tokens"))
	}
}
