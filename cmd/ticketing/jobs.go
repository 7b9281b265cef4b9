package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

func newJobs(p *program) *cobra.Command {
	var match, state string
	cmd := &cobra.Command{
		Use:   "jobs [KEY]",
		Short: "Show whether jobs ran, where, and whether they succeeded",
		Args:  optionalArg("KEY"),
	}
	textVar(cmd.Flags(), &match, "match", "TEXT", "only keys that contain TEXT")
	textVar(cmd.Flags(), &state, "state", "STATE", "only jobs in this state, such as failing or late")
	cmd.AddCommand(newJobsPause(p), newJobsResume(p), newJobsReset(p), newJobsForget(p))
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		if len(c.args) == 0 || c.args[0] == "list" && cmd.ArgsLenAtDash() != 0 { // as in "locks list"
			wanted, err := jobStateNamed(state)
			if err != nil {
				return usageFault(cmd, err)
			}
			list, err := listJobs(ctx, c.remote, url.Values{"q": {match}, "state": {string(wanted)}})
			if err != nil {
				return err
			}
			return c.show(list, jobListText(&list))
		}
		if match != "" || state != "" {
			return usageFault(c.cmd, errors.New("--match and --state filter the list: use them without KEY"))
		}
		return showJob(ctx, c, c.args[0])
	})
}

func showJob(ctx context.Context, c *call, key string) error {
	var j jobs.Job
	if err := c.Get(ctx, "/job", url.Values{"key": {key}}, &j); err != nil {
		return err
	}
	output, outputText := lastFailureOutput(ctx, c.remote, &j)
	return c.show(jobDetails{j, output}, jobDetailsText(&j, outputText, time.Local))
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

// listJobs reads all pages. It reads them by key, so that it misses no job whose state changes meanwhile.
func listJobs(ctx context.Context, r *remote, query url.Values) (jobs.List, error) {
	query.Set("limit", jobPage)
	query.Set("sort", "key")
	rows := []jobs.Job{}
	for {
		var page jobs.List
		if err := r.Get(ctx, "/jobs", query, &page); err != nil {
			return page, err
		}
		if rows = append(rows, page.Rows...); page.Next == "" || len(page.Rows) == 0 {
			slices.SortFunc(rows, jobs.Compare)
			page.Rows = rows
			return page, nil
		}
		query.Set("after", page.Next)
	}
}

// jobPage is the number of jobs in a request. Each comes with its runs.
const jobPage = "200"

func newJobsReset(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "reset KEY",
		Short: "Let a job run again in this period",
		Args:  exactArgs("KEY"),
	}, change{
		action: "reset-job",
		fields: func(args []string) (fields, error) { return fields{"key": args[0]}, nil },
		done:   `reset "{key}": it can run again in this period`,
		caveat: func(ctx context.Context, c *call) string { return cooldownCaveat(ctx, c) + stateCaveat(ctx, c) },
	})
}

// cooldownCaveat says what still delays the run of a job that was reset.
func cooldownCaveat(ctx context.Context, c *call) string {
	var k api.KeyDetails
	if err := c.Get(ctx, "/key", url.Values{"key": {c.args[0]}}, &k); err != nil {
		return ", unless its key is cooling down"
	}
	if k.Row.Cooldown == 0 {
		return ""
	}
	remedy := jobs.WithKey("To end that too: ticketing locks end-cooldown KEY", c.args[0])
	return ", but only after its cooldown (" + measured(k.Row.Cooldown) + " left)\n" + remedy
}

// stateCaveat names a bad state that a reset has not ended.
func stateCaveat(ctx context.Context, c *call) string {
	var j jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {c.args[0]}}, &j)
	if err != nil || !j.State.Bad() {
		return ""
	}
	return "\nIts state is still " + jobStateText(j.State) + jobs.WithKey(". To see how that ends: ticketing jobs KEY", c.args[0])
}

func newJobsForget(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "forget KEY",
		Short: "Remove the record of a job that no longer runs",
		Args:  exactArgs("KEY"),
	}, change{
		action: "forget-job",
		fields: func(args []string) (fields, error) { return fields{"key": args[0]}, nil },
		done:   `removed the record of "{key}"`,
	})
}
