package deploy

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Check reports all errors of a Spec at once, each with its field.
func TestCheckReportsAllFaults(t *testing.T) {
	var text strings.Builder
	for _, c := range []struct {
		name   string
		change func(s *Spec)
	}{
		{"empty", func(s *Spec) { *s = Spec{} }},
		{"names", func(s *Spec) { s.Name, s.Namespace, s.Image = "Orders!", "-", "a b" }},
		{"a name that is too long", func(s *Spec) { s.Name = strings.Repeat("a", maxName+1); s.Namespace = "x" }},
		{"unknown mode and target", func(s *Spec) {
			s.ClientTLS.Mode, s.Target = "maybe", "windows"
		}},
		{"too many nodes", func(s *Spec) { s.Nodes = nodesOf("abcdefghi") }},
		{"hosts", func(s *Spec) {
			s.Nodes[0].Hosts = []string{"", "a:5225", "[::1]", "fe80::1%eth0", "0.0.0.0", "::", "https://a", "10.0.0.256", "a_b", "a,b", "ä.example", strings.Repeat("a", 300), "$(id)"}
			s.Nodes[0].SANs = []string{"*.example.com", "*.*.com", "a b"}
			s.Nodes[1].Hosts = nil
		}},
		{"invalid listen addresses", func(s *Spec) { s.Nodes[0].Listen, s.Nodes[1].Listen = "127.0.0.1", "a.example.com" }},
		{"ids", func(s *Spec) { s.Nodes[0].ID, s.Nodes[1].ID, s.Nodes[2].ID = "../a", "b", "B" }},
		{"ports", func(s *Spec) {
			s.Nodes[0].ClientPort, s.Nodes[0].RaftPort, s.Nodes[1].AdminPort = 70000, -1, 5225
			s.Nodes[2].Hosts = []string{"B.example.com."}
		}},
		{"the same ports on localhost and 127.0.0.1", func(s *Spec) {
			s.Nodes = s.Nodes[:2]
			s.Nodes[0].Hosts, s.Nodes[1].Hosts = []string{"localhost"}, []string{"127.0.0.1"}
		}},
		{"names that start with a hyphen or dot", func(s *Spec) {
			s.Nodes[0].ID, s.Clients[0].Name, s.Admins[0].Name = "-rf", ".web", "--help"
		}},
		{"two services on one machine", func(s *Spec) {
			s.Target = TargetSystemd
			s.Nodes[1].Hosts = []string{"x.example.com", "A.example.com."}
			s.Nodes[1].ClientPort, s.Nodes[1].RaftPort, s.Nodes[1].AdminPort = 7001, 7002, 7003
		}},
		{"a data directory for two nodes", func(s *Spec) {
			s.Nodes[0].Hosts, s.Nodes[1].Hosts = []string{"127.0.0.1"}, []string{"::1"}
			s.Nodes[1].ClientPort, s.Nodes[1].RaftPort, s.Nodes[1].AdminPort = 7001, 7002, 7003
		}},
		{"a name for two containers", func(s *Spec) {
			s.Target = TargetCompose
			s.Nodes[1].Hosts = s.Nodes[0].Hosts
			s.Nodes[1].ClientPort, s.Nodes[1].RaftPort, s.Nodes[1].AdminPort = 7001, 7002, 7003
		}},
		{"data directories", func(s *Spec) {
			s.Target = TargetSystemd
			s.Nodes[0].DataDir, s.Nodes[1].DataDir, s.Nodes[2].DataDir = "data", "/var/../etc", "/srv/$(reboot)"
		}},
		{"data directories that a service can't use", func(s *Spec) {
			s.Target = TargetSystemd
			s.Nodes[0].DataDir, s.Nodes[1].DataDir = "/run/locks", "/tmp"
		}},
		{"limits of the package's service", func(s *Spec) {
			s.Target = TargetDeb
			s.Nodes[0].DataDir, s.Nodes[1].AdminPort = "/srv/locks", 443
		}},
		{"other ports than those of the appliance's firewall", func(s *Spec) { s.Target, s.Nodes[0].AdminPort = TargetAppliance, 8080 }},
		{"addresses of appliances", func(s *Spec) {
			s.Target = TargetAppliance
			s.Nodes[0].Address, s.Nodes[0].Gateway, s.Nodes[0].DNS = "10.0.0.5", "router", []string{"10.0.0.256"}
			s.Nodes[1].Gateway = "10.0.0.1"
		}},
		{"the address of a machine that is not an appliance", func(s *Spec) { s.Target, s.Nodes[0].Address = TargetSystemd, "10.0.0.5/24" }},
		{"a reserved ID", func(s *Spec) { s.Target, s.Nodes[0].ID = TargetKubernetes, "nodes" }},
		{"client certificates without TLS", func(s *Spec) { s.ClientTLS = ClientTLS{Mode: TLSOff, ClientCertificates: true} }},
		{"an invalid CA", func(s *Spec) { s.ClientTLS = ClientTLS{Mode: TLSOwn, CA: "what"} }},
		{"a CA in the mode generated", func(s *Spec) { s.ClientTLS.CA = "what" }},
		{"a CA with its private key", func(s *Spec) {
			ca, key, _ := newAuthority("x", keyP256, nil, testTime)
			s.ClientTLS = ClientTLS{Mode: TLSOwn, CA: string(ca) + string(key)}
		}},
		{"settings", func(s *Spec) {
			s.Settings = map[string]any{"max_waiters": -1, "max_conections": 3, "log_format": "json", "listen": ":1", "client_tokens": []string{"hunter2"}}
			s.Nodes[0].Settings = map[string]any{"cluster": map[string]any{"heartbeat_timeout": "1h", "elections": "1s", "leader_lease": "soon"}, "clustr": map[string]any{"listen": ":1"}, "max_waiters": "many"}
		}},
		{"a setting that is a section", func(s *Spec) {
			s.Settings = map[string]any{"trace": 3, "log_level": nil}
			s.Nodes[0].Settings = map[string]any{"trace": map[string]any{"hash_keys": true}}
		}},
		{"collectors", func(s *Spec) { s.OTLPEndpoint = "collector:4318" }},
		{"a collector's password", func(s *Spec) { s.OTLPEndpoint = "http://me:hunter2@collector:4318" }},
		{"users", func(s *Spec) {
			s.Clients = []Client{{"web"}, {"WEB"}, {"a b"}, {"web.new"}, {""}}
			s.Admins = []Admin{{Name: "alice", Role: "root"}, {Name: "alice", Role: "viewer"}, {Name: metricsUser, Role: "viewer"}}
		}},
		{"no clients and users", func(s *Spec) { s.Clients, s.Admins = nil, nil }},
		{"containers", func(s *Spec) {
			s.Target = TargetKubernetes
			s.Nodes[0].ID, s.Nodes[0].Hosts, s.Nodes[1].DataDir, s.Nodes[2].ClientPort = "A.1", []string{"10.0.0.1"}, "data", 7001
		}},
	} {
		s := specOf("abc")
		c.change(&s)
		_, err := s.Check()
		faults, ok := errors.AsType[Faults](err)
		if !ok || len(faults) == 0 {
			t.Errorf("%s: got error %v, want Faults", c.name, err)
		}
		if _, err := Render(s, Options{}); err == nil {
			t.Errorf("%s: Render returned no error", c.name)
		}
		for _, f := range faults {
			if strings.Contains(f.Text, "hunter2") {
				t.Errorf("%s: the fault contains a secret: %s", c.name, f)
			}
		}
		fmt.Fprintf(&text, "## %s\n%v\n\n", c.name, err)
	}
	golden(t, "faults", text.String())
}

