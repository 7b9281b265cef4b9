//go:build e2e && unix

package mistakes

import (
	"net/http"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestWarningOfLostGrantsOutlivesTheLeadershipAndChangesNoExitCode(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	unknown := grantOf(t, c, "other") + 1<<40
	var answer testcluster.Answer
	testenv.Await(t, "an answer to the renewal", func() bool {
		answer = c.Follower().Post("renew", `{"key": "payroll", "token": "%d", "name": "web-3"}`, unknown)
		return answer.Status == http.StatusGone
	})
	if answer.Code != "not_current" || !strings.Contains(answer.Body, `"lost":true`) {
		t.Errorf("got %s", answer.Body)
	}

	next := c.Follower()
	makeLeader(t, c, next)
	for _, flag := range []string{"--strict", "--can-restart"} {
		awaitResult(t, c, next, []string{"status", flag}, func(r testcluster.Result) bool {
			warns := strings.Contains(r.Output, "WARNING: lost grants") && strings.Contains(r.Output, `"payroll", from "web-3`)
			return r.Code == 0 && strings.HasPrefix(r.Output, "healthy") && warns
		})
	}

	var logs string
	for _, n := range c.Nodes {
		logs += n.Log()
	}
	if got := strings.Count(logs, "the server may have lost data"); got != 1 {
		t.Errorf("got %d warnings in the logs", got)
	}
}
