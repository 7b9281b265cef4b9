package lockscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

func newLocks(p *cli.Program) *cobra.Command {
	locks := cli.Group("locks", "List, show, stop and release the locks of other clients",
		newLocksList(p), newLocksShow(p), newLocksUsage(p), newLocksStop(p), newLocksRelease(p),
		newLocksReleaseAll(p), newLocksEndCooldown(p), newLocksDropWaiter(p))
	return cli.ListByDefault(locks, newLocksList(p))
}

// keyPage is the number of keys in a request. The API allows no more.
const keyPage = "500"

func newLocksList(p *cli.Program) *cobra.Command {
	var (
		match                          string
		held, cooling, contended, past bool
	)
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the keys that are held, cooling down or waited for",
		Args:  cli.ExactArgs(),
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &match, "match", "TEXT", "list only keys that contain TEXT, which can also be a pattern with * and ?")
	fs.BoolVar(&held, "held", false, "list only keys that are held")
	fs.BoolVar(&cooling, "cooling", false, "list only keys that are in a cooldown")
	fs.BoolVar(&contended, "contended", false, "list only keys that have waiters")
	fs.BoolVar(&past, "past", false, "list the keys that were used in the past or belong to jobs, instead of those in use")
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		query := url.Values{"limit": {keyPage}, "q": {match}}
		if strings.ContainsAny(match, "*?") {
			query.Set("match", "glob")
		}
		for name, set := range map[string]bool{"held": held, "cooling": cooling, "contended": contended} {
			if set && past {
				return cli.UsageFault(cmd, errors.New("--past can't be combined with --held, --cooling or --contended"))
			}
			if set {
				query.Set(name, "1")
			}
		}
		if past {
			var found apitypes.Search
			if err := c.Get(ctx, "/search", query, &found); err != nil {
				return err
			}
			return c.Show(found, pastKeysText(&found))
		}
		all, err := listKeys(ctx, c.Remote, query)
		if err != nil {
			return err
		}
		var b strings.Builder
		view.PrintKeys(&b, "KEY", all.Rows)
		fmt.Fprintf(&b, "\n%d of %d keys", len(all.Rows), all.Total)
		return c.Show(all, b.String())
	})
}

// pastKeysText returns the output of locks list --past without --json.
func pastKeysText(found *apitypes.Search) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "KEY\tLAST USED\tLAST HOLDER\tRESULT")
	for _, k := range found.Keys {
		holder, result := "-", "-"
		if g := k.Last; g != nil {
			holder, result = cmp.Or(g.Client, g.Address), strings.Join(append([]string{g.End}, view.GrantFacts(&g.Details)...), ", ")
		}
		fmt.Fprintf(t, "%s\t%s ago\t%s\t%s\n", cli.Printable(k.Key), view.Measured(k.Ago), view.Shortened(cli.Printable(holder), view.MaxClient), cli.Printable(result))
	}
	t.Flush()
	fmt.Fprintf(&b, "\n%d of %d matching keys", len(found.Keys), found.Matched)
	return b.String()
}

// listKeys reads all pages of a list of keys.
func listKeys(ctx context.Context, r *admincli.Remote, query url.Values) (apitypes.KeyList, error) {
	all := apitypes.KeyList{Rows: []table.Form{}}
	for {
		var page apitypes.KeyList
		if err := r.Get(ctx, "/keys", query, &page); err != nil {
			return all, err
		}
		all.Rows = append(all.Rows, page.Rows...)
		all.Total, all.Matched = page.Total, page.Matched
		if page.Next == "" || len(page.Rows) == 0 {
			return all, nil
		}
		query.Set("after", page.Next)
	}
}

func newLocksEndCooldown(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "end-cooldown KEY",
		Short: "End a key's cooldown early",
		Args:  cli.ExactArgs("KEY"),
	}, admincli.Change{
		Action: "end-cooldown",
		Fields: func(args []string) (admincli.Fields, error) { return admincli.Fields{"key": args[0]}, nil },
		Done:   `ended the cooldown of "{key}"`,
	})
}

func newLocksDropWaiter(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "drop-waiter KEY WAITER",
		Short: "Remove a waiter from a lock's queue",
		Args:  cli.ExactArgs("KEY", "WAITER"),
	}, admincli.Change{
		Action: "drop-waiter",
		Fields: func(args []string) (admincli.Fields, error) {
			return admincli.Fields{"key": args[0], "waiter": args[1]}, nil
		},
		Done: `removed waiter {waiter} of "{key}"`,
	})
}
