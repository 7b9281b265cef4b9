package runcmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestRunRejectsInvalidJobFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--once-per 7m":                  "divide a day",
		"--once-per month":               "--schedule",
		"--once-per=":                    "invalid period",
		"--scheduled-at @1772326800":     "requires --once-per",
		"--once-per day --scheduled-at=": "with its offset",
		"--overdue 401d":                 "400d",
		"--slots 0":                      "--shared",
		"--slots 2 --shared":             "--shared",
		"--try --wait 1s":                "--wait",
		"--slots 2 --once-per 1d":        "exclusive",
		"--shared --try --cooldown 1m":   "exclusive",
	} {
		if r := clitest.Run(t, nil, strings.Fields("run k "+flags+" -- no-such-command")...); r.Code != exitcode.RunError || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: %v", flags, r)
		}
	}
}

func TestAnInvalidNumberIsExplained(t *testing.T) {
	for flag, want := range map[string]string{
		"--alert-after=3x": "must be an integer", "--alert-after=99999999999999999999": "out of range", "--try=maybe": "must be true or false",
	} {
		r := clitest.Run(t, nil, "run", "key", flag, "--", "true")
		if r.Code == exitcode.OK || !strings.Contains(r.Stderr, want) || strings.Contains(r.Stderr, "strconv") {
			t.Errorf("%s: got %v", flag, r)
		}
	}
}
