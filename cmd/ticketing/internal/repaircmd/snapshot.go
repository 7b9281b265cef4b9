package repaircmd

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/snapshotfile"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

func newSnapshot(p *cli.Program) *cobra.Command {
	return cli.Group("snapshot", "Back up and restore locks",
		newSnapshotSave(p), newSnapshotExport(p), newSnapshotRestore(p), newSnapshotStopExpecting(p))
}

func newSnapshotSave(p *cli.Program) *cobra.Command {
	return admincli.Command(p, &cobra.Command{
		Use:   "save FILE",
		Short: "Save a snapshot to a file",
		Args:  cli.ExactArgs("FILE"),
	}, func(ctx context.Context, c *admincli.Call) error {
		return snapshotfile.Save(ctx, p, c)
	})
}

func newSnapshotStopExpecting(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "stop-expecting",
		Short: "Stop expecting daily backups",
		Args:  cli.ExactArgs(),
	}, admincli.Change{
		Action: backups.StopExpectingAction,
		Fields: func([]string) (admincli.Fields, error) { return admincli.Fields{}, nil },
		Done:   "the server no longer expects daily backups, until you save them daily again",
	})
}

// waiver is the value that --without-grace-period requires.
const waiver = apitypes.Waiver

// GracePeriod is the time without grants after a restore or a recovery, for the help.
var GracePeriod = fmt.Sprintf("%.0fs", replica.GracePeriod.Seconds())

// gracePeriodFlag is --without-grace-period.
type gracePeriodFlag struct{ words string }

func (q *gracePeriodFlag) add(cmd *cobra.Command) {
	cli.TextVar(cmd.Flags(), &q.words, "without-grace-period", waiver,
		"grant locks at once instead of waiting; by typing this value, you confirm that no client still uses an old lock")
}

// waived reports whether the grace period is omitted. It fails if the flag has a wrong value.
func (q *gracePeriodFlag) waived(cmd *cobra.Command) (bool, error) {
	if given := cmd.Flags().Changed("without-grace-period"); given && q.words != waiver {
		return false, cli.UsageFault(cmd, fmt.Errorf("--without-grace-period requires confirmation, because a key could be held twice: if no client still uses an old lock, set --without-grace-period %s", waiver))
	} else if !given {
		return false, nil
	}
	return true, nil
}

// gracePeriodText returns the sentence about the grace period after a restore or a recovery.
func gracePeriodText(waived bool) string {
	if waived {
		return "Locks are granted at once, without a grace period."
	}
	return "Grace period: no locks are granted for " + GracePeriod + ". Acquires fail as busy; releases work."
}

func newSnapshotRestore(p *cli.Program) *cobra.Command {
	var grace gracePeriodFlag
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a snapshot into a new or emptied cluster",
		Args:  cli.ExactArgs("FILE"),
	}
	grace.add(cmd)
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		waive, err := grace.waived(cmd)
		if err != nil {
			return err
		}
		data, err := readSnapshot(p, c.Args[0])
		var file snapshotfile.Summary
		if err == nil {
			file, err = snapshotfile.Describe(c.Args[0], data)
		}
		if err != nil {
			return cli.NewFault(exitcode.Error, fmt.Errorf("invalid snapshot file %s: %w", c.Args[0], err),
				"Nothing was restored.", "Use a complete file from \"ticketing snapshot save\".")
		}
		if file.Content == nil {
			return cli.NewFault(exitcode.Error, fmt.Errorf("snapshot file %s: format %d: %w", c.Args[0], file.Level, lock.ErrTooNew),
				"Nothing was restored. The file is intact.", "Use the version of the server that has written it, or a later one, for this command and for the new cluster.")
		}
		var result apitypes.Restored
		query := url.Values{"reason": {reason()}}
		if waive {
			query.Set("without_grace_period", "1")
		}
		request := &adminclient.Request{
			Path: "/actions/restore-snapshot", Query: query, Body: data, Kind: "application/octet-stream", Change: true, Transfer: true,
		}
		err = c.Ask(ctx, request, adminclient.Decode(&result))
		if adminclient.IsNoLeader(err) { // an empty node may have spent the time for retries on starting the cluster
			err = c.Ask(ctx, request, adminclient.Decode(&result))
		}
		if err != nil {
			return err
		}
		snapshotfile.WarnIfIncomplete(p, file)
		if result.RollbackEnded {
			fmt.Fprintln(p.Stderr, "ticketing: the restore raised the feature level. "+admincli.RollbackEnded)
		}
		if result.Revision > 0 {
			fmt.Fprintf(p.Stderr, restoredCredentials, result.Revision)
		}
		text := fmt.Sprintf("restored %s: %s, locks held: %d%s\n",
			cli.Printable(file.File), file.RecordsText(), file.Held, view.CoolingText(file.Cooling))
		text += correctionText(result) + forgottenReservations + gracePeriodText(waive)
		output := restoredJSON{
			file, waive, result.Revision, result.Replaced, result.ReplacedJobs, result.Discarded, result.Correctable,
		}
		return c.Show(output, text)
	})
}

