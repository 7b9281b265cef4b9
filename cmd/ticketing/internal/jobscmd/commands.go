// Package jobscmd has the command jobs and those below it, which show and change the records of jobs.
package jobscmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newJobs(p)}
}
