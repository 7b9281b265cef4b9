package deploy

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestSpecPastTheLimitsIsRefused(t *testing.T) {
	r := strings.Repeat
	const node = "[[node]]\nid = 'a'\n"
	for _, c := range append(safedecodetest.TOML(MaxSpec), []safedecodetest.Case{
		{Name: "nested settings", Text: "[settings]\n" + r("a.", 30_000) + "a=1", Error: "line 2: " + safedecodetest.Deep},
		{Name: "unknown keys in many lines", Text: safedecodetest.Numbered("k%d=1\n", 4000) + r("\n", 30_000), Error: `line 4000: unknown key "k3999"`},
		{Name: "nodes", Text: r("[[node]]\n", 2000) + "[settings]\n" + safedecodetest.Numbered("k%d=1\n", 200), Error: "too many nodes: 2000 (at most 7"},
		{Name: "clients", Text: r("[[client]]\nname='a.new'\n", 2000), Error: "too many clients: 2000 (at most 128)"},
		{Name: "users", Text: r("[[admin]]\n", 4000), Error: "too many console users: 4000 (at most 64)"},
		{Name: "hosts", Text: node + "hosts=[" + r("'a',", 7000) + "]\n" + node + "hosts=[" + r("'b',", 7000) + "]", Error: "node[1].hosts: too many names: 7000 (at most 16)"},
		{Name: "further names", Text: node + "sans=[" + r("'',", 20_000) + "]", Error: "node[0].sans: too many names"},
		{Name: "settings", Text: r(node, 7) + "[settings]\n" + safedecodetest.Numbered("k%d=1\n", 4000), Error: "settings: too many settings: 4000 (at most 256)"},
		{Name: "keys that headers repeat", Text: node + "[settings]\nz=[" + r("{"+r("a.", 25)+"a=1},", 120) + "]", Error: "settings: in the configuration of node[0]: " + safedecodetest.ManyKeys},
		{Name: "the same in namespaces", Text: node + "[settings]\nnamespace=[" + r("{"+r("a.", 25)+"a=1},", 120) + "]", Error: safedecodetest.ManyKeys},
		{Name: "settings of a node", Text: node + "[node.settings.a]\n" + safedecodetest.Numbered("k%d=1\n", 4000), Error: "node[0].settings: too many settings"},
	}...) {
		safedecodetest.Refused(t, c, 16<<20, func(text []byte) error {
			s, err := ParseSpec(text)
			if err == nil {
				_, err = Render(s, Options{})
			}
			return err
		})
	}
}

func TestJSONSpecPastTheLimitsIsRefused(t *testing.T) {
	for _, c := range append(safedecodetest.JSON(MaxSpec),
		safedecodetest.Case{Name: "a long section", Text: `{"` + strings.Repeat("a", 30_000) + `":{` + safedecodetest.Numbered(`"%d":1,`, 3000) + `"":1}}`, Error: safedecodetest.LongKey},
		safedecodetest.Case{Name: "many tables", Text: "[" + strings.Repeat("{},", 20_000) + "{}]", Error: safedecodetest.ManyKeys},
	) {
		c.Text = `{"node":[{}],"settings":{"a":` + c.Text + "}}"
		safedecodetest.Refused(t, c, 1<<20, func(text []byte) error { return Faults(Generator{}.Preview(text).Faults) })
	}
}

func TestBundleFilesPastTheLimitsAreRefused(t *testing.T) {
	s := specOf("a")
	b := render(t, s, Options{})
	many := func(field, entry string, n int) string {
		return fmt.Sprintf(field, strings.Repeat(entry+",", n)+entry)
	}
	for name, cases := range map[string][]safedecodetest.Case{
		"nodes/a/ticketing.toml":    safedecodetest.TOML(MaxSpec),
		"nodes/a/admin-credentials": safedecodetest.TOML(MaxSpec),
		manifestFile: append(safedecodetest.JSON(MaxSpec), []safedecodetest.Case{
			{Name: "entries", Text: many(`{"format":2,"files":[%s]}`, "0", 1_000_000), Error: safedecodetest.ManyEntries},
			{Name: "files", Text: many(`{"format":2,"files":[%s]}`, "{}", maxFiles), Error: "too many files: the limit is 4096"},
			{Name: "nodes", Text: many(`{"format":2,"cluster":{"node":[%s]}}`, "{}", maxNodes), Error: "too many nodes"},
		}...),
	} {
		for _, c := range cases {
			c.Name = name + " with " + c.Name
			safedecodetest.Refused(t, c, 16<<20, func(text []byte) error {
				edited := &Bundle{Files: slices.Clone(b.Files)}
				edited.put(name, modeOpen, text)
				_, err := Render(s, Options{Now: testTime, Keep: edited})
				return err
			})
		}
	}
}

func TestManifestListsEachFileOnce(t *testing.T) {
	_, err := parseManifest([]byte(`{"format":2,"files":[{"path":"a"},{"path":"a"}]}`))
	if err == nil || !strings.Contains(err.Error(), `duplicate file "a"`) {
		t.Errorf("got %v", err)
	}
}

func TestHugeDirectoryIsNotRead(t *testing.T) {
	dir := t.TempDir()
	for i := range maxBundleSize/maxFileSize + 1 {
		name := filepath.Join(dir, fmt.Sprint(i))
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(name, maxFileSize); err != nil {
			t.Fatal(err)
		}
	}
	c := safedecodetest.Case{Name: "260 MiB", Error: "the limit is 268435456 bytes for all of them"}
	safedecodetest.Refused(t, c, 1<<20, func([]byte) error {
		_, err := Load(dir)
		return err
	})
}

// The Spec has the most nodes, hosts, clients, users and namespaces.
func TestLargestSpecIsAccepted(t *testing.T) {
	var text strings.Builder
	text.WriteString("name='a'\n")
	text.WriteString(safedecodetest.Numbered("[[client]]\nname='c%d'\n", maxClients))
	text.WriteString(safedecodetest.Numbered("[[admin]]\nname='a%d'\nrole='admin'\n", maxAdmins))
	text.WriteString(safedecodetest.Numbered("[[settings.namespace]]\nprefix='%d/'\nclients=['c0']\nobservers=['c1']\nmax_locks=1\nmax_waiters=1\n", config.MaxNamespaces))
	for i := range maxNodes {
		hosts := safedecodetest.Numbered(fmt.Sprintf("'n%d-%%d',", i), maxHosts)
		fmt.Fprintf(&text, "[[node]]\nid='n%d'\nhosts=[%s]\nsans=[%[2]s]\n[node.settings]\n", i, hosts)
	}
	s, err := ParseSpec([]byte(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	b := render(t, s, Options{})
	render(t, s, Options{Keep: b})
	if _, err := b.Spec(); err != nil {
		t.Errorf("the bundle's own %s: %v", SpecFile, err)
	}
	asJSON, err := json.Marshal(s)
	if err == nil {
		_, err = ParseSpecJSON(asJSON)
	}
	if err != nil {
		t.Errorf("as JSON: %v", err)
	}

	var settings strings.Builder
	settings.WriteString("[node.settings]\n")
	for _, k := range config.Keys() {
		fmt.Fprintf(&settings, "%s=''\n", k.Name)
	}
	s, err = ParseSpec([]byte(strings.ReplaceAll(text.String(), "[node.settings]\n", settings.String())))
	if faults := s.checkCounts(); err != nil || faults != nil {
		t.Errorf("with every setting on each node: got %v, %v", err, faults)
	}
}
