package deploy

import (
	"slices"
	"strings"
	"testing"
)

const commentedSpec = `# Our locks.
name = "orders"   # don't rename

[settings]
cluster.heartbeat_timeout = "1s"  # slow disks

# The shop's keys.
[[settings.namespace]]
  prefix = "web/"
  clients = [
    "web",
  ]  # see the wiki

[[node]]  # rack 1
id = "a"
hosts = ["a.example.com"]
client_port = 5225
[node.settings]
log_level = "debug"

# The shop.
[[client]]
name = "web"

# Nightly.
[[client]]
name = "batch"

[[admin]]
name = "alice"
role = "admin"
# The end.`

func TestAChangeKeepsTheOtherLinesOfClusterToml(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*Spec)
		old, new string
	}{
		"add a client": {
			func(s *Spec) { s.Clients = append(s.Clients, Client{"billing"}) },
			"\"batch\"\n", "\"batch\"\n\n[[client]]\nname = 'billing'\n",
		},
		"remove a client": {func(s *Spec) { s.Clients = s.Clients[:1] }, "\n# Nightly.\n[[client]]\nname = \"batch\"\n", ""},
		"join a namespace": {
			func(s *Spec) { s.admit("batch", "web/") },
			"[\n    \"web\",\n  ]", "['web', 'batch']",
		},
		"add a namespace": {
			func(s *Spec) { s.admit("batch", "batch/") },
			"wiki\n", "wiki\n\n[[settings.namespace]]\nclients = ['batch']\nprefix = 'batch/'\n",
		},
		"add a node": {
			func(s *Spec) { s.Nodes = append(s.Nodes, Node{ID: "b", Hosts: []string{"b"}}) },
			"\"debug\"\n", "\"debug\"\n\n[[node]]\nid = 'b'\nhosts = ['b']\n",
		},
		"set a key at the top": {func(s *Spec) { s.HTTP = true }, "rename\n", "rename\nhttp = true\n"},
	} {
		s, err := ParseSpec([]byte(commentedSpec))
		if err != nil {
			t.Fatal(err)
		}
		c.change(&s)
		want := strings.Replace(commentedSpec, c.old, c.new, 1) + "\n"
		if got, ok := editSpecText([]byte(commentedSpec), s); !ok || string(got) != want {
			t.Errorf("%s: got %v:\n%s", name, ok, strings.Join(lineDiff(want, string(got)), "\n"))
		}
	}
}

func TestAFileThatCannotBeEditedIsSaved(t *testing.T) {
	e := editBundle(t, specOf("a"))
	const text = "name = 'orders' # mine\nclient = [{name = 'web'}]\nadmin = [{name = 'alice', role = 'admin'}]\n" +
		"node = [{id = 'a', hosts = ['a.example.com', '10.0.0.1']}]\n"
	e.write(SpecFile, []byte(text))
	e.apply(AddClient(e.load(), Client{"billing"}, nil, Options{Now: testTime}))
	s, err := e.b.Spec()
	if err != nil || !slices.Equal(s.Clients, []Client{{"web"}, {"billing"}}) || string(e.b.File(SpecFile+savedSuffix)) != text {
		t.Errorf("got clients %v, error %v, notes %v", s.Clients, err, e.b.Notes)
	}
}

func FuzzEditSpecText(f *testing.F) {
	f.Add(commentedSpec)
	f.Add(strings.ReplaceAll(commentedSpec, "\n", "\r\n"))
	f.Add("name = '''\n[[client]]\n'''\n[ settings ]\nnamespace = [{prefix = 'a'}]")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseSpec([]byte(text))
		if err != nil {
			return
		}
		s.Clients = append(s.Clients, Client{"added"})
		s.admit("added", "added/")
		edited, ok := editSpecText([]byte(text), s)
		if ok && strings.Count(string(edited), "added") < 3 {
			t.Errorf("got\n%s", edited)
		}
	})
}
