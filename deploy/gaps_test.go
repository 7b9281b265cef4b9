package deploy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// warnings renders the bundle with a Spec. It returns the warnings, which Verify must have too.
func (e *editedBundle) warnings(s Spec) string {
	e.t.Helper()
	e.apply(Update(e.load(), s, Options{Now: testTime}))
	r := verify(e.t, e.dir, testTime)
	if !slices.Equal(r.Warnings, e.b.Warnings) {
		e.t.Errorf("render warns of %v, but verify of %v", e.b.Warnings, r.Warnings)
	}
	if e.b.Warnings == nil {
		return ""
	}
	return fmt.Sprint(e.b.Warnings)
}

func TestEditThatKeepsAChangeWarnsUntilItIsResolved(t *testing.T) {
	systemd := specOf("abc", TargetSystemd)
	traced := ownPorts(publishedOn)
	traced.OTLPEndpoint = "http://collector:4318/secret?key=secret"

	for _, c := range []struct {
		file   string
		spec   Spec
		change func(*Spec)
		want   string
	}{
		{composeFile, ownPorts(""), func(s *Spec) { s.Image = "mirror.example/ticketing:9" }, "lacks the image mirror.example/ticketing:9"},
		{composeFile, ownPorts(""), func(s *Spec) { s.Nodes = ownPorts(publishedOn).Nodes }, "lacks the ports of node a on 127.0.0.1"},
		{composeFile, traced, func(s *Spec) { s.OTLPEndpoint = "" }, "still has the URL of the collector collector:4318"},
		{composeFile, ownPorts(""), func(s *Spec) { s.Nodes[1].AdminPort = 6000 }, "still has the ports of node b"},
		{prometheusFile, ownPorts(publishedOn), func(s *Spec) { s.Nodes[1].AdminPort = 6000 }, "lacks the target localhost:6000"},
		{prometheusFile, systemd, func(s *Spec) { s.Nodes[1].AdminPort = 6000 }, ":6000 of node b"},
		{"nodes/a/ticketing.service", systemd, func(s *Spec) { s.Nodes[0].DataDir = "/srv/locks" }, "lacks the data directory /srv/locks"},
		{"nodes/a/ticketing.toml", systemd, func(s *Spec) { s.Settings = map[string]any{"max_waiters": 7} }, "lacks the setting max_waiters"},
	} {
		t.Run(c.want, func(t *testing.T) {
			s := c.spec
			s.Nodes = slices.Clone(s.Nodes)
			e := editBundle(t, s)
			edit := slices.Concat(e.b.File(c.file), []byte("# mine\n"))
			e.write(c.file, edit)
			got := e.warnings(s)
			quiet := Note{c.file, "was edited, and your changes stay"}
			if got != "" || !slices.Contains(e.b.Notes, quiet) {
				t.Errorf("a harmless edit gives the warnings %q and the notes %v", got, e.b.Notes)
			}

			c.change(&s)
			e.warnings(s)
			e.write(c.file, edit) // a unit and settings get the change, unless the operator copies the old file back
			got = e.warnings(s)
			if !strings.Contains(got, c.file) || strings.Count(got, c.want) != 1 || strings.Contains(got, "secret") {
				t.Errorf("got the warnings %q", got)
			}

			e.remove(c.file)
			got = e.warnings(s)
			if got != "" {
				t.Errorf("after the file was generated again: %s", got)
			}
		})
	}
}

func TestEditThatKeepsNoChangeGivesNoWarning(t *testing.T) {
	for name, c := range map[string]struct{ listen, file, old, edit string }{
		"a closed port":             {"", composeFile, `, "5280:5280"`, ""},
		"another published port":    {"", composeFile, `"5280:5280"`, `"443:5280"`},
		"an absolute path":          {"", composeFile, "./nodes/a", "/srv/locks/nodes/a"},
		"Prometheus in a container": {publishedOn, prometheusFile, "localhost:5290", "b:5290"},
	} {
		s := ownPorts(c.listen)
		e := editBundle(t, s)
		e.replace(c.file, c.old, c.edit)
		got := e.warnings(s)
		if got != "" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestFormerImageWarnsOnlyInANodesService(t *testing.T) {
	s := ownPorts("")
	s.Image = "ticketing:old"
	e := editBundle(t, s)
	edit := strings.NewReplacer("ticketing:old", "ticketing:new", "services:\n", "services:\n  backup: {image: 'ticketing:old'}\n")
	e.write(composeFile, []byte(edit.Replace(string(e.b.File(composeFile)))))
	s.Image = "ticketing:new"
	got := e.warnings(s)
	if got != "" {
		t.Errorf("a client with the former image gives %s", got)
	}

	e.replace(composeFile, "<<: *node\n", "<<: *node\n    image: ticketing:old\n")
	got = e.warnings(s)
	if !strings.Contains(got, "gives node a another image") {
		t.Errorf("got the warnings %q", got)
	}
}

func TestEditedComposeFileCanBeCorrectedByHand(t *testing.T) {
	e := editBundle(t, ownPorts(publishedOn))
	e.replace(composeFile, "restart: always", "restart: on-failure")
	e.apply(ReplaceNode(e.load(), "b", Node{ID: "d"}, Options{Now: testTime}))
	got := fmt.Sprint(verify(t, e.dir, testTime).Warnings)
	if !strings.Contains(got, "lacks node d") || strings.Count(got, "still has node b") != 1 {
		t.Errorf("got the warnings %s", got)
	}

	e.replace(composeFile, "./nodes/b:", "./nodes/d:")
	r := verify(t, e.dir, testTime)
	if r.Warnings != nil {
		t.Errorf("after the correction: %v", r.Warnings)
	}
}

func TestOverrideWarnsOnlyOfANodesImage(t *testing.T) {
	s := ownPorts(publishedOn)
	e := editBundle(t, s)
	for text, wantsWarning := range map[string]bool{
		"services:\n  b:\n    mem_limit: 1g\n\n  app:\n    image: app:1\n": false,
		"services:\n  b:\n    labels:\n      image: mine\n":                false,
		"services: [": false,
		"services:\n  b:\n    ports: !reset []\n    image: ticketing:old\n": true,
		"x-old: &old {image: 'ticketing:old'}\nservices: {b: {<<: *old}}\n": true,
	} {
		e.write(composeOverride, []byte(text))
		got := e.warnings(s)
		if (got != "") != wantsWarning || strings.Contains(got, "gives node b another image") != wantsWarning {
			t.Errorf("%q gives the warnings %q", text, got)
		}
	}
}

func TestEditedSettingWarnsOnlyIfItContradictsTheSpec(t *testing.T) {
	const file = "nodes/a/ticketing.toml"
	s := specOf("abc")
	s.Settings = map[string]any{"max_waiters": 7}
	e := editBundle(t, s)
	e.replace(file, "listen = ':5280'", "listen = '127.0.0.1:5280'")
	got := e.warnings(s)
	if got != "" {
		t.Errorf("a narrower listener gives %s", got)
	}

	contradict := strings.NewReplacer("max_waiters = 7", "max_waiters = 8", "127.0.0.1:5280", "127.0.0.1:6000")
	e.write(file, []byte(contradict.Replace(string(e.b.File(file)))))
	got = e.warnings(s)
	if !strings.Contains(got, "another value for max_waiters") || !strings.Contains(got, "another port in admin.listen") {
		t.Errorf("got the warnings %q", got)
	}
}
