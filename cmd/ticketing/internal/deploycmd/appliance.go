package deploycmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/snapshotfile"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/machine"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

func newAppliance(p *cli.Program) *cobra.Command {
	return cli.Group("appliance", "Configure, back up and update appliances",
		newApplianceConfigure(p), newApplianceBackups(p), newApplianceDownload(p), newApplianceUpdate(p))
}

func newApplianceUpdate(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update FILE",
		Short: "Update an appliance and restart it",
		Args:  cli.ExactArgs("FILE"),
	}
	var wait time.Duration
	cli.DurationVar(cmd.Flags(), &wait, "wait", 0, "how long to wait until the new build runs")
	reason := admincli.ReasonFlag(cmd)
	return applianceCommand(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		data, err := input.ReadBytes(c.Args[0], apitypes.MaxUpdate)
		if err != nil {
			return cli.NewFault(exitcode.Error, err, "Nothing was updated.", "Check the name of the file.")
		}
		err = c.Ask(ctx, &adminclient.Request{
			Path: "/actions/install-update", Query: url.Values{"reason": {reason()}}, Body: data, Kind: "application/octet-stream", Change: true, Timeout: apitypes.UpdateTime + adminclient.RequestTimeout,
		}, adminclient.Decode(new(json.RawMessage)))
		if err != nil {
			return err
		}
		if wait == 0 {
			return c.Show(map[string]any{"done": true}, "accepted: the appliance installs the update and restarts")
		}

		build, err := machine.BuildOf(bytes.NewReader(data))
		if err != nil {
			return cli.NewFault(exitcode.Indeterminate, err, "The appliance has accepted the update.", "Check the console's Cluster page.")
		}
		if err := awaitBuild(ctx, c, build, wait); err != nil {
			return err
		}
		return c.Show(map[string]any{"done": true}, "updated: the appliance runs "+build)
	})
}

// applianceCommand is admincli.Command for a request that only the named node may answer.
func applianceCommand(p *cli.Program, cmd *cobra.Command, run func(ctx context.Context, c *admincli.Call) error) *cobra.Command {
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		if err := c.KeepNamedServer(); err != nil {
			return cli.UsageFault(cmd, err)
		}
		return run(ctx, c)
	})
}

func newApplianceConfigure(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "configure FILE",
		Short: "Apply new tokens, certificates and settings without a restart",
		Args:  cli.ExactArgs("FILE"),
	}
	replace := cmd.Flags().Bool("replace", false, "also apply an outdated file, which can bring back revoked tokens")
	reason := admincli.ReasonFlag(cmd)
	return applianceCommand(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		data, err := input.ReadBytes(c.Args[0], volume.MaxSize)
		if err == nil {
			_, err = volume.Read(bytes.NewReader(data))
		}
		if err != nil {
			return cli.NewFault(exitcode.Error, err, "Nothing was changed.", "Use the file nodes/ID/appliance.iso of the bundle.")
		}
		query := url.Values{"reason": {reason()}}
		if *replace {
			query.Set("refuse_older", "0")
		}
		var result apitypes.Configured
		err = c.Ask(ctx, &adminclient.Request{
			Path: "/actions/configure-appliance", Query: query, Body: data, Kind: "application/octet-stream", Change: true, Timeout: apitypes.ConfigureTime + adminclient.RequestTimeout,
		}, adminclient.Decode(&result))
		if refusal, ok := errors.AsType[*answer.Problem](err); ok && refusal.Undoes != "" {
			undoes := cli.Printable(strings.ReplaceAll(refusal.Undoes, "\n", " "))
			return cli.NewFault(exitcode.Error, errors.New("this file lacks the node's latest changes"),
				"Nothing was changed. The file would do this: "+undoes,
				"Send the file from the newest bundle. To apply this one anyway, add --replace.")
		}
		if err != nil {
			return err
		}
		if len(result.Undone) > 0 {
			fmt.Fprintf(p.Stderr, "warning: this file lacks the node's latest changes. If that was a mistake, send the newest one.\n  %s\n",
				cli.Printable(strings.Join(result.Undone, "\n  ")))
		}
		text := "the node already has this configuration"
		if len(result.Changed) > 0 {
			text = "applied: " + cli.Printable(strings.Join(result.Changed, ", "))
		} else if len(result.NeedInstall) > 0 {
			text = "nothing has changed yet"
		}
		if len(result.NeedRestart) > 0 {
			text += "\nrestart the machine to apply: " + cli.Printable(strings.Join(result.NeedRestart, ", "))
		}
		if len(result.NeedInstall) > 0 {
			text += "\nattach this file to the machine, and restart it to apply: " + cli.Printable(strings.Join(result.NeedInstall, ", "))
		}
		return c.Show(result, text)
	})
}

const firstBackup = "An appliance with a bundle saves the first one a few minutes after its cluster has started."

func newApplianceBackups(p *cli.Program) *cobra.Command {
	return applianceCommand(p, &cobra.Command{
		Use:   "backups",
		Short: "List the daily backups of an appliance",
		Args:  cli.ExactArgs(),
	}, func(ctx context.Context, c *admincli.Call) error {
		var all apitypes.Backups
		if err := c.Get(ctx, "/backups", nil, &all); err != nil {
			return err
		}
		if len(all.Backups) == 0 {
			return c.Show(all, "No backups yet. "+firstBackup)
		}
		const row = "%-9s  %-20s  %v"
		rows := []string{fmt.Sprintf(row, "DAY", "SAVED", "BYTES")}
		for _, b := range all.Backups {
			rows = append(rows, fmt.Sprintf(row, cli.Printable(b.ID), b.Saved.Format(time.RFC3339), b.Bytes))
		}
		return c.Show(all, strings.Join(rows, "\n"))
	})
}

func newApplianceDownload(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "download FILE",
		Short: "Download a daily backup from an appliance",
		Args:  cli.ExactArgs("FILE"),
	}
	var day string
	cli.TextVar(cmd.Flags(), &day, "day", "WEEKDAY", "which day's backup to download, such as monday (default: the newest)")
	reason := admincli.ReasonFlag(cmd)
	return applianceCommand(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		var all apitypes.Backups
		if err := c.Get(ctx, "/backups", nil, &all); err != nil {
			return err
		}
		for _, b := range all.Backups {
			if day == "" || strings.EqualFold(day, b.ID) {
				return snapshotfile.Fetch(ctx, p, c, "download-backup", admincli.Fields{"id": b.ID, "reason": reason()}, b.Saved)
			}
		}
		if len(all.Backups) == 0 {
			return cli.NewFault(exitcode.Error, errors.New("no backups yet"), firstBackup, "To save one now, use ticketing snapshot save.")
		}
		return cli.NewFault(exitcode.Error, fmt.Errorf("no backup for --day %q", day), "Nothing was downloaded.", "List the backups with: ticketing appliance backups")
	})
}
