package jobscmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	firstPage  = "/jobs?limit=200&q=&sort=key&state="
	secondPage = "/jobs?after=more&limit=200&q=&sort=key&state="
)

func TestTheJSONOfAllPagesIsOneListWithBadJobsFirst(t *testing.T) {
	runs := []jobs.Run{{Outcome: jobs.OutcomeRunning, Client: strings.Repeat("<db-1> \u202e\n", 10_000)}}
	a := jobs.Job{Key: "a", State: jobs.Succeeded, Runs: runs}
	b := jobs.Job{Key: `b"rows":[`, State: jobs.Running}
	c := jobs.Job{Key: "c", State: jobs.Failing, Runs: runs}
	for name, test := range map[string]struct{ first, second, want []jobs.Job }{
		"two pages": {[]jobs.Job{a, b}, []jobs.Job{c}, []jobs.Job{c, a, b}},
		"no job":    {want: []jobs.Job{}},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			first := jobs.List{Rows: test.first, Total: 7, Matched: len(test.want), States: jobs.Counts{jobs.Failing: 1}}
			second, whole := first, first
			second.Rows, whole.Rows = test.second, test.want
			if test.second != nil {
				first.Next = "more"
			}
			node := f.Node("a")
			node.Answers[firstPage], node.Answers[secondPage] = first, second

			var want strings.Builder
			err := cli.PrintJSON(&want, whole)
			r := f.Run(strings.Fields("jobs --json" + onNodeA)...)
			if err != nil || r.Stdout != want.String() {
				t.Errorf("%s: got %.500s, want %.500s; %v", name, r.Stdout, &want, err)
			}
		})
	}
}

func TestAListWhoseSecondPageFailsPrintsNoJob(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		node := f.Node("a")
		node.Answers[firstPage] = jobs.List{Rows: []jobs.Job{{Key: "early"}}, Next: "more"}
		node.Answers[secondPage] = []byte("{")
		r := f.Run(strings.Fields("jobs --json" + onNodeA)...)
		if r.Code == exitcode.OK || strings.Contains(r.Stdout, "early") {
			t.Errorf("got %v", r)
		}
	})
}
