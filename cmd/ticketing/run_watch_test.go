package main

import (
	"strings"
	"testing"
)

func TestOnlyALineWithWatchOnlyRunsDespiteItsMistakes(t *testing.T) {
	cmd := newRun(&program{})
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
	if got := watchedCommand(newAcquire(&program{}), strings.Fields("acquire k --watch-only -- job")); got != nil {
		t.Errorf("acquire: got %q", got)
	}
}
