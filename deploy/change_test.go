package deploy

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRenewStepsMatchTheTarget(t *testing.T) {
	for target, want := range map[string]string{
		TargetSystemd: "installer DIR ID | ssh root@HOST sh -s -- --restart --replace-keys", TargetDeb: "--replace-keys",
		TargetAppliance: "ticketing appliance configure",
		TargetCompose:   `docker compose --project-directory DIR exec "$id" ticketing reload`, TargetKubernetes: "kubectl apply -k DIR/ && DIR/restart.sh",
	} {
		s := specOf("a", target)
		c, err := Renew(render(t, s, Options{}), Options{Now: testTime})
		if err != nil || c.StartsWithApply() != (target != TargetKubernetes) {
			t.Errorf("%s: got steps %q and error %v", target, c.Steps, err)
		}

		s.Settings = map[string]any{"cluster": map[string]any{"allow_apply": false}}
		c, err = Renew(render(t, s, Options{}), Options{Now: testTime})
		if err != nil || !strings.Contains(c.Steps[0], want) {
			t.Errorf("%s without apply: got steps %q and error %v, want %q", target, c.Steps, err, want)
		}
		if text := string(c.Bundle.File("nodes/a/ticketing.toml")); strings.Contains(text, "allow_apply") {
			t.Errorf("%s: an earlier release would reject\n%s", target, text)
		}
	}
}

