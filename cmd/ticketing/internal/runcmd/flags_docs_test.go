package runcmd

import (
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// The flags that make a job differ in what they change, and the manual has one table of that. A watched run takes
// another path through the code, so its row is not compared.
func TestTheTableOfJobFlagsAgreesWithRun(t *testing.T) {
	values := map[string]string{
		"schedule": "@daily", "once-per": "day", "cooldown": "1m",
		"overdue": "26h", "warn-after": "1m", "alert-after": "2",
	}
	table := clitest.SectionOf(clitest.Document(t, "docs/jobs/run-reference.md"), "## Flags that make a job\n")
	for flag, value := range values {
		row := regexp.MustCompile("(?m)^\\| `--" + flag + "` \\| (.*) \\|$").FindStringSubmatch(table)
		if row == nil {
			t.Fatalf("the table lacks --%s", flag)
		}
		cells := strings.Split(row[1], " | ")
		skips, silent, pauseCode, warns := cells[0], cells[1], cells[2], cells[3]

		r := &runner{p: &cli.Program{Stderr: io.Discard}, key: "k"}
		cmd := new(cobra.Command)
		r.flags.Add(cmd)
		err := cmd.Flags().Set(flag, value)
		if err != nil {
			t.Fatal(err)
		}
		exit, _ := errors.AsType[*cli.ExitCodeError](r.skipPaused(client.PausedError{}))
		failsInPause := exit != nil && exit.Code == exitcode.RunHeld

		for column, agrees := range map[string]bool{
			"skips":  (skips != "no") == (r.flags.Periodic() || r.flags.SkipsIfHeld()),
			"silent": (silent == "yes") == r.flags.WaitsSilently(),
			"pause":  (pauseCode == "120") == failsInPause,
			"warns":  (warns == "yes") == r.flags.IsJob(),
		} {
			if !agrees {
				t.Errorf("--%s: the column %q is wrong: %s", flag, column, row[0])
			}
		}
	}
}
