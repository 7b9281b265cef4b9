package lockcli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

// If the first attempt of a release got no response, it may have released the lock. So the message must not
// claim that another client had the lock.
func TestRepeatedReleaseReportsNoOtherHolder(t *testing.T) {
	both := fmt.Errorf("release: %w: %w", client.ErrNotCurrent, client.ErrIndeterminate)
	if f := ReleaseFault(t.Context(), both); f.Exit != exitcode.Indeterminate || strings.Contains(f.Means, "nother holder") {
		t.Errorf("release: got %+v", f)
	}
}

// The wrong clock can be the server's, or that of a machine that has left a future time in the job's record.
func TestAClockErrorIsNotBlamedOnThisMachine(t *testing.T) {
	f := RunFault(t.Context(), fmt.Errorf("%w: the job's record has a time in the future", client.ErrClock))
	if f.Exit != exitcode.RunError || !strings.Contains(f.Todo, "the servers and of all hosts") {
		t.Errorf("exit code %d, advice %q", f.Exit, f.Todo)
	}
}

func TestALockThatAGracePeriodEndsSaysSo(t *testing.T) {
	err := fmt.Errorf("%w: %w", client.ErrNotCurrent, client.ErrGracePeriod)
	ctx := t.Context()
	for _, f := range []*cli.Fault{AcquireFault(ctx, err), RenewFault(ctx, err), ReleaseFault(ctx, err)} {
		if f.Exit != exitcode.NotCurrent || !strings.Contains(f.Means, "grace period") {
			t.Errorf("got %d and %+v", f.Exit, f.Advice)
		}
	}
}
