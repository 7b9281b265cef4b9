package servecmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestCheckConfig(t *testing.T) {
	const good = "listen = \"127.0.0.1:5225\"\nlog_level = \"debug\"\n"
	const bad = "listn = \"x\"\nmax_waiters = \"a\"\nclient_tokens = [\"a secret with spaces\"]\n\n[tls]\ncert = \"nofile\"\n"
	const warns = "client_tokens = [\"short\"]\n[trace]\nsample_ratio = 0.5\n"
	const node = "advertise = \"a.example:5225\"\n[cluster]\nnode_id = \"a\"\ndata_dir = \"/var/lib/ticketing\"\n"
	const member = node + "members = [{id=\"a\",raft=\"a.example:5226\",client=\"a.example:5225\"},{id=\"b\",raft=\"b.example:5226\",client=\"b.example:5225\"}]\n"
	for _, c := range []struct{ name, content string }{{"good", good}, {"bad", bad}, {"warns", warns}, {"cluster", member}, {"joining", node}} {
		for _, form := range []string{"text", "json"} {
			t.Run(c.name+"-"+form, func(t *testing.T) {
				file := clitest.WriteFile(t, "ticketing.toml", c.content)
				args := []string{"check-config", file}
				if form == "json" {
					args = append(args, "--json")
				}
				got := strings.ReplaceAll(clitest.Run(t, nil, args...).String(), file, "ticketing.toml")
				if strings.Contains(got, "secret with") || strings.Contains(got, "short\"") {
					t.Error("a secret is printed")
				}
				clitest.Golden(t, "check-config/"+c.name+"-"+form, got)
			})
		}
	}
}

func TestCheckConfigReadsTheEnvironmentOnlyWithTheFlag(t *testing.T) {
	file := clitest.WriteFile(t, "ticketing.toml", "log_level = \"info\"\n")
	env := []string{"TICKETING_LOG_LEVEL=loud"}
	if r := clitest.Run(t, env, "check-config", file); r.Code != exitcode.OK {
		t.Errorf("without --env: %v", r)
	}
	if r := clitest.Run(t, env, "check-config", file, "--env"); r.Code != exitcode.Error || !strings.Contains(r.Stderr, "TICKETING_LOG_LEVEL") {
		t.Errorf("with --env: %v", r)
	}
}
