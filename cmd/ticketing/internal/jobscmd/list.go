package jobscmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// jobPage is the number of jobs in a request. Each comes with its runs.
const jobPage = "200"

// showList prints the jobs that match a query. Only the text has lines: scripts get each job. machine may be "".
func showList(ctx context.Context, c *admincli.Call, query url.Values, machine string) error {
	if machine != "" {
		list, err := listMachine(ctx, c.Remote, query, machine)
		if err != nil {
			return err
		}
		return c.Show(withRows(list), jobListText(&list))
	}

	if !c.AsJSON {
		list, err := listEntries(ctx, c.Remote, query)
		switch {
		case err == nil:
			return c.Show(nil, jobListText(&list))
		case !isUnknownParameter(err):
			return err
		}
	}
	list, err := listJobs(ctx, c.Remote, query)
	if err != nil {
		return err
	}
	return c.Show(list, jobListText(&list))
}

// listJobs reads all pages. It reads them by key, so that it misses no job whose state changes meanwhile.
func listJobs(ctx context.Context, r *admincli.Remote, filter url.Values) (jobs.List, error) {
	query := maps.Clone(filter)
	query.Set("limit", jobPage)
	query.Set("sort", "key")
	rows := []jobs.Job{}
	var entries []jobs.Entry
	for {
		var page jobs.List
		err := r.Get(ctx, "/jobs", query, &page)
		if err != nil {
			return page, err
		}
		rows, entries = append(rows, page.Rows...), append(entries, page.Entries...)
		isLastPage := page.Next == "" || len(page.Rows)+len(page.Entries) == 0
		if isLastPage {
			slices.SortFunc(rows, jobs.Compare)
			slices.SortFunc(entries, jobs.CompareEntries)
			page.Rows, page.Entries = rows, entries
			return page, nil
		}
		query.Set("after", page.Next)
	}
}

// listEntries is listJobs for a grouped list. Servers before 0.5.0 reject it.
func listEntries(ctx context.Context, r *admincli.Remote, filter url.Values) (jobs.List, error) {
	query := maps.Clone(filter)
	query.Set("group", "line")
	return listJobs(ctx, r, query)
}

// listMachine returns an entry for each job of a machine that matches a filter. It fails if the server has not selected them.
func listMachine(ctx context.Context, r *admincli.Remote, filter url.Values, machine string) (jobs.List, error) {
	query := maps.Clone(filter)
	query.Set("machine", machine)
	list, err := listEntries(ctx, r, query)
	isIgnored := err == nil && list.Machine != machine
	if isIgnored || isUnknownParameter(err) {
		err = errors.New("the server or its leader is too old for --machine, which needs 0.5.0")
		todo := "Upgrade all nodes first. Until then, this lists the machine's wrapped lines: " + matchCommand("@"+machine)
		return jobs.List{}, cli.NewFault(exitcode.Error, err, "Nothing was changed.", todo)
	}
	return list, err
}

func isUnknownParameter(err error) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && p.Code == answer.BadRequest && strings.HasPrefix(p.Message, "unknown parameter")
}

// withRows returns a list of single jobs in the form of "jobs --json".
func withRows(list jobs.List) jobs.List {
	for _, e := range list.Entries {
		list.Rows = append(list.Rows, e.Job)
	}
	slices.SortFunc(list.Rows, jobs.Compare)
	list.Entries = nil
	return list
}

// entriesOf returns the entries of a list, or one for each of its rows.
func entriesOf(list *jobs.List) []jobs.Entry {
	entries := slices.Clone(list.Entries)
	for _, j := range list.Rows {
		entries = append(entries, jobs.Entry{Job: j})
	}
	return entries
}

// checkMachineFlag rejects an empty --machine: an unset shell variable must not select all jobs.
func checkMachineFlag(cmd *cobra.Command, machine string) error {
	if machine == "" && cmd.Flags().Changed("machine") {
		return cli.UsageFault(cmd, errors.New("empty --machine: give the name that hostname prints there"))
	}
	return nil
}

func matchCommand(text string) string {
	return cli.Printable("ticketing jobs --match " + display.ShellWord(text))
}

// machineNameHint says how to find the name of a machine. A name without its domain could mean several.
func machineNameHint(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	return fmt.Sprintf("The name must be exactly what hostname prints there. To look for it: %s", matchCommand("@"+short))
}
