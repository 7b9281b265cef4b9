package toolscmd

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

func newAudit(p *cli.Program) *cobra.Command {
	return cli.Group("audit", "Verify an audit log", newAuditVerify(p))
}

func newAuditVerify(p *cli.Program) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check an audit log for changed, added or removed lines",
		Args:  cli.ExactArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			file, err := os.Open(args[0])
			if err != nil {
				return cli.NewFault(exitcode.Error, err, "Nothing was checked.", "Check the file name and the permissions.")
			}
			defer file.Close()
			log := bufio.NewReader(file)
			start, _ := log.Peek(log.Size()) // Verify reports errors
			if text, err := input.Decode(start); err == nil && !bytes.Equal(text, start) {
				return cli.NewFault(exitcode.Error, fmt.Errorf("%s: not as the server writes it: the file has CRLF, a byte order mark or another encoding than UTF-8", args[0]),
					"Nothing was checked, because the check covers every byte.", "Copy the log again in binary mode, without an editor or PowerShell's >.")
			}
			report, err := audit.Verify(log)
			if err != nil {
				return cli.NewFault(exitcode.Error, fmt.Errorf("%s: %w", args[0], err),
					fmt.Sprintf("Valid lines before it: %d.", report.Lines), "Compare the file with a copy kept elsewhere, and find out who can write to it.")
			}
			if asJSON {
				return cli.PrintJSON(p.Stdout, verifyJSON{report.Lines, report.Last})
			}
			fmt.Fprintln(p.Stderr, auditScope(report))
			if report.Lines == 0 {
				return cli.PrintText(p.Stdout, "valid: 0 lines")
			}
			return cli.PrintText(p.Stdout, "valid: %d lines, last hash %s", report.Lines, report.Last)
		},
	}
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

// auditScope says what a valid log doesn't contain.
func auditScope(report audit.Report) string {
	const others = "The other nodes, also removed ones, have their own files."
	if report.Lines == 0 {
		return "This file has no actions. Earlier ones may be in a file that was moved away. " + others
	}
	return "This file has the actions of one node since " + report.Began.Format(time.RFC3339) + ". " + others
}

// verifyJSON is the output of audit verify --json.
type verifyJSON struct {
	Lines uint64 `json:"lines"`
	Last  string `json:"last_hash"`
}