// Questionable but valid Specs are rendered with a note.
func TestNotesAboutValidSpecs(t *testing.T) {
	for _, c := range []struct {
		name, want string
		change     func(s *Spec)
	}{
		{"one node", "three nodes tolerate the loss of one", func(s *Spec) { s.Nodes = s.Nodes[:1] }},
		{"four nodes", "4 nodes tolerate no more failures than 3", func(s *Spec) { s.Nodes = nodesOf("abcd") }},
		{"one machine", "all nodes are on one machine", func(s *Spec) {
			for i := range s.Nodes {
				s.Nodes[i].Hosts = []string{"LOCKS.example.com"}
				s.Nodes[i].ClientPort, s.Nodes[i].RaftPort, s.Nodes[i].AdminPort = 7000+i, 7100+i, 7200+i
				s.Nodes[i].DataDir = "data"
			}
		}},
		{"intentionally without TLS", "clients connect without TLS", func(s *Spec) { s.ClientTLS.Mode, s.ClientTLS.AllowPlaintext = TLSOff, true }},
	} {
		s := specOf("abc")
		c.change(&s)
		b, err := Render(s, Options{})
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		noted := slices.ContainsFunc(b.Notes, func(n Note) bool { return strings.Contains(n.Text, c.want) })
		if !noted || !strings.Contains(string(b.File(guideFile)), c.want) {
			t.Errorf("%s: missing note %q in %v", c.name, c.want, b.Notes)
		}
	}
	local := specOf("a")
	local.Nodes[0].Hosts, local.ClientTLS.Mode = []string{"::1"}, TLSOff
	if notes, err := local.Check(); err != nil || len(notes) != 1 {
		t.Errorf("local cluster without TLS: got notes %v and error %v, want one note", notes, err)
	}
}

