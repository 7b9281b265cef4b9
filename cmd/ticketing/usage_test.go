package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client/clienttest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// An invalid command line changes nothing, and the error says what to do.
func TestUsageErrors(t *testing.T) {
	for _, c := range []struct {
		name string
		args string
	}{
		{"unknown-command", "aquire"},
		{"stop-without-group", "stop backup"},
		{"stop-in-wrong-group", "jobs stop backup"},
		{"pause-in-wrong-group", "locks pause backup --for 2h"},
		{"problems", "problems --since 2h"},
		{"unknown-flag", "acquire k --lese 3s"},
		{"acquire-without-key", "acquire"},
		{"acquire-without-duration", "acquire order-42"},
		{"acquire-for-too-long", "acquire k --for 8d"},
		{"acquire-bad-duration", "acquire k --lease 30s --wait 5"},
		{"acquire-two-tokens", "acquire k --lease 30s --token a --token-file b"},
		{"acquire-ca-and-no-check", "acquire k --lease 30s --ca f --insecure-skip-verify"},
		{"acquire-cert-without-key", "acquire k --lease 30s --tls --cert f"},
		{"acquire-cert-without-tls", "acquire k --lease 30s --cert f --key f"},
		{"release-without-token", "release k"},
		{"release-bad-token", "release k seven"},
		{"release-token-zero", "release k 0"},
		{"run-without-command", "run k"},
		{"run-without-dashes", "run k sleep 1"},
		{"run-two-keys", "run k l -- true"},
		{"run-try-and-wait", "run k --try --wait 3s -- true"},
		{"run-lease-too-long", "run k --lease 1h -- true"},
		{"run-bad-wait", "run k --wait long -- true"},
		{"run-cooldown-too-long", "run k --try --cooldown 8d -- true"},
		{"run-minimum-too-long", "run k --minimum 8d -- true"},
		{"release-cooldown-too-long", "release k 1 --cooldown 8d"},
		{"run-cooldown-and-long-wait", "run k --cooldown 1m -- true"},
		{"acquire-try-and-wait", "acquire k --lease 30s --try --wait 3s"},
		{"renew-without-token", "renew k"},
		{"run-kill-after-negative", "run k --kill-after -1s -- true"},
		{"run-no-such-command", "run k -- no-such-command-anywhere"},
		{"bench-faults", "bench --workers 0 --keys -1 --connections 9999 --duration 0s"},
		{"bench-too-many-loops", "bench --workers 65536 --pipeline 2"},
		{"bench-count-and-duration", "bench --count 5 --duration 3s"},
		{"version-with-argument", "version now"},
		{"members-unknown-command", "members lst"},
		{"members-list-two-ways", "members list --config f --node a:1"},
		{"members-list-cert-without-node", "members list --cert f"},
		{"members-list-cert-alone", "members list --node a:1 --cert f"},
		{"members-list-no-port", "members list --node a"},
		{"members-list-with-argument", "members list a"},
		{"members-add-without-id", "members add --raft d:1"},
		{"members-add-one-address", "members add d --raft d:1"},
		{"members-add-faults", "members add d/d --raft :5226 --client d"},
		{"locks-release-without-token", "locks release k --node a:1"},
		{"locks-release-bad-token", "locks release k --token 7x --node a:1"},
		{"members-remove-two", "members remove a b"},
		{"members-transfer-leader-two", "members transfer-leader a b"},
		{"snapshot-save-without-file", "snapshot save"},
		{"snapshot-restore-wrong-words", "snapshot restore f --without-grace-period=yes --node a:1"},
		{"snapshot-restore-no-file", "snapshot restore no-such-file --node a:1"},
		{"recover-without-peers", "recover"},
		{"recover-without-config", "recover --peers f"},
		{"recover-wrong-words", "recover --peers f --without-grace-period=true"},
		{"generate-without-command", "generate"},
		{"generate-unknown-command", "generate token"},
		{"generate-web-for-others", "generate --web --listen 0.0.0.0:5281"},
		{"generate-init-faults", "generate init --name Orders --host a:5225 --target windows --admin alice=root --client a_b! --out none.toml"},
		{"generate-init-counts", "generate init --nodes 3 --host a --out none.toml"},
		{"generate-init-plain", "generate init --tls off --host a.example.com --out none.toml"},
		{"generate-render-no-file", "generate render no-such-file.toml"},
		{"generate-verify-no-folder", "generate verify no-such-folder"},
		{"generate-verify-no-bundle", "generate verify testdata"},
		{"generate-add-node-no-bundle", "generate add-node testdata --id d --host d"},
		{"generate-rotate-token-one", "generate rotate-token orders"},
		{"serve-with-argument", "serve now"},
		{"serve-token-as-argument", "serve --client-tokens secret-of-mine"},
		{"serve-faults", "serve --max-waiters many --log-format xml --listen nowhere"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := inProcess(t, strings.Fields(c.args)...)
			if strings.Contains(r.String(), "secret-of-mine") {
				t.Error("a secret is printed")
			}
			clitest.Golden(t, "usage/"+c.name, r.String())
		})
	}
}

