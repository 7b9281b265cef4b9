package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// On the server's machine, commands need only the server's configuration, and no credential or address.
func TestCommandsNeedOnlyTheConfiguration(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "credentials")
	if r := ticketing(t, nil, "admin", "credential", "add", "alice", "--role", "viewer", "--file", file); r.code != exitOK {
		t.Fatal(r)
	}
	s, _ := consoleServer(t, "--admin-credentials-file", file)
	config := writeFile(t, "ticketing.toml", "[admin]\nlisten = \""+s.Admin+"\"\n")
	token := acquireToken(t, s.env(), "k")
	for _, c := range []struct {
		args, want string
		exit       int
	}{
		{"status", "healthy", exitOK},
		{"locks list", token, exitOK},
		{"locks release k --token 1", "", exitRefused},
		{"locks show k", token, exitOK},
		{"locks release k --token " + token, "released", exitOK},
		{"locks show k", "not held", exitOK},
		{"connections list", "0 connections", exitOK},
		{"connections close 99-x", "", exitRefused},
		{"members list", "single server", exitOK},
		{"drain", "out of service", exitOK},
		{"status", "UNAVAILABLE", exitError},
		{"status --alive", "alive", exitOK},
	} {
		r := ticketing(t, []string{"TICKETING_ADMIN_CREDENTIAL=of-another-server"}, append(strings.Fields(c.args), "--config", config)...)
		if r.code != c.exit || !strings.Contains(r.stdout, c.want) {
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
		{nil, "a restart would lose them", exitRefused},
		{[]string{"--data-dir", t.TempDir()}, "drained", exitOK},
	} {
		s, _ := consoleServer(t, c.flags...)
		r := ticketing(t, nil, "drain", "--in-turn", "--admin", s.AdminURL)
		if r.code != c.exit || !strings.Contains(r.stdout+r.stderr, c.want) {
			t.Errorf("%q: %v", c.flags, r)
		}
	}
}
