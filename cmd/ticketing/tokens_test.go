package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestAMissingClientTokenIsNotCalledRejected(t *testing.T) {
	s := clitest.StartServerWith(t, []string{"TICKETING_CLIENT_TOKENS=a-long-enough-client-token"})
	for _, line := range []string{
		"acquire k --lease 30s", "renew k 7", "release k 7", "holder k", "bench --count 1", "run k -- true", "run k --watch-only -- true",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			const missing = "the server requires a client token, but none is set"
			r := clitest.Run(t, []string{"TICKETING_ADDR=" + s.Addr}, strings.Fields(line)...)
			if !strings.Contains(r.Stderr, missing) || strings.Contains(r.Stderr, "rejected") {
				t.Errorf("without a token: %v", r)
			}
			r = clitest.Run(t, []string{"TICKETING_ADDR=" + s.Addr, "TICKETING_TOKEN=wrong"}, strings.Fields(line)...)
			if !strings.Contains(r.Stderr, "authentication failed") || strings.Contains(r.Stderr, "requires") {
				t.Errorf("with a wrong token: %v", r)
			}
		})
	}
}

func TestAnUnknownFencingTokenMayBeATypoOrLostData(t *testing.T) {
	for name, flags := range map[string][]string{"in memory": nil, "on disk": {"--data-dir", t.TempDir()}} {
		s := clitest.StartServer(t, flags...)
		mistyped := clitest.AcquireToken(t, s.Env(), "k") + "0"
		for _, command := range []string{"renew", "release"} {
			r := clitest.Run(t, s.Env(), command, "k", mistyped)
			namesBoth := strings.Contains(r.Stderr, "the fencing token has a typo, or the server has lost its data")
			if r.Code != exitcode.NotCurrent || !namesBoth || strings.Contains(r.Stderr, "lock is lost") {
				t.Errorf("%s: %s: %v", name, command, r)
			}
		}
		clitest.WantHeld(t, s, "k")

		r := clitest.Run(t, s.OperatorEnv(), "status")
		for _, want := range []string{"WARNING: lost grants", "a fencing token with a typo", "the server has lost"} {
			if !strings.Contains(r.Stdout, want) {
				t.Errorf("%s: status lacks %q: %v", name, want, r)
			}
		}
	}
}
