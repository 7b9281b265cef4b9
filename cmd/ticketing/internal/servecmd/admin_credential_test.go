package servecmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// Adds, lists and removes credentials. The token is printed only once, and it is not in the file.
func TestCredentials(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	env := []string{"TICKETING_ADMIN_CREDENTIALS_FILE=" + file}
	r := clitest.Run(t, env, "admin", "credential", "add", "alice", "--role", "admin")
	token := strings.TrimSuffix(r.Stdout, "\n")
	if r.Code != exitcode.OK || !strings.HasPrefix(token, "tka_") || strings.Contains(token, "\n") {
		t.Fatalf("add: %v", r)
	}
	if r := clitest.Run(t, env, "admin", "credential", "add", "bob", "--role", "viewer", "--expires", "90d", "--json"); r.Code != exitcode.OK || !strings.Contains(r.Stdout, `"role":"viewer","expires":"`) {
		t.Errorf("got %v", r)
	}
	data, err := os.ReadFile(file)
	if err != nil || strings.Contains(string(data), token) {
		t.Fatalf("the file contains the token, or can't be read: %v\n%s", err, data)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("file mode: got %v, %v, want 0600", info.Mode(), err)
	}
	list, err := access.ReadFile(file)
	if err != nil || len(list) != 2 || list[0].Name != "alice" || list[0].Role != access.Admin || time.Until(list[1].Expires) < 89*24*time.Hour {
		t.Errorf("%+v, %v", list, err)
	}
	if r := clitest.Run(t, env, "admin", "credential", "list"); r.Code != exitcode.OK || !strings.Contains(r.Stdout, "alice  admin   never") || strings.Contains(r.Stdout, token) {
		t.Errorf("got %v", r)
	}
	if r := clitest.Run(t, env, "admin", "credential", "add", "alice", "--role", "viewer"); r.Code != exitcode.Error {
		t.Errorf("add an existing name: %v", r)
	}
	if r := clitest.Run(t, env, "admin", "credential", "remove", "alice"); r.Code != exitcode.OK {
		t.Errorf("got %v", r)
	}
	if list, err := access.ReadFile(file); err != nil || len(list) != 1 || list[0].Name != "bob" {
		t.Errorf("%+v, %v", list, err)
	}
	if r := clitest.Run(t, env, "admin", "credential", "remove", "alice"); r.Code != exitcode.Error {
		t.Errorf("got %v", r)
	}
}

func TestInvalidCredentialCommands(t *testing.T) {
	file := clitest.WriteFile(t, "credentials", "[[credential]]\nname = \"x\"\nrole = \"king\"\nhash = \"\"\n")
	for name, args := range map[string][]string{
		"no-file":      {"add", "alice", "--role", "admin"},
		"no-role":      {"add", "alice", "--file", file},
		"bad-expiry":   {"add", "alice", "--role", "admin", "--expires", "-1d", "--file", file},
		"bad-name":     {"add", "a b", "--role", "admin", "--file", filepath.Join(t.TempDir(), "new")},
		"faulty-file":  {"list", "--file", file},
		"missing-file": {"list", "--file", "no-such-file"},
		"nothing":      {},
	} {
		t.Run(name, func(t *testing.T) {
			r := clitest.Run(t, nil, append([]string{"admin", "credential"}, args...)...)
			clitest.Golden(t, "console/credential-"+name, strings.ReplaceAll(r.String(), file, "FILE"))
		})
	}
}

func TestParseExpiry(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{"1d": 24 * time.Hour, "90d": 90 * 24 * time.Hour, "12h": 12 * time.Hour, "90m": 90 * time.Minute} {
		if got, err := parseExpiry(text, now); err != nil || got.Sub(now) != want {
			t.Errorf("%s: got %v, %v, want %v from now", text, got, err, want)
		}
	}
	for _, text := range []string{"d", "0d", "-1h", "1", "tomorrow", "99999999999999d", "1000000h"} {
		if got, err := parseExpiry(text, now); err == nil {
			t.Errorf("%s: got %v, want an error", text, got)
		}
	}
}

func TestACredentialManagesNamespacesAndAnUnknownOneIsReported(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	env := []string{"TICKETING_ADMIN_CREDENTIALS_FILE=" + file}
	add := []string{"admin", "credential", "add", "bob", "--manages", "shop", "--manages", "billing/", "--role"}
	if r := clitest.Run(t, env, append(add, "metrics")...); r.Code != exitcode.Usage {
		t.Errorf("with the role metrics: %v", r)
	}
	if r := clitest.Run(t, env, append(add, "viewer", "--json")...); !strings.Contains(r.Stdout, `"manages":["billing/","shop"]`) {
		t.Errorf("add: %v", r)
	}
	if r := clitest.Run(t, env, "admin", "credential", "list"); !strings.Contains(r.Stdout, `never    "billing/", "shop"`) {
		t.Errorf("list: %v", r)
	}

	config := clitest.WriteFile(t, "ticketing.toml", `namespace = [{prefix = "billing/"}, {prefix = "shop/"}]`)
	r := clitest.Run(t, env, "check-config", config, "--env")
	if r.Code != exitcode.OK || !strings.Contains(r.Stderr, `admin token "bob" gets no rights from "shop" in manages`) {
		t.Errorf("check-config: %v", r)
	}
}
