package lockcli

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// If an error matches several of the client's errors, the exit code is that of the most important one.
func TestExitCodeOfEveryError(t *testing.T) {
	for _, c := range []struct {
		errs      []error
		exit, run int
	}{
		{[]error{client.ErrHeld}, 3, 120},
		{[]error{client.ErrTimeout}, 3, 121},
		{[]error{client.ErrBusy}, 4, 121},
		{[]error{client.ErrIndeterminate}, 5, 121},
		{[]error{client.ErrNotCurrent}, 6, 123},
		{[]error{client.ErrUnsupportedDuration}, 2, 124},
		{[]error{client.ErrInvalidKey}, 2, 124},
		{[]error{client.ErrConfig}, 2, 124},
		{[]error{client.ErrInsufficientLease}, 1, 124},
		{[]error{client.ErrAuthFailed}, 1, 124},
		{[]error{client.ErrNotConnected}, 1, 121},
		{[]error{client.ErrClientCapacity}, 1, 124},
		{[]error{client.ErrCancelled}, 1, 124},
		{[]error{client.ErrClosed}, 1, 124},
		{[]error{client.ErrProtocol}, 1, 124},
		{[]error{errors.New("something else")}, 1, 124},
		{[]error{client.ErrTimeout, client.ErrNotConnected}, 1, 121},
		{[]error{client.ErrTimeout, client.ErrAuthFailed}, 1, 124},
		{[]error{client.ErrTimeout, client.ErrIndeterminate}, 5, 121},
		{[]error{client.ErrProtocol, client.ErrIndeterminate}, 5, 121},
		{[]error{client.ErrCancelled, client.ErrIndeterminate}, 5, 121},
	} {
		err := fmt.Errorf("acquire: %w", errors.Join(c.errs...))
		ctx := context.Background()
		if f := AcquireFault(ctx, err); f.Exit != c.exit {
			t.Errorf("acquire: %v: exit code %d, want %d", c.errs, f.Exit, c.exit)
		}
		if f := ReleaseFault(ctx, err); f.Exit != c.exit {
			t.Errorf("release: %v: exit code %d, want %d", c.errs, f.Exit, c.exit)
		}
		if f := RunFault(ctx, err); f.Exit != c.run {
			t.Errorf("run: %v: exit code %d, want %d", c.errs, f.Exit, c.run)
		}
	}
}

// After a signal, the exit code is 128 plus its number. But if acquire doesn't know whether it got the
// lock, the caller must know that. For run it doesn't matter, because the command was not started.
func TestExitCodeOfASignal(t *testing.T) {
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(signals.Interrupted{Signal: syscall.SIGTERM})
	if f := AcquireFault(ctx, client.ErrCancelled); f.Exit != 143 {
		t.Errorf("cancelled by TERM: exit code %d, want 143", f.Exit)
	}
	if f := AcquireFault(ctx, client.ErrIndeterminate); f.Exit != 5 {
		t.Errorf("unknown after TERM: exit code %d, want 5", f.Exit)
	}
	if f := RunFault(ctx, client.ErrIndeterminate); f.Exit != 143 {
		t.Errorf("run, unknown after TERM: exit code %d, want 143", f.Exit)
	}
}

// Each error of the client library needs a row in outcomes.
func TestEveryClientErrorHasAnOutcome(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), clitest.Path("client/errors.go"), nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	ast.Inspect(file, func(node ast.Node) bool {
		if v, ok := node.(*ast.ValueSpec); ok && strings.HasPrefix(v.Names[0].Name, "Err") {
			n++
		}
		return true
	})
	if n != len(outcomes) {
		t.Errorf("client has %d errors, but outcomes has %d rows", n, len(outcomes))
	}
	seen := map[error]bool{}
	kinds := map[string]bool{}
	for _, o := range outcomes {
		if seen[o.Err] || kinds[o.Kind] {
			t.Errorf("%s: duplicate row", o.Kind)
		}
		seen[o.Err], kinds[o.Kind] = true, true
		if o.Acquire.Means == "" || o.Acquire.Todo == "" {
			t.Errorf("%s: missing advice", o.Kind)
		}
	}
}

// The tables in the help and the documents have all exit codes that outcomes uses.
func TestExitCodeTables(t *testing.T) {
	numbers := func(codes []exitcode.Meaning) map[int]bool {
		m := map[int]bool{}
		for _, c := range codes {
			if n, err := strconv.Atoi(c.Code); err == nil {
				m[n] = true
			}
		}
		return m
	}
	plain, ofRun := numbers(exitcode.OfOthers), numbers(exitcode.OfRun)
	for _, o := range append(outcomes, unknownError) {
		if !plain[o.Exit] {
			t.Errorf("%s: exit code %d is not documented", o.Kind, o.Exit)
		}
		if !ofRun[o.run] {
			t.Errorf("%s: exit code %d of run is not documented", o.Kind, o.run)
		}
	}
	for n := range ofRun {
		if n < 120 || n > 125 {
			t.Errorf("run: exit code %d is not between 120 and 125", n)
		}
	}
	if !ofRun[exitcode.RunNotStarted] || len(ofRun) != 6 {
		t.Errorf("run: got exit codes %v, want 120 to 125", ofRun)
	}
}

func TestErrorMessages(t *testing.T) {
	var b strings.Builder
	for _, o := range outcomes {
		err := fmt.Errorf("acquire %q: %w", "order-42", o.Err)
		AcquireFault(context.Background(), err).Print(&b, "ticketing acquire")
		if o.release != (cli.Advice{}) {
			ReleaseFault(context.Background(), fmt.Errorf("release %q: %w", "order-42", o.Err)).Print(&b, "ticketing release")
			RenewFault(context.Background(), fmt.Errorf("renew %q: %w", "order-42", o.Err)).Print(&b, "ticketing renew")
		}
		b.WriteString("\n")
	}
	clitest.Golden(t, "errors", b.String())
}