// An outdated cluster.toml must not delete the keys of a node. A removed client gets a note.
func TestOutdatedSpecIsRejected(t *testing.T) {
	s := specOf("abc")
	c, err := AddNode(render(t, s, Options{}), Node{ID: "d", Hosts: []string{"d.example.com"}}, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Update(c.Bundle, s, Options{Now: testTime}); err == nil || !strings.Contains(err.Error(), "node d of the bundle is missing") {
		t.Errorf("without node d: got error %v", err)
	}
	s.Nodes, s.Clients = nodesOf("abcd"), s.Clients[:1]
	if b := render(t, s, Options{Keep: c.Bundle}); !strings.Contains(fmt.Sprint(b.Notes), "batch is no longer in cluster.toml") {
		t.Errorf("no note about the client in %v", b.Notes)
	}
}

func TestRemovedIDsAreNeverUsedAgain(t *testing.T) {
	o := Options{Now: testTime}
	e := editBundle(t, specOf("abc"))
	e.apply(RemoveNode(e.load(), "c", o))
	e.apply(ReplaceNode(e.load(), "a", Node{ID: "d"}, o))
	e.apply(Renew(e.load(), o))
	_, added := AddNode(e.b, nodesOf("abc")[2], o)
	_, replaced := ReplaceNode(e.b, "b", Node{ID: "a"}, o)
	_, same := ReplaceNode(e.b, "b", Node{ID: "b"}, o)
	_, updated := Update(e.b, specOf("dbc"), o)
	for i, err := range []error{added, replaced, same, updated} {
		if err == nil || !strings.Contains(err.Error(), "never accepts this ID again") {
			t.Errorf("case %d: got error %v", i, err)
		}
	}
}

// Each node's configuration contains all current members, so that a cluster that lost its data can
// start again from its bundle with all voters.
func TestAddAndRemoveNodeUpdateAllMemberLists(t *testing.T) {
	c, err := AddNode(render(t, specOf("abc"), Options{}), Node{ID: "d", Hosts: []string{"d.example.com"}}, Options{Now: testTime})
	if err == nil {
		c, err = RemoveNode(c.Bundle, "a", Options{Now: testTime})
	}
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(c.Steps, applyCommand) {
		t.Errorf("want a step that removes node a from the cluster, got %v", c.Steps)
	}
	for _, id := range []string{"b", "c", "d"} {
		text := string(c.Bundle.File("nodes/" + id + "/ticketing.toml"))
		if strings.Contains(text, "'a'") || strings.Count(text, "[[cluster.members]]") != 3 {
			t.Errorf("node %s: want the members b, c and d, got\n%s", id, text)
		}
	}
	if _, err := RemoveNode(render(t, specOf("abc", TargetKubernetes), Options{}), "a", Options{}); err == nil || !strings.Contains(err.Error(), "only the last node") {
		t.Errorf("remove the first pod: got error %v", err)
	}
}

func TestRotateCANamesTheMissingKey(t *testing.T) {
	c, err := RotateCA(render(t, specOf("a"), Options{}), ClusterCA, CABegin, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	dir := writeBundle(t, c.Bundle)
	if err := os.Remove(filepath.Join(dir, "ca/cluster-ca-next-key.pem")); err != nil {
		t.Fatal(err)
	}
	kept, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := RotateCA(kept, ClusterCA, CASwitch, Options{Now: testTime}); !errors.Is(err, ErrNoCAKey) || !strings.Contains(err.Error(), "cluster-ca-next-key.pem") {
		t.Errorf("got %v, want ErrNoCAKey with the name of the file", err)
	}
}

func TestAUserKeepsAnExpiryThatWasAddedByHand(t *testing.T) {
	e := &editedBundle{t: t, b: render(t, specOf("a"), Options{})}
	e.dir = writeBundle(t, e.b)
	const file, name = "nodes/a/admin-credentials", "name = 'alice'\n"
	e.write(file, []byte(strings.Replace(string(e.b.File(file)), name, name+"expires = 2027-01-01T00:00:00Z\n", 1)))
	edited, err := Load(e.dir)
	if err != nil {
		t.Fatal(err)
	}

	renewed, errRenew := Renew(edited, Options{Now: testTime})
	rotated, errRotate := RotateToken(edited, "alice", Options{Now: testTime})
	if errRenew != nil || errRotate != nil {
		t.Fatal(errRenew, errRotate)
	}
	for _, c := range []Change{renewed, rotated} {
		if got := string(c.Bundle.File(file)); !strings.Contains(got, "2027-01-01") {
			t.Errorf("the expiry is gone:\n%s", got)
		}
	}
}

// Manual changes in a bundle survive when it is rendered again: tokens, credentials with their
// expiry, and settings. What is removed from cluster.toml is removed, also if that file was edited
// in place.
func TestManualChangesAreKept(t *testing.T) {
	s := specOf("abc")
	e := &editedBundle{t: t, b: render(t, s, Options{})}
	e.dir = writeBundle(t, e.b)
	e.write("nodes/a/tokens", append(e.b.File("nodes/a/tokens"), "legacy 0123456789abcdef\nfedcba9876543210\n"...))
	e.write("nodes/b/admin-credentials", append(e.b.File("nodes/b/admin-credentials"), "\n[[credential]]\nname = 'oncall'\nrole = 'admin'\nhash = '"+hashOf("x")+"'\nexpires = 2027-01-01T00:00:00Z\n"...))
	e.write("nodes/c/ticketing.toml", append([]byte("max_waiters = 7\n"), e.b.File("nodes/c/ticketing.toml")...))
	s.Clients, s.Admins = s.Clients[:1], s.Admins[:1]
	text, err := s.Format()
	if err != nil {
		t.Fatal(err)
	}
	e.write(SpecFile, text)
	for range 2 {
		kept, err := Load(e.dir)
		if err != nil {
			t.Fatal(err)
		}
		c, err := Renew(kept, Options{Now: testTime})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Bundle.Write(e.dir); err != nil {
			t.Fatal(err)
		}
		for file, wants := range map[string][]string{
			"nodes/c/tokens":            {"\nlegacy 0123456789abcdef\n", "\nfedcba9876543210\n", "web "},
			"nodes/c/admin-credentials": {"'oncall'", "expires = '2027-01-01", "'alice'"},
			"nodes/c/ticketing.toml":    {"max_waiters = 7\n"},
		} {
			for _, want := range wants {
				if !strings.Contains(string(c.Bundle.File(file)), want) {
					t.Errorf("%s: missing %q in\n%s", file, want, c.Bundle.File(file))
				}
			}
		}
		if strings.Contains(string(c.Bundle.File("nodes/a/tokens")), "batch") || strings.Contains(string(c.Bundle.File("nodes/a/admin-credentials")), "viktor") {
			t.Error("a client or user that was removed from cluster.toml still has access")
		}
		if !slices.ContainsFunc(c.Bundle.Notes, func(n Note) bool {
			return n.Field == "nodes/c/ticketing.toml" && strings.Contains(n.Text, "your changes stay")
		}) {
			t.Errorf("want a note on the edited file, got %v", c.Bundle.Notes)
		}
		if r := verify(t, e.dir, testTime); r.Faults != nil {
			t.Error(r.Faults)
		}
	}
}

func TestStepsSayWhatTheyBeginAndEndWith(t *testing.T) {
	b := render(t, specOf("abc", TargetSystemd), Options{})
	o := Options{Now: testTime}
	for name, c := range map[string]struct {
		change           func() (Change, error)
		applies, rotates bool
	}{
		"renew":       {func() (Change, error) { return Renew(b, o) }, true, false},
		"rotate a CA": {func() (Change, error) { return RotateCA(b, ServiceCA, CABegin, o) }, true, true},
		"remove node": {func() (Change, error) { return RemoveNode(b, "c", o) }, false, false},
		"add node":    {func() (Change, error) { return AddNode(b, Node{ID: "d", Hosts: []string{"d.example.com"}}, o) }, false, false},
	} {
		got, err := c.change()
		if err != nil || got.StartsWithApply() != c.applies || got.EndsWithRotation != c.rotates {
			t.Errorf("%s: got %t and %t for the steps %q, error %v", name, got.StartsWithApply(), got.EndsWithRotation, got.Steps, err)
		}
	}
}
