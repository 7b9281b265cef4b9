package runcmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

func TestOnlyALineWithWatchOnlyRunsDespiteItsMistakes(t *testing.T) {
	cmd := newRun(&cli.Program{})
	for line, want := range map[string]string{
		"run k --watch-only --unknown 5 -- job a":                             "job a",
		"run k --lease --try --watch-only=true -- job -- a":                   "job -- a",
		"run k --schedule 0 2 * * * --watch-only -- job":                      "job",
		"run k --watch-only --":                                               "",
		"run k --watch-only job":                                              "",
		"run k -- job --watch-only -- a":                                      "",
		"run k --note --watch-only -- job":                                    "",
		"run k --note=--watch-only -- job":                                    "",
		"run k --watch-only --watch-only=false -- job":                        "",
		"run k --watch-only=maybe -- job":                                     "",
		"run k --watch-only git checkout -- job":                              "",
		"run outer --schedule @daily ticketing run inner --watch-only -- job": "",
		"run watch-only -- job":                                               "",
	} {
		if got := strings.Join(watchedCommand(cmd, strings.Fields(line)), " "); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
	if got := watchedCommand(&cobra.Command{Use: "acquire"}, strings.Fields("acquire k --watch-only -- job")); got != nil {
		t.Errorf("acquire: got %q", got)
	}
}
