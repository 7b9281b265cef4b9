package jobscmd

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func newJobsForget(p *cli.Program) *cobra.Command {
	return jobChangeCommand(p, &cobra.Command{
		Use:   "forget KEY",
		Short: "Remove the record of a job that no longer runs",
	}, jobChange{
		action:  "forget-job",
		verb:    "changed",
		forgets: true,
		fields:  func() (admincli.Fields, error) { return admincli.Fields{}, nil },
	})
}

// forgottenText says what forget --machine has done to a job. It gets the job as it was before.
func forgottenText(before *jobs.Entry, machine string) string {
	key := before.Job.Key
	if isOwn(before, machine) {
		return cli.Printable(fmt.Sprintf(`removed the record of "%s"`, key))
	}
	text := cli.Printable(fmt.Sprintf(`kept "%s", which no longer expects %s`, key, machine))
	hasOthers := slices.ContainsFunc(before.Job.Machines, func(m jobs.Machine) bool { return m.Host != machine })
	if !hasOthers {
		text += "\nNo other host starts it, but the server still expects the job to run. If it was retired: " + view.CommandFor("jobs forget", key)
	}
	return text
}
