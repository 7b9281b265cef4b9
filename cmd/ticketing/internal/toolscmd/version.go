package toolscmd

import (
	"fmt"
	"runtime"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/lock"
)

// versionJSON is the output of version --json.
type versionJSON struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// Level is the highest feature level that the program can open. Installers read it. It is a string,
	// like the other fields, for scripts that decode all of them alike.
	Level uint32 `json:"level,string"`
}

func newVersion(p *cli.Program) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:               "version",
		Short:             "Print the version",
		Args:              cli.ExactArgs(),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			v := versionJSON{Version: p.Version, Revision: cli.Revision(), Go: runtime.Version(), Platform: cli.Platform, Level: lock.Level}
			if asJSON {
				return cli.PrintJSON(p.Stdout, v)
			}
			w := tabwriter.NewWriter(p.Stdout, 0, 0, 2, ' ', 0)
			fmt.Fprintf(w, "ticketing\t%s\nrevision\t%s\ngo\t%s\nplatform\t%s\n", v.Version, v.Revision, v.Go, v.Platform)
			return cli.Printed(w.Flush())
		},
	}
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}
