package main

import (
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
)

// The flags that make a job differ in what they change, and the manual has one table of that. A watched run takes
// another path through the code, so its row is not compared.
func TestTheTableOfJobFlagsAgreesWithRun(t *testing.T) {
	values := map[string]string{
		"schedule": "@daily", "once-per": "day", "cooldown": "1m",
		"overdue": "26h", "warn-after": "1m", "alert-after": "2",
	}
	table := sectionOf(document(t, "../../docs/run-reference.md"), "## Flags that make a job\n")
	for flag, value := range values {
		row := regexp.MustCompile("(?m)^\\| `--" + flag + "` \\| (.*) \\|$").FindStringSubmatch(table)
		if row == nil {
			t.Fatalf("the table lacks --%s", flag)
		}
		cells := strings.Split(row[1], " | ")
		skips, silent, pauseCode, warns, report := cells[0], cells[1], cells[2], cells[3], cells[4]

		r := &runner{p: &program{stderr: io.Discard}, key: "k"}
		cmd := new(cobra.Command)
		r.flags.add(cmd)
		err := cmd.Flags().Set(flag, value)
		if err != nil {
			t.Fatal(err)
		}
		exit, _ := errors.AsType[*exitCodeError](r.skipPaused(client.PausedError{}))
		failsInPause := exit != nil && exit.code == runHeld

		for column, agrees := range map[string]bool{
			"skips":  (skips != "no") == (r.flags.periodic() || r.flags.skipsIfHeld()),
			"silent": (silent == "yes") == r.flags.waitsSilently(),
			"pause":  (pauseCode == "120") == failsInPause,
			"warns":  (warns == "yes") == r.flags.isJob(),
			"report": (report == "at least 30 s") == r.flags.scheduled(),
		} {
			if !agrees {
				t.Errorf("--%s: the column %q is wrong: %s", flag, column, row[0])
			}
		}
	}
}
