package runcmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// The same holds for the release at the end of a run, which then keeps the exit code of its command.
func TestRepeatedReleaseKeepsTheExitCodeOfTheCommand(t *testing.T) {
	both := fmt.Errorf("release: %w: %w", client.ErrNotCurrent, client.ErrIndeterminate)
	r := &runner{key: "k"}
	err := r.ended(true, 7, both)
	var e *cli.ExitCodeError
	if !errors.As(err, &e) || e.Code != 7 || e.Warning == nil {
		t.Errorf("run: got %v, want exit code 7 with a warning", err)
	}
	var f *cli.Fault
	if err := r.ended(true, 0, client.ErrNotCurrent); !errors.As(err, &f) || f.Exit != exitcode.RunLost {
		t.Errorf("run after a lost lock: got %v, want exit code %d", err, exitcode.RunLost)
	}
}

func TestAnAdminIsBlamedOnlyIfTheServerSaysSo(t *testing.T) {
	for cause, want := range map[error]string{
		clienthook.ErrForced:  "an admin released",
		client.ErrGracePeriod: "grace period after a crash",
		client.ErrNotCurrent:  "no longer has it",
	} {
		for _, domain := range []client.Domain{0, client.DomainCluster} {
			r := &runner{p: clitest.NewProgram(), key: "k", domain: domain}
			f := r.endedByRun(supervisor.End{Started: true, Cause: supervisor.Forgotten}, cause)
			text := f.Error() + f.Means + f.Todo
			if !strings.Contains(text, want) || strings.Contains(text, "admin") != (cause == clienthook.ErrForced) {
				t.Errorf("%v: got %s", cause, text)
			}
		}
	}
}

func TestErrorListsFewProcesses(t *testing.T) {
	pids := make([]int, 1000)
	if text := unkillableFault(pids, cli.Advice{}).Error(); !strings.Contains(text, "and 990 more") || len(text) > 200 {
		t.Errorf("got %q", text)
	}
}