// The guard is an internal part of run, which has already warned of unknown variables.
func TestTheGuardReportsErrorsAsRun(t *testing.T) {
	r := clitest.Run(t, []string{"TICKETING_MISSPELLED=1"}, "guard")
	if r.Code != exitcode.RunError || !strings.HasPrefix(r.Stderr, "ticketing run: ") || strings.Count(r.Stderr, "\n") != 2 {
		t.Errorf("got %v, want only an error of run with its advice", r)
	}
}

func TestAMistypedFlagGetsASuggestion(t *testing.T) {
	for line, want := range map[string]string{
		"run k --shedule @daily -- true":              "did you mean --schedule?",
		"run k --watch-only --shedule @daily -- true": "did you mean --schedule?",
		"run k -schedule @daily -- true":              "did you mean --schedule?",
		"run k --sched=@daily -- true":                "did you mean --schedule?",
		"acquire k --address a:1":                     "did you mean --addr?",
		"acquire k --token_file f":                    "did you mean --token-file?",
		"status --JSON":                               "did you mean --json?",
		"serve --datadir d":                           "did you mean --data-dir?",
		"locks list --contented":                      "did you mean --contended?",
		"status --version":                            `run "ticketing --version"`,
		"-v":                                          `run "ticketing --version"`,
		"--verison":                                   `run "ticketing --version"`,
		"acquire k -v":                                "in -v\n",
		"run k rsync -v":                              `put "--" before that command`,
		"run k curl --address a":                      `put "--" before that command`,
		"status --xyzzy":                              "unknown flag: --xyzzy\n",
	} {
		if r := clitest.Run(t, nil, strings.Fields(line)...); !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: got %v, want %q", line, r, want)
		}
	}
}

func TestTheErrorForAnInvalidKeyHasNoAdviceForGoProgrammers(t *testing.T) {
	_, server := clienttest.Start(t)
	for command, rest := range map[string][]string{"acquire": {"--lease=30s"}, "holder": nil, "release": {"7"}, "renew": {"7"}, "run": {"--", "true"}} {
		got := inProcess(t, append([]string{command, "a b", "--addr", server.Addr()}, rest...)...).String()
		if !strings.Contains(got, "1 to 128 bytes") || strings.Contains(got, "KeyFor") {
			t.Errorf("%s: %s", command, got)
		}
	}
}

func TestTheHelpOfALikelyGuessIsThatOfTheRightCommand(t *testing.T) {
	var stdout, stderr strings.Builder
	code := execute(t.Context(), &cli.Program{Stdout: &stdout, Stderr: &stderr}, []string{"help", "problems"})
	if code != 0 || !strings.Contains(stdout.String(), "ticketing status --since") || !strings.Contains(stderr.String(), "no such command") {
		t.Errorf("got %d, %s%s", code, &stdout, &stderr)
	}
}
