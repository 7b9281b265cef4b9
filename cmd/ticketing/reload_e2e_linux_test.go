//go:build e2e

package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestReloadSignalsTheServerOnlyWithAValidConfiguration(t *testing.T) {
	s := startServer(t, "--admin-listen", "127.0.0.1:0")
	admin := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(s.log.await("serving console"))
	config := "[admin]\nlisten = '" + admin + "'\n"
	if r := ticketing(t, nil, "reload", "--config", writeFile(t, "invalid.toml", config+"typo = 1\n")); r.code != exitError || !strings.Contains(r.stderr, "typo") {
		t.Errorf("invalid configuration: %s", r)
	}
	file := writeFile(t, "ticketing.toml", config)
	eventually(t, "reload succeeds", func() bool { return ticketing(t, nil, "reload", "--config", file).code == exitOK })
	s.log.await("configuration reloaded")
	if r := ticketing(t, []string{"TICKETING_ADMIN_LISTEN=" + admin}, "reload"); r.code != exitOK || !strings.Contains(r.stdout, "no configuration file was checked") {
		t.Errorf("without a file: %s", r)
	}
	s.cmd.Process.Kill()
	s.wait()
	if r := ticketing(t, nil, "reload", "--config", file); r.code != exitError {
		t.Errorf("without a server: %s", r)
	}
}
