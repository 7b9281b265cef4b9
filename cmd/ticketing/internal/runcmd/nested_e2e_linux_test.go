//go:build e2e

package runcmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestANestedSharedRunRunsAtOnceOrSaysWhyNot(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for key, c := range map[string]struct{ outer, inner, reason string }{
		"readers":      {"--shared", "--shared", ""},
		"free-slot":    {"--slots=2", "--slots=2", ""},
		"full":         {"--slots=2", "--slots=2 -- $0 run full --shared", "all 2 slots are taken"},
		"under-writer": {"--slots=1", "--shared", "wait for its own parent"},
		"upgrade":      {"--shared", "", "wait for its own parent"},
	} {
		r := runResult(t, s, key, c.outer, "--", "sh", "-c", "$0 run "+key+" "+c.inner+" -- echo ran", clitest.Binary)
		if c.reason == "" && r != (clitest.Result{Code: 0, Stdout: "ran\n", Stderr: ""}) {
			t.Errorf("%s: %v", key, r)
		}
		if c.reason != "" && (r.Code != exitcode.RunError || r.Stdout != "" || !strings.Contains(r.Stderr, c.reason)) {
			t.Errorf("%s: %v", key, r)
		}
	}
}

func TestANestedSharedRunDoesNotWaitBehindAWriter(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	reader := startRun(t, s, "k", "--shared", "--", "sh", "-c", "echo ready; while $0 run k --shared -- sleep 0.1; do :; done", clitest.Binary)
	reader.AwaitStdout("ready")
	writer := startRun(t, s, "k", "--", "true")
	reader.AwaitLog("another client waits for it and goes first")
	if code := writer.Wait(); code != 0 {
		t.Errorf("the writer's exit code is %d", code)
	}
}
