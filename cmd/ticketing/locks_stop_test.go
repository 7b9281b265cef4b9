package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

func TestStopChoosesOneHolder(t *testing.T) {
	pool := api.KeyDetails{Row: table.Form{Key: "pool", Held: true, Holders: 2}, Holders: []table.Form{
		{Key: "pool", Token: "7", Client: "gpu-1 encode[5]"}, {Key: "pool", Token: "8", Client: "gpu-2\x1b encode[6]"},
	}}
	for _, c := range []struct {
		flags string
		code  int
		text  string
	}{
		{"", exitRefused, `--token 8  gpu-2\x1b encode[6]`},
		{"--client encode", exitRefused, "2 holders"},
		{"--token 9", exitRefused, "no holder"},
		{"--token x", exitUsage, "invalid --token"},
		{"--token 7 --pause 31d", exitUsage, "at most 30d"},
		{"--token 7 --pause 0s", exitUsage, "longer than 0"},
		{"--client gpu-2 --wait 0s", exitOK, "to stop, token 8"},
		{"--token 7", exitDegraded, "has not ended yet"},
	} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			a := f.node("a")
			a.answers["/key?key=pool"] = pool
			r := f.run(strings.Fields("locks stop pool --node a.example:5226 " + c.flags)...)
			asked := slices.ContainsFunc(a.calls(), func(call string) bool { return strings.HasPrefix(call, "stop ") })
			if r.code != c.code || !strings.Contains(r.String(), c.text) || asked != (c.code == exitOK || c.code == exitDegraded) {
				t.Errorf("%q: got %v after %q", c.flags, r, a.calls())
			}
		})
	}
}

func TestOnlyAReleaseProvesThatTheWorkHasEnded(t *testing.T) {
	for end, want := range map[string]bool{"released": true, "expired": false, "forced": false, "": false} {
		var k api.KeyDetails
		text := `{"row":{"held":true,"client":"db-2"},"job":true,"holders":[{"token":"8"}],"grants":[{"token":"7","end":"` + end + `"}]}`
		if err := json.Unmarshal([]byte(text), &k); err != nil {
			t.Fatal(err)
		}
		s := stopResult{Key: "report", Token: "7"}
		s.update(&k)
		if s.workHasEnded() != want || strings.Contains(s.text(), "lock is released") != want || !strings.Contains(s.text(), "db-2 has taken over") {
			t.Errorf("%q: got %q", end, s.text())
		}
	}
}

func TestKeptOutputStaysText(t *testing.T) {
	got := outputText(&api.RunOutput{Output: "a\tb\r\n\x1b[2Jgone\rover\n\nlast", Bytes: 20})
	want := "Output of the last failure:\n  | a    b\n  | \\x1b[2Jgone\\rover\n  | \n  | last\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKeptOutputLosesOnlyItsColours(t *testing.T) {
	got := outputText(&api.RunOutput{Output: "\x1b[1;31m\x1b[Kerror\x1b[m [0m \x1b[2J \x1b\x1b[0m[2J"})
	want := "Output of the last failure:\n  | error [0m \\x1b[2J \\x1b[2J\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyItsReportProvesThatAWatchedRunHasEnded(t *testing.T) {
	for outcome, want := range map[string]string{
		"interrupted": "the work has ended;", "succeeded": "the work has ended;", "running": "has not ended yet",
		"lost": "check on its machine", "finished": "check on its machine",
	} {
		s := stopResult{Key: "report", Token: "7", Watched: true}
		s.updateWatched(&jobs.Job{Runs: []jobs.Run{{Token: "7", Outcome: outcome, Watched: true}, {Token: "8", Outcome: "succeeded", Watched: true}}})
		if !strings.Contains(s.text(), want) || s.workHasEnded() != (want == "the work has ended;") {
			t.Errorf("%s: got %q", outcome, s.text())
		}
	}
}
