package lockscmd

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestStopChoosesOneHolder(t *testing.T) {
	pool := apitypes.KeyDetails{Row: table.Form{Key: "pool", Held: true, Holders: 2}, Holders: []table.Form{
		{Key: "pool", Token: "7", Client: "gpu-1 encode[5]"}, {Key: "pool", Token: "8", Client: "gpu-2\x1b encode[6]"},
	}}
	for _, c := range []struct {
		flags string
		code  int
		text  string
	}{
		{"", exitcode.Refused, `--token 8  gpu-2\x1b encode[6]`},
		{"--client encode", exitcode.Refused, "2 holders"},
		{"--token 9", exitcode.Refused, "no holder"},
		{"--token x", exitcode.Usage, "invalid --token"},
		{"--token 7 --pause 31d", exitcode.Usage, "at most 30d"},
		{"--token 7 --pause 0s", exitcode.Usage, "longer than 0"},
		{"--client gpu-2 --wait 0s", exitcode.OK, "to stop, token 8"},
		{"--token 7", exitcode.Degraded, "has not ended yet"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := f.Node("a")
			a.Answers["/key?key=pool"] = pool
			r := f.Run(strings.Fields("locks stop pool --node a.example:5226 " + c.flags)...)
			asked := slices.ContainsFunc(a.Calls(), func(call string) bool { return strings.HasPrefix(call, "stop ") })
			if r.Code != c.code || !strings.Contains(r.String(), c.text) || asked != (c.code == exitcode.OK || c.code == exitcode.Degraded) {
				t.Errorf("%q: got %v after %q", c.flags, r, a.Calls())
			}
		})
	}
}

func TestOnlyAReleaseProvesThatTheWorkHasEnded(t *testing.T) {
	for end, want := range map[string]bool{"released": true, "expired": false, "forced": false, "": false} {
		var k apitypes.KeyDetails
		text := `{"row":{"held":true,"client":"db-2"},"job":true,"holders":[{"token":"8"}],"grants":[{"token":"7","end":"` + end + `"}]}`
		if err := json.Unmarshal([]byte(text), &k); err != nil {
			t.Fatal(err)
		}
		s := stopResult{Key: "report", Token: "7"}
		s.update(&k)
		if s.workHasEnded() != want || strings.Contains(s.text(cli.Hints{}), "lock is released") != want ||
			!strings.Contains(s.text(cli.Hints{}), "db-2 has taken over") {
			t.Errorf("%q: got %q", end, s.text(cli.Hints{}))
		}
	}
}

func TestOnlyItsReportProvesThatAWatchedRunHasEnded(t *testing.T) {
	for outcome, want := range map[string]string{
		"interrupted": "the work has ended;", "succeeded": "the work has ended;", "running": "has not ended yet",
		"lost": "check on its host", "finished": "check on its host",
	} {
		s := stopResult{Key: "report", Token: "7", Watched: true}
		s.updateWatched(&jobs.Job{Runs: []jobs.Run{{Token: "7", Outcome: outcome, Watched: true}, {Token: "8", Outcome: "succeeded", Watched: true}}})
		if !strings.Contains(s.text(cli.Hints{}), want) || s.workHasEnded() != (want == "the work has ended;") {
			t.Errorf("%s: got %q", outcome, s.text(cli.Hints{}))
		}
	}
}

func TestAStopThatCameTooLateSaysSo(t *testing.T) {
	for outcome, want := range map[string]bool{"succeeded": true, "failed": true, "interrupted": false, "lost": false} {
		watched := stopResult{Key: "report", Token: "7", Watched: true}
		watched.updateWatched(&jobs.Job{Runs: []jobs.Run{{Token: "7", Outcome: outcome, Watched: true}}})
		past := apitypes.PastGrant{Token: "7", End: "released"}
		past.Outcome = outcome
		locked := stopResult{Key: "report", Token: "7"}
		locked.update(&apitypes.KeyDetails{Job: true, Grants: []apitypes.PastGrant{past}})
		for _, s := range []stopResult{watched, locked} {
			if text := s.text(cli.Hints{}); s.TooLate != want || strings.Contains(text, "came too late") != want {
				t.Errorf("%s: got %q", outcome, text)
			}
		}
	}
}
