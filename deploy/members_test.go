package deploy

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// Nodes that list only each other, and have no data, start a cluster of their own.
func TestABundleAlwaysListsANodeThatHasJoined(t *testing.T) {
	type step struct {
		remove, add        string
		confirmed, refused bool
	}
	for name, test := range map[string]struct {
		nodes string
		steps []step
	}{
		"the only node is replaced": {"a", []step{
			{remove: "a", add: "b", refused: true}, {remove: "a", add: "b", confirmed: true},
			{add: "c"}, {remove: "c"}, // b has founded the new cluster
		}},
		"the only node is removed after others were added": {"a", []step{
			{add: "b"}, {add: "c"}, {remove: "a", refused: true}, {remove: "a", confirmed: true}, {remove: "b"},
		}},
		"all nodes are replaced, twice": {"abc", []step{
			{remove: "a", add: "d"}, {remove: "b", add: "e"},
			{remove: "c", add: "f", refused: true}, {remove: "c", add: "f", confirmed: true},
			{remove: "d", add: "g"}, {remove: "e", add: "h", refused: true},
		}},
	} {
		b := render(t, specOf(test.nodes), Options{})
		for _, s := range test.steps {
			o := Options{Now: testTime, MembersConfirmed: s.confirmed}
			n := Node{ID: s.add, Hosts: []string{s.add + ".example.com"}}
			var c Change
			var err error
			switch {
			case s.remove == "":
				c, err = AddNode(b, n, o)
			case s.add == "":
				c, err = RemoveNode(b, s.remove, o)
			default:
				c, err = ReplaceNode(b, s.remove, n, o)
			}

			if s.refused != errors.Is(err, errSecondCluster) || !s.refused && err != nil {
				t.Fatalf("%s: %+v: got %v", name, s, err)
			}
			if err == nil {
				b = render(t, specIn(t, c.Bundle), Options{Keep: c.Bundle}) // a render in between forgets nothing
			}
		}
	}
}

func specIn(t *testing.T, b *Bundle) Spec {
	t.Helper()
	s, err := b.Spec()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTheOnlyNodeIsInstalledAgainBeforeOthersJoin(t *testing.T) {
	c, err := AddNode(render(t, specOf("a", TargetSystemd), Options{}), Node{ID: "b", Hosts: []string{"b.example.com"}}, Options{Now: testTime})
	if err != nil || !strings.Contains(c.Steps[1], "installer DIR a ") || c.Steps[2] != applyCommand {
		t.Errorf("got %q, %v", c.Steps, err)
	}
}

func TestOtherHostsForAllNodesGetAWarning(t *testing.T) {
	b, s := render(t, specOf("abc"), Options{}), specOf("abc")
	for i := range s.Nodes {
		s.Nodes[i].Hosts = []string{s.Nodes[i].ID + ".new.example.com"}
		notes := fmt.Sprint(render(t, s, Options{Keep: b}).Notes)
		if isLast := i == len(s.Nodes)-1; strings.Contains(notes, "second cluster") != isLast {
			t.Errorf("%d nodes have moved: got %s", i+1, notes)
		}
	}
}
