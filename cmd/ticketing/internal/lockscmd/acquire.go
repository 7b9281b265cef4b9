package lockscmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/lockscmd/caller"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func newAcquire(p *cli.Program) *cobra.Command {
	var (
		flags  lockcli.Flags
		times  acquireTimes
		try    bool
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "acquire KEY",
		Short:             "Acquire a lock and print its fencing token",
		Args:              cli.ExactArgs("KEY"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			signals.SurvivePipes() // so that acquire can release the lock if printing the token fails
			if cli.IsClosed(p.Stdout) {
				return cli.NewFault(exitcode.Error, errors.New("cannot print the fencing token: stdout is closed"), "Nothing was acquired.", "Check where the output goes.")
			}
			lockcli.WarnOfKey(p, args[0])
			var renew *renewal
			changes := []func(*client.Config){func(cfg *client.Config) { clienthook.SetNamesBlocker(cfg) }}
			if !cmd.Flags().Changed("lease") {
				times.lease, renew = client.DefaultLease, new(renewal)
				renew.shell, renew.noShell = caller.Find()
				changes = append(changes, renew.keepConfig)
			}
			broker, err := flags.Connect(p, changes...)
			if err != nil {
				return lockcli.AcquireFault(cmd.Context(), err)
			}
			defer broker.Close()
			if try {
				times.wait = 0
			}
			return acquire(cmd.Context(), p, broker, args[0], times, renew, asJSON)
		},
	}
	fs := cmd.Flags()
	cli.DurationVar(fs, &times.wait, "wait", lockcli.DefaultWait, "how long to wait for the lock, up to 255s")
	fs.BoolVar(&try, "try", false, "give up at once if the lock is held; same as --wait 0s")
	cli.DurationVar(fs, &times.lease, "lease", 0, "don't renew the lock in the background, but let it expire after this time, 1s to 250s")
	cli.NotBoth(cmd, "try", "wait")
	cli.JSONFlag(cmd, &asJSON)
	flags.Add(cmd)
	return cmd
}

type acquireTimes struct{ wait, lease time.Duration }

// grantJSON is the output of acquire --json. Token and Owner are strings, because many JSON parsers
// keep only 53 bits of a number.
type grantJSON struct {
	Key       string      `json:"key"`
	Token     string      `json:"token"`
	Owner     string      `json:"owner"`
	Domain    string      `json:"domain"`
	Lease     cli.Seconds `json:"lease"`
	Remaining cli.Seconds `json:"remaining"`
	Renewing  bool        `json:"renewing"`
}

// acquire acquires a lock and prints its token. renew is nil if the user has chosen a lease.
func acquire(
	ctx context.Context, p *cli.Program, broker *client.Broker, key string, times acquireTimes, renew *renewal, asJSON bool,
) error {
	ctx, stop := signals.Interruptible(lockcli.InTrace(ctx, p))
	defer stop()
	ticket, err := broker.Acquire(ctx, key, times.wait, times.lease, 0)
	if err != nil {
		f := lockcli.AcquireFault(ctx, err)
		f.Todo = jobs.WithKey(f.Todo, key)
		return f
	}
	isRenewing := false
	if renew != nil {
		err := renew.start(p, broker, ticket)
		isRenewing = err == nil
		if err != nil {
			warnOfNoRenewal(p, err)
		}
	}
	grant := grantJSON{
		Key:       key,
		Token:     strconv.FormatUint(ticket.Token(), 10),
		Owner:     strconv.FormatUint(ticket.Owner(), 10),
		Domain:    ticket.Domain().String(),
		Lease:     cli.Seconds(lockcli.WholeSeconds(times.lease)),
		Remaining: cli.Seconds(ticket.Remaining()),
		Renewing:  isRenewing,
	}
	if asJSON {
		err = cli.PrintJSON(p.Stdout, grant)
	} else {
		err = cli.PrintText(p.Stdout, "%s", grant.Token)
	}
	if err != nil {
		// Without its token, the caller could not release the lock.
		return releaseUnprinted(ticket, err)
	}
	ticket.Detach()
	return nil
}

// warnOfNoRenewal prints nothing if the warning would end up in the token, as under "ssh -t".
func warnOfNoRenewal(p *cli.Program, because error) {
	if isSameFile(p.Stdout, p.Stderr) {
		return
	}
	fmt.Fprintf(p.Stderr, "warning: the lock is not renewed in the background, and expires in %s: %s\n"+
		"  Choose a lease with --lease, and extend it with \"ticketing renew\".\n",
		client.DefaultLease, cli.Printable(because.Error()))
}

func isSameFile(a, b io.Writer) bool {
	stat := func(w io.Writer) (info os.FileInfo) {
		if f, isFile := w.(*os.File); isFile {
			info, _ = f.Stat() // nil after an error
		}
		return info
	}
	return os.SameFile(stat(a), stat(b))
}

// releaseUnprinted releases a lock whose token could not be printed because of an error.
func releaseUnprinted(ticket *client.Ticket, because error) error {
	advice := cli.Advice{Means: "The lock was released.", Todo: "Check where the output goes."}
	if err := ticket.Close(); err != nil {
		advice.Means = fmt.Sprintf("The lock could not be released, and stays held until its lease expires: %s", err)
	}
	return &cli.Fault{Exit: exitcode.Error, Err: because, Advice: advice}
}