// ParseSpec reads what Format writes, and reports the line of an error.
func TestFormatAndParseSpec(t *testing.T) {
	for _, c := range goldenCases {
		s := c.make().withDefaults()
		text, err := s.Format()
		if err != nil {
			t.Fatal(err)
		}
		got, err := ParseSpec(text)
		if err != nil || !reflect.DeepEqual(got, s) {
			t.Errorf("%s: error %v\ngot  %+v\nwant %+v\n%s", c.name, err, got, s, text)
		}
	}
	for text, want := range map[string]string{
		"nam = \"a\"\n[[node]]\nid = \"a b\"\n": `node[0].id: invalid ID "a b"`, // in addition to the unknown key
		"name = \"a\"\nnodes = 3\n":             `line 2: unknown key "nodes"`,
		"name = \"a\"\n[[node]]\nhost = \"a\"":  `line 3: unknown key "node.host"`,
		"name = 3\n":                            "line 1",
		"name = \n":                             "line 1",
		"name = \"a\"\n[[node]]\nhosts = \"a\"": "line 3",
		strings.Repeat("#", MaxSpec+1):          "larger than",
	} {
		if _, err := ParseSpec([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got error %v, want %q", text, err, want)
		}
	}
	for _, text := range []string{"", "{", "[]", `{"x":1}`, `{"name":3}`, `{} {}`} {
		if _, err := ParseSpecJSON([]byte(text)); err == nil {
			t.Errorf("ParseSpecJSON(%q): got no error", text)
		}
	}
}

// Every Spec without faults must render to a valid bundle.
func FuzzSpec(f *testing.F) {
	for _, c := range goldenCases {
		text, err := c.make().Format()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte(`{"name":"a","client_tls":{},"node":[{"id":"a","hosts":["::1"]}],"client":[{"name":"c"}],"admin":[{"name":"b","role":"admin"}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := ParseSpec(data)
		if err != nil {
			if s, err = ParseSpecJSON(data); err != nil {
				return
			}
		}
		if _, err := s.Check(); err != nil {
			return
		}
		b, err := Render(s, Options{Now: testTime})
		if err != nil {
			t.Fatalf("%v\n%s", err, data)
		}
		dir := writeBundle(t, b)
		r := verify(t, dir, testTime)
		for _, fault := range r.Faults {
			t.Errorf("%s\n%s", fault, data)
		}
	})
}

// A manifest can only name files in the bundle.
func FuzzManifest(f *testing.F) {
	f.Add([]byte(`{"format":1,"files":[{"path":"a/b"},{"path":"../x"},{"path":"/etc/passwd"}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, name := range manifestFiles(data) {
			if !filepath.IsLocal(filepath.FromSlash(name)) {
				t.Errorf("%q is outside of the bundle", name)
			}
		}
	})
}
