package jobscmd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func newJobs(p *cli.Program) *cobra.Command {
	var match, state, machine string
	cmd := &cobra.Command{
		Use:   "jobs [KEY]",
		Short: "Show whether jobs ran, where, and whether they succeeded",
		Args:  cli.OptionalArg("KEY"),
	}
	cli.TextVar(cmd.Flags(), &match, "match", "TEXT", "list only jobs whose key, label or crontab file name contains TEXT")
	cli.TextVar(cmd.Flags(), &state, "state", "STATE", "list only jobs in this state, such as failing")
	cli.TextVar(cmd.Flags(), &machine, "machine", "NAME", "list only the jobs of the host NAME")
	cmd.AddCommand(newJobsPause(p), newJobsResume(p), newJobsReset(p), newJobsForget(p))
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		if len(c.Args) == 0 || c.Args[0] == "list" && cmd.ArgsLenAtDash() != 0 { // as in "locks list"
			wanted, err := jobStateNamed(state)
			if err != nil {
				return cli.UsageFault(cmd, err)
			}
			err = checkMachineFlag(cmd, machine)
			if err != nil {
				return err
			}
			return showList(ctx, c, url.Values{"q": {match}, "state": {string(wanted)}}, machine)
		}
		hasFilter := match != "" || state != "" || cmd.Flags().Changed("machine")
		if hasFilter {
			return cli.UsageFault(c.Cmd, errors.New("--match, --state and --machine filter the list: use them without KEY"))
		}
		return showJob(ctx, c, c.Args[0])
	})
}

func showJob(ctx context.Context, c *admincli.Call, key string) error {
	var j jobs.Job
	if err := c.Get(ctx, "/job", url.Values{"key": {key}}, &j); err != nil {
		return err
	}
	output, outputText := lastFailureOutput(ctx, c.Remote, &j)
	return c.Show(jobDetails{j, output}, jobDetailsText(&j, outputText, time.Local, c.Hints))
}

// jobStateNamed accepts a state as the API names it, or as the list shows it. "" selects all jobs.
func jobStateNamed(name string) (jobs.State, error) {
	if name == "" {
		return "", nil
	}
	for _, s := range jobs.States {
		if name == string(s) || strings.EqualFold(name, s.Words()) {
			return s, nil
		}
	}
	return "", fmt.Errorf("invalid --state %q: use one of %s", name, jobs.StateNames())
}

func newJobsReset(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "reset KEY",
		Short: "Let a job run again although it has already succeeded",
		Args:  cli.ExactArgs("KEY"),
	}, admincli.Change{
		Action: "reset-job",
		Fields: func(args []string) (admincli.Fields, error) { return admincli.Fields{"key": args[0]}, nil },
		Done:   `reset "{key}": an earlier success doesn't prevent a run in this period`,
		Caveat: func(ctx context.Context, c *admincli.Call) string {
			return cooldownCaveat(ctx, c) + stateCaveat(ctx, c)
		},
	})
}

// cooldownCaveat says what still delays the run of a job that was reset.
func cooldownCaveat(ctx context.Context, c *admincli.Call) string {
	var k apitypes.KeyDetails
	if err := c.Get(ctx, "/key", url.Values{"key": {c.Args[0]}}, &k); err != nil {
		return ", unless its key is cooling down"
	}
	if k.Row.Cooldown == 0 {
		return ""
	}
	remedy := jobs.WithKey("To end that too: ticketing locks end-cooldown KEY", c.Args[0])
	return ", but only after its cooldown (" + view.Measured(k.Row.Cooldown) + " left)\n" + remedy
}

// stateCaveat names a bad state that a reset has not ended.
func stateCaveat(ctx context.Context, c *admincli.Call) string {
	var j jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {c.Args[0]}}, &j)
	if err != nil || !j.State.Bad() {
		return ""
	}
	return "\nIts state is still " + view.JobStateText(j.State) + jobs.WithKey(". To see how that ends: ticketing jobs KEY", c.Args[0])
}
