package toolscmd

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/toolscmd/bench"
)

// printBench prints the result as text.
func printBench(w io.Writer, r bench.Result) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "workers\t%d\n", r.Workers)
	fmt.Fprintf(t, "keys\t%d\n", r.Keys)
	fmt.Fprintf(t, "connections\t%d\n", r.Connections)
	fmt.Fprintf(t, "pipeline\t%d\n", r.Pipeline)
	fmt.Fprintf(t, "time\t%s\n", time.Duration(r.Seconds*float64(time.Second)).Round(time.Millisecond))
	fmt.Fprintf(t, "pairs\t%d\n", r.Pairs)
	fmt.Fprintf(t, "pairs per second\t%d\n", r.PairsPerSecond)
	for _, q := range []struct {
		name  string
		value float64
	}{{"p50", r.Acquire.P50}, {"p99", r.Acquire.P99}, {"p99.9", r.Acquire.P999}, {"max", r.Acquire.Max}} {
		fmt.Fprintf(t, "acquire %s\t%.0f µs\n", q.name, q.value)
	}
	if len(r.Errors) == 0 {
		fmt.Fprintf(t, "errors\tnone\n")
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Errors)) {
		fmt.Fprintf(t, "errors: %s\t%d\n", kind, r.Errors[kind])
	}
	fmt.Fprintf(t, "double grants\t%d\n", r.DoubleGrants)
	fmt.Fprintf(t, "non-increasing tokens\t%d\n", r.FallingTokens)
	return cli.Printed(t.Flush())
}

// benchFault returns an error if a lock was granted twice, a fencing token did not increase, or nothing was
// measured.
func benchFault(r bench.Result) error {
	switch {
	case r.DoubleGrants > 0 || r.FallingTokens > 0:
		return cli.NewFault(exitcode.Error, fmt.Errorf("mutual exclusion violated: %d double grants, %d non-increasing tokens", r.DoubleGrants, r.FallingTokens),
			"Two workers held the same lock at the same time, or a fencing token did not increase.", "This is expected if a server without a data directory was restarted, or if an admin force-released a lock. Otherwise, please report it as a bug.")
	case r.Pairs == 0:
		return cli.NewFault(exitcode.Error, errors.New("no pair succeeded"),
			"Nothing was measured.", "See the errors above. If the server has namespaces, choose keys in yours with --prefix.")
	}
	return nil
}
