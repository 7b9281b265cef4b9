package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// On the server's machine, commands need only the server's configuration, and no credential or address.
func TestCommandsNeedOnlyTheConfiguration(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "credentials")
	if r := clitest.Run(t, nil, "admin", "credential", "add", "alice", "--role", "viewer", "--file", file); r.Code != exitcode.OK {
		t.Fatal(r)
	}
	s, _ := clitest.ConsoleServer(t, "--admin-credentials-file", file)
	config := clitest.WriteFile(t, "ticketing.toml", "[admin]\nlisten = \""+s.Admin+"\"\n")
	token := clitest.AcquireToken(t, s.Env(), "k")
	for _, c := range []struct {
		args, want string
		exit       int
	}{
		{"status", "healthy", exitcode.OK},
		{"locks list", token, exitcode.OK},
		{"locks release k --token 1", "", exitcode.Refused},
		{"locks show k", token, exitcode.OK},
		{"locks release k --now --token " + token, "released", exitcode.OK},
		{"locks show k", "not held", exitcode.OK},
		{"connections list", "0 connections", exitcode.OK},
		{"connections list --all-nodes", "PORT  NODE", exitcode.OK},
		{"connections close 99-x", "", exitcode.Refused},
		{"members list", "single server", exitcode.OK},
		{"drain", "out of service", exitcode.OK},
		{"status", "UNAVAILABLE", exitcode.Error},
		{"status --alive", "alive", exitcode.OK},
	} {
		r := clitest.Run(t, []string{"TICKETING_ADMIN_CREDENTIAL=of-another-server"}, append(strings.Fields(c.args), "--config", config)...)
		if r.Code != c.exit || !strings.Contains(r.Stdout, c.want) {
			t.Errorf("%s: %v", c.args, r)
		}
	}
}

// A restart keeps the locks on disk, but not those in memory. So a package doesn't restart the latter server.
func TestOnlyADurableServerRestartsInTurn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flags []string
		want  string
		exit  int
	}{
		{nil, "a restart would lose them", exitcode.Refused},
		{[]string{"--data-dir", t.TempDir()}, "drained", exitcode.OK},
	} {
		s, _ := clitest.ConsoleServer(t, c.flags...)
		r := clitest.Run(t, nil, "drain", "--in-turn", "--admin", s.AdminURL)
		if r.Code != c.exit || !strings.Contains(r.Stdout+r.Stderr, c.want) {
			t.Errorf("%q: %v", c.flags, r)
		}
	}
}
