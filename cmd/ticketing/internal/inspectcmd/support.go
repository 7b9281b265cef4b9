package inspectcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

func newSupport(p *cli.Program) *cobra.Command {
	var (
		flags            admincli.Flags
		output           string
		hashKeys, asJSON bool
	)
	cmd := &cobra.Command{
		Use:   "support",
		Short: "Write an archive with status, configuration, log and metrics",
		Args:  cli.ExactArgs(),
	}
	cli.TextVar(cmd.Flags(), &output, "output", "FILE", "file to create; use - for stdout (default ticketing-support-HOST-TIME.tar.gz)")
	cmd.Flags().BoolVar(&hashKeys, "hash-keys", false,
		"replace lock names with hashes, except in text that people typed")
	flags.Add(cmd)
	cli.JSONFlag(cmd, &asJSON)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if output == cli.StandardStream {
			p.KeepStdoutPrivate()
		}
		source, err := newSupportSource(cmd, p, &flags, hashKeys)
		if err != nil {
			return err
		}
		defer source.close()
		ctx, stop := signals.Interruptible(cmd.Context())
		defer stop()
		archive := newArchive(source, p.Version, time.Now())
		size, result := 0, p.Stdout
		write := func(to io.Writer) error {
			size, err = writeArchive(ctx, archive, source, to)
			return err
		}
		if output == cli.StandardStream {
			result = p.Stderr
			err = write(p.Stdout)
		} else {
			output = cmp.Or(output, archive.Name+".tar.gz")
			err = writeNewFile(output, write)
		}
		if err != nil {
			return err
		}
		if missing := archive.Missing(); missing != "" && !asJSON {
			fmt.Fprintf(p.Stderr, "missing or incomplete:\n%s", cli.Printable(missing))
		}
		if asJSON {
			return cli.PrintJSON(result, archiveJSONOf(archive, output, size))
		}
		return cli.PrintText(result, "%s", archiveText(archive, output, size, hashKeys))
	}
	return cmd
}

// newArchive returns an archive without files. Its name contains the server's machine and the time.
func newArchive(s *supportSource, version string, now time.Time) *support.Archive {
	now = now.UTC()
	return &support.Archive{
		Name: "ticketing-support-" + s.machine() + "-" + now.Format("20060102T150405Z"), Time: now,
		Intro: fmt.Sprintf(`Support archive of a Ticketing server

machine:  %s
node:     %s
created:  %s; ages in the files count from then
program:  ticketing %s, revision %s, %s

Start with status.txt and the end of log.txt. All times are in UTC.

%s
`, s.machine(), cmp.Or(s.config.Cluster.NodeID, "-"), now.Format(time.RFC3339), version, cli.Revision(), cli.Platform, contents(s.filter.HashKeys)),
	}
}

// writeNewFile creates a file that only its owner can read. It removes the file again if write fails.
func writeNewFile(name string, write func(io.Writer) error) error {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return archiveFault(err)
	}
	err = write(file)
	if closed := file.Close(); err == nil && closed != nil {
		err = archiveFault(closed)
	}
	if err != nil {
		os.Remove(name) // the error is about the archive
	}
	return err
}

// writeArchive collects all files, removes secrets and writes the archive. It returns the size in bytes.
func writeArchive(ctx context.Context, a *support.Archive, s *supportSource, to io.Writer) (int, error) {
	a.Files = support.Collect(ctx, s.files())
	if i, ok := errors.AsType[signals.Interrupted](context.Cause(ctx)); ok {
		return 0, cli.NewFault(signals.ExitBase+int(i.Signal), i, "No archive was written.", "")
	}
	for i, f := range a.Files {
		a.Files[i].Data = s.filter.Apply(f.Data)
		if f.Err != nil {
			a.Files[i].Err = errors.New(string(s.filter.Apply([]byte(f.Err.Error()))))
		}
	}
	if a.List() == "" { // an unreachable server on another machine
		return 0, cli.NewFault(exitcode.Error, errors.New("nothing could be collected\n"+a.Missing()), "No archive was written.", "")
	}
	var data bytes.Buffer
	err := a.Write(&data)
	if err == nil {
		_, err = to.Write(data.Bytes())
	}
	if err != nil {
		return 0, archiveFault(err)
	}
	return data.Len(), nil
}

func archiveFault(err error) error {
	return cli.NewFault(exitcode.Error, fmt.Errorf("write the archive: %w", err),
		"No archive was written.", "Choose another file with --output, or write to another machine with --output - and ssh.")
}

// contents returns what an operator must know before the archive leaves the machine.
func contents(hashKeys bool) string {
	names := "keys, clients, operators and machines"
	if hashKeys {
		names = "clients, operators and machines, and hashes of keys"
	}
	return "This archive contains the names of " + names + ",\nand their addresses. It contains no client tokens, admin tokens or private keys."
}

// archiveText returns the output of support without --json.
func archiveText(a *support.Archive, file string, size int, hashKeys bool) string {
	if file == cli.StandardStream {
		file = "standard output"
	}
	return fmt.Sprintf("wrote %s: %d KiB\n\n  README.txt\n%s\n%s\nYou can read the files before you send it.",
		cli.Printable(file), (size+1023)/1024, a.List(), contents(hashKeys))
}

// archiveJSON is the output of support --json.
type archiveJSON struct {
	File    string        `json:"file"`
	Bytes   int           `json:"bytes"`
	Files   []string      `json:"files"`
	Missing []missingJSON `json:"missing"`
}

type missingJSON struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

func archiveJSONOf(a *support.Archive, file string, size int) archiveJSON {
	result := archiveJSON{file, size, []string{"README.txt"}, []missingJSON{}}
	for _, f := range a.Files {
		if len(f.Data) > 0 {
			result.Files = append(result.Files, f.Name)
		}
		if f.Err != nil {
			result.Missing = append(result.Missing, missingJSON{f.Name, f.Err.Error()})
		}
	}
	return result
}