// correctionText returns the lines that say what a restore has replaced, and how to undo or correct it.
func correctionText(r apitypes.Restored) string {
	if r.Replaced == "" {
		return "If this is the wrong backup, restore the right one before the first lock is granted.\n"
	}

	machine, file := "the server", cli.Printable(r.Replaced)
	if r.Node != "" {
		machine = "node " + cli.Printable(r.Node)
	}
	replaced := "the cluster's state"
	if r.ReplacedJobs > 0 {
		replaced = "the records of " + cli.Plural(r.ReplacedJobs, "job")
	}
	text := fmt.Sprintf("The restore has replaced %s, so jobs that had succeeded can run again.\n", replaced)
	text += discardedText(r.Discarded)
	text += fmt.Sprintf("The state from before the restore is in %s on %s.\n", file, machine)
	const undo = "To undo the restore, run this there before the first lock is granted: ticketing snapshot restore %s\n"
	return text + fmt.Sprintf(undo, file)
}

// discardedText lists the successes and pauses that the backup lacks. d may be nil.
func discardedText(d *apitypes.Discarded) string {
	if d == nil || d.Total == 0 {
		return ""
	}
	var text strings.Builder
	text.WriteString("The backup lacks the following, so pause or disable the jobs that must not run:\n")
	for _, j := range d.Jobs {
		key := cli.Printable(j.Key)
		if !j.PausedUntil.IsZero() {
			fmt.Fprintf(&text, "  %s: paused until %s\n", key, j.PausedUntil.Format(time.RFC3339))
		}
		if !j.SucceededAt.IsZero() {
			fmt.Fprintf(&text, "  %s: succeeded at %s\n", key, j.SucceededAt.Format(time.RFC3339))
		}
	}
	if d.Total > len(d.Jobs) {
		fmt.Fprintf(&text, "  and %s\n", cli.Plural(d.Total-len(d.Jobs), "more job"))
	}
	return text.String()
}

// forgottenReservations is always printed, because no node can know of the reservations in lost data.
const forgottenReservations = "Reservations that were made or extended after the backup are forgotten, " +
	"so stop the work that relies on them.\n"

// restoredCredentials is a warning, because no node can notice that it was installed from an outdated bundle.
const restoredCredentials = `ticketing: a snapshot has no credentials: those of revision %d of the bundle are in effect.
  If the bundle has a later revision, the credentials that it has revoked work again.
  Run "ticketing apply" with the newest bundle before the clients return.
`

// restoredJSON is the output of snapshot restore --json.
type restoredJSON struct {
	snapshotfile.Summary
	Waived       bool                `json:"grace_period_waived"`
	Revision     int                 `json:"revision,omitempty"`
	Replaced     string              `json:"replaced,omitempty"`
	ReplacedJobs int                 `json:"replaced_jobs,omitempty"`
	Discarded    *apitypes.Discarded `json:"discarded,omitempty"`
	Correctable  bool                `json:"correctable,omitempty"`
}
