package lockscmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

func newLocksReleaseAll(p *cli.Program) *cobra.Command {
	var (
		prefix, client, token string
		cooldowns, now        bool
	)
	cmd := &cobra.Command{
		Use:   "release-all",
		Short: "Release all locks of a client or a prefix by force, after a preview",
		Args:  cli.ExactArgs(),
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &prefix, "prefix", "TEXT", "release only locks whose keys start with TEXT")
	cli.TextVar(fs, &client, "client", "NAME", "release only this client's locks")
	cli.TextVar(fs, &token, "up-to-token", "N",
		"really release the locks; N comes from the preview, and because each new lock gets a higher number, locks granted since then are kept")
	fs.BoolVar(&cooldowns, "cooldowns", false,
		"also end the cooldowns (waiting times after a run) of the keys under --prefix, so that their jobs can run again at once; not with --client")
	fs.BoolVar(&now, "now", false, "free the locks at once, even though their holders may still be working")
	cli.NotBoth(cmd, "client", "cooldowns")
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		// An unset shell variable must not widen the selection.
		if prefix+client == "" || fs.Changed("prefix") && prefix == "" || fs.Changed("client") && client == "" {
			return cli.UsageFault(cmd, errors.New(`missing or empty --prefix or --client: "ticketing locks usage" lists them`))
		}
		of := admincli.Fields{"prefix": prefix, "client": client}
		if cooldowns {
			of["cooldowns"] = "1"
		}
		if !fs.Changed("up-to-token") {
			return previewRelease(ctx, c, of)
		}
		if _, err := lockcli.ParseToken(token); err != nil {
			return cli.UsageFault(cmd, fmt.Errorf("invalid --up-to-token %q: leave it out for a preview, which prints it", token))
		}
		of["up_to_token"], of["reason"] = token, reason()
		return releasePreviewed(ctx, c, of, now)
	})
}

func previewRelease(ctx context.Context, c *admincli.Call, of admincli.Fields) error {
	query := url.Values{}
	for name, value := range of {
		query.Set(name, value)
	}
	var p apitypes.ReleasePreview
	if err := c.Get(ctx, "/release-preview", query, &p); err != nil {
		return err
	}
	if p.Total == 0 && p.Excluded > 0 {
		return c.Show(p, "no locks match in the namespaces that you manage"+excludedText(p.Excluded))
	}
	if p.Total == 0 {
		return c.Show(p, c.Hints.Complete(`no locks match: "ticketing locks usage" lists clients and prefixes`))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "matching locks: %d held%s%s\n", p.Total-p.Cooling, view.CoolingText(p.Cooling), excludedText(p.Excluded))
	if p.Renewed > 0 {
		fmt.Fprintf(&b, "WARNING: holders have renewed %d of them, and are probably still working\n", p.Renewed)
	}
	if p.Reserved > 0 {
		fmt.Fprintf(&b, "reservations among them, which only --now ends: %d\n", p.Reserved)
	}
	printUsage(&b, "LOCKS", p.UsageSummary)
	fmt.Fprintf(&b, "\nNothing was released. To release these locks, repeat the command with: --up-to-token %s", cli.Printable(p.UpToToken))
	return c.Show(p, b.String())
}

// excludedText returns a further line about the locks that the user may not release, or "".
func excludedText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("\nlocks that stay, because you don't manage their namespaces: %d", n)
}

// releasePreviewed repeats the action until no locks remain. Each request has a time limit.
func releasePreviewed(ctx context.Context, c *admincli.Call, of admincli.Fields, now bool) error {
	release := newForcedRelease(c, "release-all", of, now)
	var previous apitypes.ReleasedAll
	for total, unconfirmed := 0, 0; ; {
		var r apitypes.ReleasedAll
		if err := release.ask(ctx, &r); err != nil {
			return release.explain(err)
		}
		total += r.Released
		missing := max(0, previous.Remaining-r.Remaining-r.Released)
		if previous.ByClientToken {
			unconfirmed += missing
		} else if previous.Left > 0 {
			total += missing // they have ended between two requests
		}
		previous = r
		switch {
		case r.Left > 0:
			who := fmt.Sprintf("the holders of %d of %d locks", r.Remaining, total+unconfirmed+r.Remaining)
			if err := release.noteWait(who, r.Left); err != nil {
				return err
			}
		case r.Remaining > 0:
			fmt.Fprintf(c.Cmd.ErrOrStderr(), "released %d locks so far, %d remain\n", total, r.Remaining)
		case unconfirmed > 0:
			return unmatched(fmt.Errorf("cannot confirm the release of %d of %d locks", unconfirmed, total+unconfirmed))
		case r.Reserved > 0:
			err := fmt.Errorf("released locks: %d; reservations that stay: %d", total, r.Reserved)
			return cli.NewFault(exitcode.Degraded, err,
				"A reservation has no process that could be told to stop.",
				"Make sure that their work has stopped, and repeat the command with --now.")
		case total == 0 && release.lostAnswer != nil && of["client"] != "":
			return unmatched(errors.New("cannot confirm the release: its first answer was lost, and no locks match now"))
		case total == 0 && release.lostAnswer != nil:
			return c.Show(r, "the first answer was lost, and no matching lock is left"+excludedText(r.Excluded))
		case total == 0 && r.Excluded == 0:
			return c.Show(r, "nothing was released: no matching lock has a token up to "+of["up_to_token"]+". To see newer ones, leave out --up-to-token")
		default:
			r.Released = total
			return c.Show(r, fmt.Sprintf("released locks: %d%s", total, excludedText(r.Excluded)))
		}
	}
}

// unmatched returns the fault for locks that the leader has stopped reporting, without having seen them end.
func unmatched(err error) *cli.Fault {
	return cli.NewFault(exitcode.Indeterminate, err,
		"They may still be held. After a failover, the leader can't match locks to a client token.",
		`Check "ticketing locks list". `+
			"If they are held, start again with their holder's name or IP address as --client.")
}
