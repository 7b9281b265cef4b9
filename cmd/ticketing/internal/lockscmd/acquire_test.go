package lockscmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestClientFileExcludesOtherSettings(t *testing.T) {
	t.Parallel()
	const file = "TICKETING_CLIENT_FILE=missing.json"
	refused := func(env []string, args, first, second string) {
		t.Helper()
		r := clitest.Run(t, env, strings.Fields("acquire k --lease 30s "+args)...)
		if r.Code == exitcode.OK || !strings.Contains(r.Stderr, first+" and "+second+" cannot") || strings.Contains(r.String(), "s3cret") {
			t.Errorf("%q %s: %v", env, args, r)
		}
	}
	for _, flag := range []string{"--token s3cret", "--token-file f", "--tls", "--ca f", "--cert f", "--key f", "--insecure-skip-verify"} {
		name := strings.Fields(flag)[0]
		refused(nil, "--client-file missing.json "+flag, "--client-file", name)
		refused([]string{file}, flag, "TICKETING_CLIENT_FILE", name)
	}
	refused(nil, "--client-file missing.json --addr 127.0.0.1:1", "--client-file", "--addr")
	for _, name := range []string{"ADDR", "URL", "TOKEN", "TOKEN_FILE", "CA", "CLIENT_CERT", "CLIENT_KEY"} {
		refused([]string{file, cli.EnvPrefix + name + "=s3cret"}, "", "TICKETING_CLIENT_FILE", cli.EnvPrefix+name)
	}
}

// All users of a machine can see command lines. So --token prints a warning, which doesn't contain the
// token.
func TestTokenOnTheCommandLinePrintsAWarning(t *testing.T) {
	r := clitest.Run(t, nil, "acquire", "bad key", "--lease=30s", "--token", "my-secret")
	if !strings.Contains(r.Stderr, "warning: --token") || strings.Contains(r.String(), "my-secret") {
		t.Errorf("--token: %v", r)
	}
	if r := clitest.Run(t, []string{"TICKETING_TOKEN=my-secret"}, "acquire", "bad key", "--lease=30s"); strings.Contains(r.Stderr, "warning") {
		t.Errorf("token from the environment: %v", r)
	}
}

func TestKeyWithAnInvisibleEdgeGetsAWarning(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{"\ufeffjob": "U+FEFF", "job\u00a0": "U+00A0", "job\t": "U+0009", "jö\u200db": ""} {
		for _, args := range [][]string{{"acquire", "--lease=30s"}, {"holder"}, {"release", "1"}, {"renew", "1"}, {"run", "--", "true"}} {
			line := append([]string{args[0], "--client-file=missing.json", key}, args[1:]...)
			r := clitest.Run(t, nil, line...)
			if strings.Contains(r.Stderr, "another lock") != (want != "") || !strings.Contains(r.Stderr, want) {
				t.Errorf("%q: %v", line, r)
			}
		}
	}
}
