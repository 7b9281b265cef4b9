package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
)

func newLocksReleaseAll(p *program) *cobra.Command {
	var (
		prefix, client, token string
		cooldowns             bool
	)
	cmd := &cobra.Command{
		Use:   "release-all",
		Short: "Release all locks of a client or a prefix by force, after a preview",
		Args:  exactArgs(),
	}
	fs := cmd.Flags()
	textVar(fs, &prefix, "prefix", "TEXT", "only keys that start with TEXT")
	textVar(fs, &client, "client", "NAME", "only locks of this client")
	textVar(fs, &token, "up-to-token", "N", "release the locks with fencing tokens up to N, as in the preview")
	fs.BoolVar(&cooldowns, "cooldowns", false, "also end the cooldowns in the prefix, so their jobs can run again")
	notBoth(cmd, "client", "cooldowns")
	reason := reasonFlag(cmd)
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		// An unset shell variable must not widen the selection.
		if prefix+client == "" || fs.Changed("prefix") && prefix == "" || fs.Changed("client") && client == "" {
			return usageFault(cmd, errors.New(`missing or empty --prefix or --client: "ticketing locks usage" lists them`))
		}
		of := fields{"prefix": prefix, "client": client}
		if cooldowns {
			of["cooldowns"] = "1"
		}
		if !fs.Changed("up-to-token") {
			return previewRelease(ctx, c, of)
		}
		if _, err := parseToken(token); err != nil {
			return usageFault(cmd, fmt.Errorf("invalid --up-to-token %q: leave it out for a preview, which prints it", token))
		}
		of["up_to_token"], of["reason"] = token, reason()
		return releasePreviewed(ctx, c, of)
	})
}

func previewRelease(ctx context.Context, c *call, of fields) error {
	query := url.Values{}
	for name, value := range of {
		query.Set(name, value)
	}
	var p api.ReleasePreview
	if err := c.Get(ctx, "/release-preview", query, &p); err != nil {
		return err
	}
	if p.Total == 0 && p.Excluded > 0 {
		return c.show(p, "no locks match in the namespaces that you manage"+excludedText(p.Excluded))
	}
	if p.Total == 0 {
		return c.show(p, `no locks match: "ticketing locks usage" lists clients and prefixes`)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "matching locks: %d held%s%s\n", p.Total-p.Cooling, coolingText(p.Cooling), excludedText(p.Excluded))
	if p.Renewed > 0 {
		fmt.Fprintf(&b, "WARNING: holders have renewed %d of them, and are probably still working\n", p.Renewed)
	}
	printUsage(&b, "LOCKS", p.UsageSummary)
	fmt.Fprintf(&b, "\nNothing was released. Stop the holders, then repeat the command with: --up-to-token %s", printable(p.UpToToken))
	return c.show(p, b.String())
}

// excludedText returns a further line about the locks that the user may not release, or "".
func excludedText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("\nlocks that stay, because you don't manage their namespaces: %d", n)
}

// releasePreviewed repeats the action until no locks remain. Each request has a time limit.
func releasePreviewed(ctx context.Context, c *call, of fields) error {
	body, err := json.Marshal(of)
	if err != nil {
		return err
	}
	request := adminclient.Request{Path: "/actions/release-all", Body: body, Change: true, Timeout: adminclient.RequestTimeout}
	for total := 0; ; {
		var r api.ReleasedAll
		if err := c.Ask(ctx, &request, adminclient.Decode(&r)); err != nil {
			return err
		}
		if total += r.Released; r.Remaining == 0 {
			if total == 0 && r.Excluded == 0 {
				return c.show(r, "nothing was released: no matching lock has a token up to "+of["up_to_token"]+". To see newer ones, leave out --up-to-token")
			}
			r.Released = total
			return c.show(r, fmt.Sprintf("released locks: %d%s", total, excludedText(r.Excluded)))
		}
		fmt.Fprintf(c.cmd.ErrOrStderr(), "released %d locks so far, %d remain\n", total, r.Remaining)
	}
}
