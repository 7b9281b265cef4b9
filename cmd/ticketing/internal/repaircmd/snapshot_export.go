package repaircmd

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/snapshotfile"
	"github.com/ticketing-io/ticketing/internal/backups"
)

func newSnapshotExport(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "export FILE",
		Short: "Verify a saved snapshot and write it to standard output",
		Args:  cli.ExactArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			name, saved, err := newestSnapshot(p, args[0])
			var data []byte
			if err == nil {
				data, err = readSnapshot(p, name)
			}
			var file snapshotfile.Summary
			if err == nil {
				file, err = snapshotfile.Describe(name, data)
			}
			if err != nil {
				return cli.NewFault(exitcode.Error, fmt.Errorf("export %s: %w", name, err),
					"Nothing was exported.", "Use a complete file from \"ticketing snapshot save\", such as that of another day.")
			}
			if _, err := p.Stdout.Write(data); err != nil {
				return cli.Printed(err)
			}
			snapshotfile.WarnIfIncomplete(p, file)
			summary := fmt.Sprintf("exported %s: %d bytes, saved at %s", cli.Printable(name), len(data), saved.UTC().Format(time.RFC3339))
			if file.Content == nil {
				summary += ", " + file.ContentText()
			}
			return cli.PrintText(p.Stderr, "%s", summary)
		},
	}
}

// newestSnapshot returns a file with its time, or for a directory, the snapshot in it that was saved last. It names
// those of other origins, because a cluster may have lost its data without knowing it.
func newestSnapshot(p *cli.Program, path string) (name string, saved time.Time, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return path, saved, err
	}
	if !info.IsDir() {
		return path, info.ModTime(), nil
	}
	newest, err := backups.Newest(path)
	if err != nil {
		return path, saved, err
	}
	for _, other := range newest[1:] {
		fmt.Fprintf(p.Stderr, "ticketing: %s, saved at %s, is of an earlier cluster. To undo a loss of data since then, export that file instead.\n",
			cli.Printable(other.File), other.Saved.UTC().Format(time.RFC3339))
	}
	return newest[0].File, newest[0].Saved, nil
}
