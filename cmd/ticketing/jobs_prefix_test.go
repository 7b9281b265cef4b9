package main

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// nodeWithJobs returns a node that has three jobs with the prefix db/, of which db/b is paused.
func nodeWithJobs(f *fakeCluster) *fakeNode {
	a := f.node("a")
	paused := jobs.Job{Key: "db/b", Pause: &jobs.Pause{By: "alice", Reason: "broken disk"}}
	a.answers["/jobs?limit=200&q=db%2F&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}, paused, {Key: "db/c"}, {Key: "old-db/a"}}}
	a.answers["/jobs?limit=200&q=db%2Fa&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}, {Key: "old-db/a"}}}
	a.answers["/jobs?limit=200&q=b%2F&sort=key"] = jobs.List{Rows: []jobs.Job{{Key: "db/a"}}}
	return a
}

// changedKeys returns the keys for which a node was asked to act.
func changedKeys(n *fakeNode) string {
	var keys []string
	for _, call := range n.calls() {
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
		{"pause --for 2h --prefix db/", exitOK, "db/a db/b db/c", "sooner: ticketing jobs resume --prefix db/"},
		{"pause --for 2h --prefix db/", exitOK, "db/a db/b db/c", "by alice: broken disk"},
		{"resume --prefix db/", exitOK, "db/b", `resumed "db/b"`},
		{"resume --prefix db/a", exitRefused, "", "is paused"},
		{"pause --for 2h --prefix b/", exitRefused, "", `no job has a key that starts with "b/"`},
		{"pause --for 2h --prefix=", exitUsage, "", "empty --prefix"},
		{"resume --prefix=", exitUsage, "", "empty --prefix"},
		{"pause --for 2h --prefix= db/a", exitUsage, "", "either KEY or --prefix"},
		{"pause --for 2h", exitUsage, "", "expected 1 argument"},
		{"pause --prefix db/", exitUsage, "", "missing --for"},
	} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			a := nodeWithJobs(f)
			r := f.run(strings.Fields("jobs " + c.args + " --node a.example:5226")...)
			if r.code != c.code || changedKeys(a) != c.keys || !strings.Contains(r.String(), c.text) {
				t.Errorf("%q: got %v after %q", c.args, r, a.calls())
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
		{forbidden, []string{"db/a", "db/c"}, exitDegraded, []string{"", "not your namespace", ""}, "paused 2 of 3 jobs"},
		{forbidden, nil, exitError, slices.Repeat([]string{"not your namespace"}, 3), "Nothing was changed."},
		{noAudit, []string{"db/a", "db/c"}, exitDegraded, []string{"", "disk full", "not tried"}, "paused 1 of 3 jobs"},
		{unknown, []string{"db/a"}, exitIndeterminate, []string{"", "the result is unknown: no commit", "not tried"}, "may have been made"},
	} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			a := nodeWithJobs(f)
			for _, key := range c.succeeds {
				a.answers["pause-job for_ms=1000 key="+key] = map[string]bool{"done": true}
			}
			a.fail(&c.problem)
			args := strings.Fields("jobs pause --prefix db/ --for 1s --node a.example:5226")
			asText, asJSON := f.run(args...), f.run(append(args, "--json")...)

			var result prefixResult
			err := json.Unmarshal([]byte(asJSON.stdout), &result)
			if err != nil || result.Done || len(result.Jobs) != 3 || asJSON.code != c.code {
				t.Fatalf("%s: got %v, %v", c.problem.Code, asJSON, err)
			}
			if asText.code != c.code || !strings.Contains(asText.stderr, c.lastLines) {
				t.Errorf("%s: got %v", c.problem.Code, asText)
			}
			for i, job := range result.Jobs {
				line := `FAILED "` + job.Key + `": ` + c.errors[i]
				if job.Error != c.errors[i] || job.Done != (job.Error == "") || job.Done == strings.Contains(asText.stdout, line) {
					t.Errorf("%s: got %+v and %v", c.problem.Code, job, asText)
				}
			}
		})
	}
}

func TestAPauseSaysThatAWatchedJobStillRuns(t *testing.T) {
	for _, selection := range []string{"db/a", "--prefix db/"} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			a := nodeWithJobs(f)
			a.answers["/job?key=db%2Fa"] = jobs.Job{Key: "db/a", Watched: true, Pause: &jobs.Pause{}}
			a.answers["/job?key=db%2Fb"] = jobs.Job{Key: "db/b", Pause: &jobs.Pause{}}
			r := f.run(strings.Fields("jobs pause --for 2h --node a.example:5226 " + selection)...)
			if r.code != exitOK || strings.Count(r.stdout, "only watched, so it still runs") != 1 {
				t.Errorf("%q: got %v", selection, r)
			}
		})
	}
}

// 0.2.0 had no such subcommands.
func TestPauseAndResumeAloneShowTheJobsOfTheseNames(t *testing.T) {
	for _, key := range []string{"pause", "resume"} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			a := f.node("a")
			a.answers["/job?key="+key] = jobs.Job{Key: key, State: jobs.Succeeded}
			for _, format := range []string{"--json=false", "--json"} {
				got, want := f.run("jobs", key, format, "--node", "a.example:5226"), f.run("jobs", format, "--node", "a.example:5226", "--", key)
				if got.code != exitOK || got != want {
					t.Errorf("got %v, want %v", got, want)
				}
			}

			delete(a.answers, "/job?key="+key)
			a.fail(&answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "no such job"})
			if r := f.run("jobs", key, "--node", "a.example:5226"); r.code != exitRefused || !strings.Contains(r.stderr, "jobs "+key+" KEY") {
				t.Errorf("without such a job: got %v", r)
			}
		})
	}
}
