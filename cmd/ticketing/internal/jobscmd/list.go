package jobscmd

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobPage is the number of jobs in a request. Each comes with its runs.
const jobPage = "200"

// visitor gets each job or line of a list once, in no particular order. It must keep only what it needs: with all their
// runs, the jobs of a full server take several hundred MiB, and the command may share a container's memory with the server.
type visitor func(e *jobs.Entry)

// showList prints the jobs that match a query. Only the text has lines: scripts get each job. machine may be "".
func showList(ctx context.Context, c *admincli.Call, query url.Values, machine string) error {
	if c.AsJSON {
		var rows jsonRows
		summary, err := readSingleJobs(ctx, c.Remote, query, machine, rows.add)
		if err != nil {
			return err
		}
		return rows.print(c.Stdout, summary)
	}

	var table jobTable
	summary, err := readEntries(ctx, c.Remote, query, machine, table.add)
	if err != nil {
		return err
	}
	return c.Show(nil, table.text(&summary, c.Hints))
}

// readPages visits the jobs of all pages, and returns the last page without its jobs. It reads them by key, so that it
// misses no job whose state changes meanwhile.
func readPages(ctx context.Context, r *admincli.Remote, filter url.Values, visit visitor) (summary jobs.List, err error) {
	query := maps.Clone(filter)
	query.Set("limit", jobPage)
	query.Set("sort", "key")
	for {
		var page jobs.List
		err := r.Get(ctx, "/jobs", query, &page)
		if err != nil {
			return jobs.List{}, err
		}
		for i := range page.Entries {
			visit(&page.Entries[i])
		}
		for _, j := range page.Rows {
			visit(&jobs.Entry{Job: j})
		}

		isLastPage := page.Next == "" || len(page.Rows)+len(page.Entries) == 0
		if isLastPage {
			page.Rows, page.Entries = nil, nil
			return page, nil
		}
		query.Set("after", page.Next)
	}
}

// readSingleJobs is readPages for a list without lines. machine may be "".
func readSingleJobs(ctx context.Context, r *admincli.Remote, filter url.Values, machine string, visit visitor) (jobs.List, error) {
	if machine == "" {
		return readPages(ctx, r, filter, visit)
	}
	return readEntries(ctx, r, filter, machine, visit)
}

// readEntries is readPages for a grouped list. With a machine, each of its jobs has an entry of its own.
func readEntries(ctx context.Context, r *admincli.Remote, filter url.Values, machine string, visit visitor) (jobs.List, error) {
	query := maps.Clone(filter)
	query.Set("group", "line")
	if machine != "" {
		query.Set("machine", machine)
	}
	return readPages(ctx, r, query, visit)
}

// outline returns an entry whose job has only the fields that determine its place in a list.
func outline(e *jobs.Entry) jobs.Entry {
	j, short := &e.Job, *e
	short.Job = jobs.Job{Key: j.Key, State: j.State, Label: j.Label, Watched: j.Watched}
	return short
}

// checkMachineFlag rejects an empty --machine: an unset shell variable must not select all jobs.
func checkMachineFlag(cmd *cobra.Command, machine string) error {
	if machine == "" && cmd.Flags().Changed("machine") {
		return cli.UsageFault(cmd, errors.New("empty --machine: pass the name that the command hostname prints on that host"))
	}
	return nil
}

func matchCommand(text string) string {
	return cli.Printable("ticketing jobs --match " + display.ShellWord(text))
}

// machineNameHint says how to find the name of a machine. A name without its domain could mean several.
func machineNameHint(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	return "The name must be exactly what the command hostname prints on that host. To look for it: " + matchCommand("@"+short)
}
