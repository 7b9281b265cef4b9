package inspectcmd

import (
	"context"
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

func newProfile(p *cli.Program) *cobra.Command {
	var (
		when timeRange
		file string
	)
	cmd := &cobra.Command{
		Use:   "profile [PATTERN]",
		Short: "Show which locks are slow or failing, and who causes it",
		Args:  cli.OptionalArg("PATTERN"),
	}
	fs := cmd.Flags()
	when.add(fs)
	cli.TextVar(fs, &file, "pprof", "FILE", "also write the profile to FILE, for go tool pprof")
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		query, err := when.query(p.Stderr)
		if err != nil {
			return cli.UsageFault(cmd, err)
		}
		var all apitypes.Contention
		if err := c.Get(ctx, "/contention", query, &all); err != nil {
			return err
		}
		pattern := cmd.Flags().Arg(0)
		if pattern != "" {
			query.Set("pattern", pattern)
		}
		counts := new(requests.Report)
		if err := c.Get(ctx, "/contention/requests", query, counts); err != nil {
			return err
		}
		waiting := &all
		if pattern != "" {
			query.Set("pattern", counts.Pattern)
			waiting = new(apitypes.Contention)
			if err := c.Get(ctx, "/contention", query, waiting); err != nil {
				return err
			}
		}
		problems := new(problemList)
		if !c.AsJSON {
			problems = askLockProblems(ctx, c.Remote, query, pattern)
		}
		text := profileText(waiting, counts, problems, pattern)
		if file != "" {
			if err := writePprof(file, &all); err != nil {
				return err
			}
			text += fmt.Sprintf("\nWrote %s. Open it with \"go tool pprof -top\", or with -http for a flame graph.\n", cli.Printable(file))
		}
		return c.Show(wholeProfile{all, counts}, text)
	})
}

// wholeProfile is the output of profile --json.
type wholeProfile struct {
	apitypes.Contention
	Requests *requests.Report `json:"requests,omitempty"`
}

// askLockProblems returns the rows that the console's page Requests has for a pattern, or for all keys.
func askLockProblems(ctx context.Context, r *admincli.Remote, query url.Values, pattern string) *problemList {
	query.Set("only", "locks")
	if pattern != "" {
		query.Set("pattern", pattern)
	}
	return askProblems(ctx, r, query)
}
