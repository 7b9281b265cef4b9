package deploycmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestMergeRefusesTheServicesVariablesWithoutThePrefix(t *testing.T) {
	const env, dropIn = "etc/ticketing/local.env", "etc/systemd/system/ticketing.service.d/own.conf"
	bundle := &generated{t, t.TempDir()}
	bundle.mustRun("init @locks --host 10.0.0.1 --target systemd")
	t.Setenv("TLS_KEY", "of the admin's shell")

	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"file":     {map[string]string{env: "A=1\nCLIENT_TOKENS = 'hunter2'"}, "TICKETING_CLIENT_TOKENS"},
		"drop-in":  {map[string]string{dropIn: "Environment=A=1 \\\n \"TLS_CERT=/a b\"\n"}, "TICKETING_TLS_CERT"},
		"own file": {map[string]string{dropIn: "EnvironmentFile=-/own\n", "own": "LISTEN=:1\n"}, "TICKETING_LISTEN"},
		"twin":     {files: map[string]string{env: "LISTEN=:1\n", dropIn: "Environment=TICKETING_LISTEN=:1\n"}},
		"emptied":  {files: map[string]string{env: "LISTEN=\"\"\n", dropIn: "Environment=LISTEN=:1\n"}},
		"unset":    {files: map[string]string{env: "LISTEN=:1\n", dropIn: "UnsetEnvironment=LISTEN\n"}},
		"reset":    {files: map[string]string{dropIn: "Environment=LISTEN=:1\nEnvironment=\n"}},
		"comments": {files: map[string]string{env: "#LISTEN=:1\n", dropIn: "# Environment=LISTEN=:1\n"}},
		"harmless": {files: map[string]string{env: "LOG_LEVEL=debug\nMAX_WAITERS=9\n"}},
	} {
		t.Run(name, func(t *testing.T) {
			g := &generated{t, t.TempDir()}
			for file, text := range c.files {
				path := g.path("root/" + file)
				clitest.NoErrors(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
			}
			r := g.run("merge " + bundle.path("locks/nodes/a") + " @root @out --replace")
			isAsWanted := (r.Code == exitcode.OK) == (c.want == "") && strings.Contains(r.Stderr, c.want)
			if !isAsWanted || strings.Contains(r.Stderr, "hunter2") {
				t.Errorf("got %v, want %q", r, c.want)
			}
		})
	}
}
