package deploycmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// newGenerateMerge returns the command behind install.sh. Scripts call it in earlier and later versions of the
// program, so its arguments and the paths that it writes are frozen. They look for --replace in its help.
func newGenerateMerge(p *cli.Program) *cobra.Command {
	var replace bool
	cmd := &cobra.Command{
		Use:    "merge DIR ROOT OUT",
		Short:  "Merge a node's new files with the installed ones",
		Hidden: true,
		Long: `Merges the node's directory DIR of a bundle with the edits and the received credentials on the
machine at ROOT. It writes the files to install into OUT, and changes nothing else. install.sh runs
this command. Without --replace, it refuses an older or diverged revision, and the end of a rotation.`,
		Args: cli.ExactArgs("DIR", "ROOT", "OUT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, root, out := args[0], args[1], args[2]
			if err := checkVariables(cmd.Context(), root); err != nil {
				return err
			}
			plan, err := nodeconfig.PlanInstall(dir, filepath.Join(root, settings.InstalledFile), root)
			if err == nil && plan.Refusal != nil && !replace {
				return cli.NewFault(exitcode.Error, errors.New(plan.Refusal.Reason), "Nothing was changed.", plan.Refusal.Cure)
			}
			if err == nil {
				err = writeMerged(out, plan.Files)
			}
			if err != nil {
				return settings.Fault(err, cli.Advice{Means: "Nothing was changed.", Todo: "Correct the file, and install again."})
			}

			fmt.Fprint(p.Stderr, plan.Warning)
			for _, note := range plan.Notes {
				fmt.Fprintln(p.Stdout, cli.Printable(note))
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&replace, "replace", false, "warn instead of refusing")
	return cmd
}

func writeMerged(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(filepath.Join(dir, nodeconfig.CopiesDir), 0o700); err != nil {
		return err
	}
	for name, data := range files {
		if err := writeNew(filepath.Join(dir, name), data, 0o600); err != nil {
			return err
		}
	}
	return nil
}
