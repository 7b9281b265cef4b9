package runcmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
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

func TestErrorListsFewProcesses(t *testing.T) {
	pids := make([]int, 1000)
	if text := unkillableFault(pids, cli.Advice{}).Error(); !strings.Contains(text, "and 990 more") || len(text) > 200 {
		t.Errorf("got %q", text)
	}
}
