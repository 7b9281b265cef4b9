package repaircmd

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/snapshotfile"
)

func newSnapshotExport(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "export FILE",
		Short: "Verify a saved snapshot and write it to standard output",
		Args:  cli.ExactArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			p.KeepStdoutPrivate()
			name, err := newestSnapshot(p, args[0])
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
				return snapshotfile.StreamFault(err)
			}
			snapshotfile.WarnIfIncomplete(p, file)
			return cli.PrintText(p.Stderr, "exported %s: %d bytes, %s", cli.Printable(name), len(data), file.ContentText())
		},
	}
}

// newestSnapshot returns the path of a file unchanged, and for a directory, that of the snapshot in it that was taken last.
func newestSnapshot(p *cli.Program, path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return path, err
	}
	newest, err := backups.Newest(path)
	if err != nil {
		return path, err
	}
	if newest[0].Unreadable { // the export fails, and says why
		return newest[0].File, nil
	}

	var readable []backups.Backup
	for _, b := range newest {
		if b.Unreadable {
			fmt.Fprintf(p.Stderr, "ticketing: skipped the older file %s, which is %s\n", cli.Printable(b.File), b)
			continue
		}
		readable = append(readable, b)
	}
	if len(readable) > 1 {
		listClusters(p, readable)
	}
	for _, b := range backups.SetAsideBefore(newest[0]) {
		fmt.Fprintf(p.Stderr, "ticketing: %s (%s) was set aside, and may have records that the exported backup lacks\n", cli.Printable(b.File), b)
	}
	return newest[0].File, nil
}

// listClusters prints the last backup of each cluster, because the newest cluster may have lost its data without knowing it.
func listClusters(p *cli.Program, newest []backups.Backup) {
	fmt.Fprintln(p.Stderr, "ticketing: the directory has backups of more than one cluster. These are the newest of each:")
	for _, b := range newest {
		fmt.Fprintf(p.Stderr, "  %s: %s\n", cli.Printable(b.File), b)
	}
	fmt.Fprintln(p.Stderr, "The first one is exported. To undo a loss of data, export the file of the earlier cluster instead.")
}
