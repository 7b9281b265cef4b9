package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
)

func TestALargeFileBlocksOnlyIfItIsPartOfTheBundle(t *testing.T) {
	b := render(t, specOf("a"), Options{})
	for name, blocks := range map[string]bool{"locks.snapshot": false, "nodes/a/tokens": true, webhookFile: true, manifestFile: true} {
		dir := writeBundle(t, b)
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, make([]byte, maxFileSize+1), modeSecret); err != nil {
			t.Fatal(err)
		}
		err := b.Write(dir)
		if (err != nil) != blocks || blocks && !strings.Contains(err.Error(), name+" is too large") {
			t.Errorf("%s: got %v", name, err)
		}
		if _, err := os.Stat(file); err != nil {
			t.Error(err)
		}
	}
}

func TestAMisplacedSettingGetsAHint(t *testing.T) {
	text, _ := specOf("a").Format()
	check := func(text string) error {
		s, err := ParseSpec([]byte(text))
		if err == nil {
			_, err = s.Check()
		}
		return err
	}
	if err := check(strings.NewReplacer("# [settings]", "[settings]", "# log_", "log_").Replace(string(text))); err != nil {
		t.Errorf("the example: %v", err)
	}
	for end, want := range map[string]string{
		"max_waiters = 5":                          "write max_waiters below a line [settings]",
		"[webhook]\nurl_file = 'x'":                "write [settings.webhook]",
		"[admin.oidc]\nissuer = 'x'":               "write [settings.admin.oidc]",
		"[[webhook.receiver]]\nname = 'x'":         "write [[settings.webhook.receiver]]",
		"[settings.webhook.receiver]\nname = 'x'":  "[[settings.webhook.receiver]]",
		"[[settings.webhook.receiver]]\nnme = 'x'": "routing_key_file, namespaces",
		"[[settings.namespace]]\nprefx = 'x'":      "max_locks, max_waiters",
		"[settings.admin.oidc]\nisuer = 'x'":       "issuer",
	} {
		got := fmt.Sprint(check(string(text) + end))
		if !strings.Contains(got, want) || strings.Contains(got, "[[webhook") || strings.Contains(got, "…") {
			t.Errorf("%q: got %s, want %s", end, got, want)
		}
	}
}

func TestTheGeneratorHasTheLimitsOfTheNodesForUsers(t *testing.T) {
	const prefixBytes = 127
	for _, test := range []struct {
		users, prefixes int
		fits            bool
	}{{1, maxManages / (prefixBytes + 1), true}, {1, maxManages/(prefixBytes+1) + 1, false}, {6, 64, true}, {32, 64, false}} {
		s := specOf("a")
		var prefixes []string
		for i := range test.prefixes {
			prefixes = append(prefixes, fmt.Sprintf("%0*d/", prefixBytes-1, i))
			s.admit("web", prefixes[i])
		}
		var file credentialFile
		for i := range test.users {
			s.Admins = append(s.Admins, Admin{Name: fmt.Sprint("user", i), Role: "viewer", Manages: &prefixes})
			file.Credentials = append(file.Credentials, credential{fmt.Sprint("user", i), "viewer", prefixes, hashOf(fmt.Sprint(i)), nil})
		}
		text, _ := document(map[string]any{"credential": file.Credentials})
		_, errNode := access.Parse(text)
		_, err := Render(s, Options{Now: testTime})
		if (err == nil) != test.fits || (errNode == nil) != test.fits {
			t.Errorf("%+v: got %v from the generator, and %v from a node", test, err, errNode)
		}
	}
}

func TestARotationNeverWritesANameThatNodesReject(t *testing.T) {
	s := specOf("a")
	fits, tooLong := strings.Repeat("a", 60), strings.Repeat("b", 61)
	s.Clients = []Client{{fits}, {tooLong}}
	e := editBundle(t, s)
	if _, err := RotateToken(e.load(), tooLong, Options{Now: testTime}); err == nil || !strings.Contains(err.Error(), "limit is 60 bytes") {
		t.Errorf("got %v", err)
	}
	e.apply(RotateToken(e.load(), fits, Options{Now: testTime}))
	if _, _, err := config.Load(config.Sources{File: filepath.Join(e.dir, "nodes/a/ticketing.toml")}); err != nil {
		t.Error(err)
	}
}
