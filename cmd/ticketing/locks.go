package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/table"
)

func newLocks(p *program) *cobra.Command {
	return group("locks", "List, show, stop and release the locks of other clients",
		newLocksList(p), newLocksShow(p), newLocksUsage(p), newLocksStop(p), newLocksRelease(p),
		newLocksReleaseAll(p), newLocksEndCooldown(p), newLocksDropWaiter(p))
}

// keyPage is the number of keys in a request. The API allows no more.
const keyPage = "500"

func newLocksList(p *program) *cobra.Command {
	var (
		match                          string
		held, cooling, contended, past bool
	)
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the keys that are held, cooling down or waited for",
		Args:  exactArgs(),
	}
	fs := cmd.Flags()
	textVar(fs, &match, "match", "TEXT", "only keys that contain TEXT, or match it as a pattern with * and ?")
	fs.BoolVar(&held, "held", false, "only held keys")
	fs.BoolVar(&cooling, "cooling", false, "only keys that are cooling down")
	fs.BoolVar(&contended, "contended", false, "only keys with waiters")
	fs.BoolVar(&past, "past", false, "list the keys of the history and of jobs instead")
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		query := url.Values{"limit": {keyPage}, "q": {match}}
		if strings.ContainsAny(match, "*?") {
			query.Set("match", "glob")
		}
		for name, set := range map[string]bool{"held": held, "cooling": cooling, "contended": contended} {
			if set && past {
				return usageFault(cmd, errors.New("--past can't be combined with --held, --cooling or --contended"))
			}
			if set {
				query.Set(name, "1")
			}
		}
		if past {
			var found api.Search
			if err := c.Get(ctx, "/search", query, &found); err != nil {
				return err
			}
			return c.show(found, pastKeysText(&found))
		}
		all, err := listKeys(ctx, c.remote, query)
		if err != nil {
			return err
		}
		var b strings.Builder
		printKeys(&b, "KEY", all.Rows)
		fmt.Fprintf(&b, "\n%d of %d keys", len(all.Rows), all.Total)
		return c.show(all, b.String())
	})
}

// pastKeysText returns the output of locks list --past without --json.
func pastKeysText(found *api.Search) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "KEY\tLAST USED\tLAST HOLDER\tRESULT")
	for _, k := range found.Keys {
		holder, result := "-", "-"
		if g := k.Last; g != nil {
			holder, result = cmp.Or(g.Client, g.Address), strings.Join(append([]string{g.End}, grantFacts(&g.Details)...), ", ")
		}
		fmt.Fprintf(t, "%s\t%s ago\t%s\t%s\n", printable(k.Key), measured(k.Ago), shortened(printable(holder), maxClient), printable(result))
	}
	t.Flush()
	fmt.Fprintf(&b, "\n%d of %d matching keys", len(found.Keys), found.Matched)
	return b.String()
}

// listKeys reads all pages of a list of keys.
func listKeys(ctx context.Context, r *remote, query url.Values) (api.KeyList, error) {
	all := api.KeyList{Rows: []table.Form{}}
	for {
		var page api.KeyList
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

func newLocksRelease(p *program) *cobra.Command {
	var token string
	cmd := &cobra.Command{
		Use:   "release KEY --token N",
		Short: "Release a lock by force",
		Args:  exactArgs("KEY"),
	}
	textVar(cmd.Flags(), &token, "token", "N", "fencing token of the grant to end")
	return changeCommand(p, cmd, change{
		action: "force-release",
		fields: func(args []string) (fields, error) {
			if token == "" {
				return nil, errors.New("missing --token. To see it: " + commandFor("locks show", args[0]))
			}
			if _, err := parseToken(token); err != nil {
				return nil, fmt.Errorf("invalid --token %q: use the number that \"ticketing locks show\" prints", token)
			}
			return fields{"key": args[0], "token": token}, nil
		},
		done: `released "{key}", token {token}`,
	})
}

func newLocksEndCooldown(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "end-cooldown KEY",
		Short: "Make a key that is cooling down available now",
		Args:  exactArgs("KEY"),
	}, change{
		action: "end-cooldown",
		fields: func(args []string) (fields, error) { return fields{"key": args[0]}, nil },
		done:   `ended the cooldown of "{key}"`,
	})
}

func newLocksDropWaiter(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "drop-waiter KEY WAITER",
		Short: "Remove a waiter from the queue of a key",
		Args:  exactArgs("KEY", "WAITER"),
	}, change{
		action: "drop-waiter",
		fields: func(args []string) (fields, error) { return fields{"key": args[0], "waiter": args[1]}, nil },
		done:   `removed waiter {waiter} of "{key}"`,
	})
}
