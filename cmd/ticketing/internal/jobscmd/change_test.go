package jobscmd

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// nodeWithJobs returns a node that has three jobs with the prefix db/, of which db/b is paused.
func nodeWithJobs(f *clitest.FakeCluster) *clitest.FakeNode {
	a := f.Node("a")
	paused := jobs.Job{Key: "db/b", Pause: &jobs.Pause{By: "alice", Reason: "broken disk"}}
	a.Answers["/jobs?limit=200&q=db%2F&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}, paused, {Key: "db/c"}, {Key: "old-db/a"}}}
	a.Answers["/jobs?limit=200&q=db%2Fa&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}, {Key: "old-db/a"}}}
	a.Answers["/jobs?limit=200&q=b%2F&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}}}
	return a
}

// changedKeys returns the keys for which a node was asked to act.
func changedKeys(n *clitest.FakeNode) string {
	var keys []string
	for _, call := range n.Calls() {
		_, key, isAction := strings.Cut(call, " key=")
		if isAction {
			keys = append(keys, key)
		}
	}
	return strings.Join(keys, " ")
}

func TestAPrefixSelectsOnlyItsJobs(t *testing.T) {
	for _, c := range []struct {
		args       string
		code       int
		keys, text string
	}{
		{"pause --for 2h --prefix db/", exitcode.OK, "db/a db/b db/c", "sooner: ticketing jobs resume --prefix db/"},
		{"pause --for 2h --prefix db/", exitcode.OK, "db/a db/b db/c", "by alice: broken disk"},
		{"resume --prefix db/", exitcode.OK, "db/b", `resumed "db/b"`},
		{"resume --prefix db/a", exitcode.Refused, "", "is paused"},
		{"pause --for 2h --prefix b/", exitcode.Refused, "", `no job has a key that starts with "b/"`},
		{"pause --for 2h --prefix=", exitcode.Usage, "", "empty --prefix"},
		{"resume --prefix=", exitcode.Usage, "", "empty --prefix"},
		{"pause --for 2h --prefix= db/a", exitcode.Usage, "", "either KEY or --prefix"},
		{"pause --for 2h", exitcode.Usage, "", "expected 1 argument"},
		{"pause --prefix db/", exitcode.Usage, "", "missing --for"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := nodeWithJobs(f)
			r := f.Run(strings.Fields("jobs " + c.args + " --node a.example:5226")...)
			if r.Code != c.code || changedKeys(a) != c.keys || !strings.Contains(r.String(), c.text) {
				t.Errorf("%q: got %v after %q", c.args, r, a.Calls())
			}
		})
	}
}

func TestAPrefixNamesEachJobThatItLeavesOut(t *testing.T) {
	forbidden := answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: "not your namespace"}
	unknown := answer.Problem{Status: http.StatusGatewayTimeout, Code: answer.Unknown, Message: "no commit"}
	noAudit := answer.Problem{Status: http.StatusInternalServerError, Code: answer.AuditFailed, Message: "disk full"}
	for _, c := range []struct {
		problem   answer.Problem // for all other jobs
		succeeds  []string
		code      int
		errors    []string
		lastLines string
	}{
		{forbidden, []string{"db/a", "db/c"}, exitcode.Degraded, []string{"", "not your namespace", ""}, "paused 2 of 3 jobs"},
		{forbidden, nil, exitcode.Error, slices.Repeat([]string{"not your namespace"}, 3), "Nothing was changed."},
		{noAudit, []string{"db/a", "db/c"}, exitcode.Degraded, []string{"", "disk full", "not tried"}, "paused 1 of 3 jobs"},
		{unknown, []string{"db/a"}, exitcode.Indeterminate, []string{"", "the result is unknown: no commit", "not tried"}, "may have been made"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := nodeWithJobs(f)
			for _, key := range c.succeeds {
				a.Answers["pause-job for_ms=1000 key="+key] = map[string]bool{"done": true}
			}
			a.Fail(&c.problem)
			args := strings.Fields("jobs pause --prefix db/ --for 1s --node a.example:5226")
			asText, asJSON := f.Run(args...), f.Run(append(args, "--json")...)

			var result selectionResult
			err := json.Unmarshal([]byte(asJSON.Stdout), &result)
			if err != nil || result.Done || len(result.Jobs) != 3 || asJSON.Code != c.code {
				t.Fatalf("%s: got %v, %v", c.problem.Code, asJSON, err)
			}
			if asText.Code != c.code || !strings.Contains(asText.Stderr, c.lastLines) {
				t.Errorf("%s: got %v", c.problem.Code, asText)
			}
			for i, job := range result.Jobs {
				line := `FAILED "` + job.Key + `": ` + c.errors[i]
				if job.Error != c.errors[i] || job.Done != (job.Error == "") || job.Done == strings.Contains(asText.Stdout, line) {
					t.Errorf("%s: got %+v and %v", c.problem.Code, job, asText)
				}
			}
		})
	}
}

