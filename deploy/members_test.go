package deploy

import (
	"errors"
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
	if err != nil || !strings.Contains(c.Steps[1], "installer DIR a ") || c.Steps[3] != applyCommand {
		t.Errorf("got %q, %v", c.Steps, err)
	}
}

// Machines with other names may be new ones. Without data, they would start a cluster beside the running one.
func TestMovingTheLastNodeNeedsAConfirmation(t *testing.T) {
	// move gives the nodes with these IDs other hosts.
	move := func(b *Bundle, ids, domain string, confirmed bool) (*Bundle, error) {
		s := specIn(t, b)
		for i, n := range s.Nodes {
			if strings.Contains(ids, n.ID) {
				s.Nodes[i].Hosts = []string{n.ID + "." + domain}
			}
		}
		return Render(s, Options{Now: testTime, Keep: b, MembersConfirmed: confirmed})
	}

	for name, moves := range map[string][]string{"at once": {"abc"}, "one by one": {"a", "b", "c"}} {
		b, last := render(t, specOf("abc"), Options{}), moves[len(moves)-1]
		var err error
		for _, ids := range moves[:len(moves)-1] {
			if b, err = move(b, ids, "new.example.com", false); err != nil {
				t.Fatalf("%s: moving %s: %v", name, ids, err)
			}
		}

		_, err = move(b, last, "new.example.com", false)
		if !errors.Is(err, errSecondCluster) || !strings.Contains(err.Error(), "generate render with --confirm-members") {
			t.Fatalf("%s: got %v", name, err)
		}
		if b, err = move(b, last, "new.example.com", true); err != nil {
			t.Fatalf("%s: confirmed: %v", name, err)
		}
		if _, err = move(b, "a", "newer.example.com", false); err != nil {
			t.Errorf("%s: one more move: %v", name, err)
		}
	}
}

func TestOnlyTheHostOfRaftCountsAsAMove(t *testing.T) {
	hosts := func(names ...string) func(*Spec) { return func(s *Spec) { s.Nodes[0].Hosts = names } }
	for name, test := range map[string]struct {
		target        string
		before, after func(*Spec)
		moved         bool
	}{
		"the default of a new file is replaced": {TargetSystemd, hosts("127.0.0.1"), hosts("a.example.com"), false},
		"another spelling":                      {TargetSystemd, hosts("A.example.com"), hosts("a.example.com."), false},
		"a second name":                         {TargetSystemd, hosts("a.example.com"), hosts("a.example.com", "new.example.com"), false},
		"another first name":                    {TargetSystemd, hosts("a.example.com"), hosts("new.example.com", "a.example.com"), true},
		"another name of a pod":                 {TargetKubernetes, hosts("a.example.com"), hosts("new.example.com"), false},
		"another namespace of the pods":         {TargetKubernetes, hosts("a"), func(s *Spec) { s.Namespace = "other" }, true},
	} {
		s := specOf("a", test.target)
		test.before(&s)
		b := render(t, s, Options{})

		test.after(&s)
		_, err := Render(s, Options{Now: testTime, Keep: b})
		if test.moved != errors.Is(err, errSecondCluster) || !test.moved && err != nil {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAChangeThatAProgramHasCopiedStillStartsWithApply(t *testing.T) {
	if c := (Change{Steps: []string{applyCommand}}); !c.StartsWithApply() {
		t.Errorf("%q doesn't start with apply", c.Steps)
	}
}
