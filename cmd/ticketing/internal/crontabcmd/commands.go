// Package crontabcmd has the commands below crontab. The package crontab below it parses, wraps and checks the files,
// and the package installed replaces them.
package crontabcmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newCrontab(p)}
}