func TestAPauseSaysThatAWatchedJobStillRuns(t *testing.T) {
	for _, selection := range []string{"db/a", "--prefix db/"} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := nodeWithJobs(f)
			a.Answers["/job?key=db%2Fa"] = jobs.Job{Key: "db/a", Watched: true, Pause: &jobs.Pause{}}
			a.Answers["/job?key=db%2Fb"] = jobs.Job{Key: "db/b", Pause: &jobs.Pause{}}
			r := f.Run(strings.Fields("jobs pause --for 2h --node a.example:5226 " + selection)...)
			if r.Code != exitcode.OK || strings.Count(r.Stdout, "uses --watch-only, so it still runs") != 1 {
				t.Errorf("%q: got %v", selection, r)
			}
		})
	}
}

func TestPauseAndResumeNeedAKeyOrASelection(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		a := f.Node("a")
		for _, command := range []string{"pause", "resume"} {
			r := f.Run("jobs", command, "--node", "a.example:5226")
			if r.Code != exitcode.Usage || !strings.Contains(r.Stderr, "KEY") || len(a.Calls()) > 0 {
				t.Errorf("%s: got %v after %q", command, r, a.Calls())
			}
		}
	})
}

func TestAPauseSaysThatALongerOneStays(t *testing.T) {
	long := &jobs.Pause{Until: time.Date(2030, 1, 2, 3, 4, 5, 6e6, time.UTC), By: "bob", Reason: "legal hold"}
	for _, c := range []struct{ args, want, not string }{
		{"db/b", `kept the longer pause of "db/b"`, `paused "db/b"`},
		{"db/b --json", `"kept_pause"`, "ended_pause"},
		{"--prefix db/", `kept the longer pause of "db/b"`, "jobs resume"},
		{"--prefix db/ --json", `"kept_pause"`, "ended_pause"},
		{"db/b --shorten", "Before, it was paused until 2030", "kept"},
		{"--prefix db/ --shorten", "Before, it was paused until 2030", "kept"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a, job := f.Node("a"), jobs.Job{Key: "db/b", Pause: long}
			a.Answers["/jobs?limit=200&q=db%2F&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}, job}}
			a.Answers["/job?key=db%2Fb"] = job
			a.Answers["pause-job for_ms=1000 key=db/b"] = apitypes.Intervened{Done: true, KeptPause: long}
			r := f.Run(strings.Fields("jobs pause --for 1s --node a.example:5226 " + c.args)...)
			shortened := slices.Contains(a.Calls(), "pause-job for_ms=1000 key=db/b shorten=2030-01-02T03:04:05.006Z")
			saysSo := strings.Contains(r.Stdout, c.want) && strings.Contains(r.Stdout, "legal hold") && !strings.Contains(r.Stdout, c.not)
			if r.Code != exitcode.OK || !saysSo || shortened != strings.HasSuffix(c.args, "--shorten") {
				t.Errorf("%q: got %v after %q", c.args, r, a.Calls())
			}
		})
	}
}
