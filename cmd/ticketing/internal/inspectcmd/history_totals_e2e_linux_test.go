//go:build e2e

package inspectcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pastOf returns the answer of "history --json", or the zero answer if that fails.
func pastOf(c *clitest.Cluster, n *testcluster.Node, args ...string) (past apitypes.Timeline) {
	r := c.Operate(n, append([]string{"history", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(r.Stdout), &past); err != nil || past.Totals == nil {
		return apitypes.Timeline{Totals: new(apitypes.Totals)}
	}
	return past
}

// contend lets four workers run 100 times on one key. Every twentieth run fails.
func contend(c *clitest.Cluster, key string) {
	b, err := client.New(client.Config{Addrs: c.Addrs(), Name: "web-1 report[7]"})
	if err != nil {
		c.T.Fatal(err)
	}
	defer b.Close()
	planned := errors.New("a planned failure")
	var workers sync.WaitGroup
	for worker := range 4 {
		workers.Go(func() {
			for i := range 25 {
				var want error
				if (25*worker+i)%20 == 0 {
					want = planned
				}
				work := func(context.Context, []*client.Ticket) error { return want }
				if err := b.Hold(c.T.Context(), []string{key}, client.HoldOptions{Overdue: time.Hour}, work); !errors.Is(err, want) {
					c.T.Errorf("got %v, want %v", err, want)
				}
			}
		})
	}
	workers.Wait()
}

// The counts of a known workload stay exact across a change of leader and a restart of all nodes. The history also has
// the outages and the dead node, and never shows two holders at once.
func TestHistoryIsTrueAcrossAFailoverAndARestart(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	check := func(runs uint64) {
		t.Helper()
		leader := c.Serving()
		for _, args := range [][]string{{"report"}, {"--client", "web-1 report"}, {}} {
			testenv.Await(t, "the totals of history "+strings.Join(args, " "), func() bool {
				got := pastOf(c, leader, args...).Totals
				return got.Grants == runs && got.Failed == runs/20 && got.Succeeded == runs-runs/20
			})
		}
		list := slices.DeleteFunc(pastOf(c, leader, "report").Events, func(e apitypes.TimelineEvent) bool { return e.Token == "" })
		newestFirst := func(a, b apitypes.TimelineEvent) int {
			return cmp.Or(cmp.Compare(b.Token, a.Token), cmp.Compare(b.Kind, a.Kind))
		}
		if len(list) < 32 || !slices.IsSortedFunc(list, newestFirst) {
			t.Errorf("a grant is listed before the previous release: %+v", list)
		}
	}
	contend(c, "report")
	check(100)

	awaitCopiedHistory(c, "key=report", func(past apitypes.Timeline) bool {
		return past.Totals != nil && past.Totals.Failed+past.Totals.Succeeded == 100
	})
	first := c.Serving()
	first.Kill()
	c.Leader()
	contend(c, "report")
	check(200)
	has := func(kind, node string, least int) {
		t.Helper()
		testenv.Await(t, kind+" "+node+" in the history", func() bool {
			list := pastOf(c, c.Serving()).Events
			return len(slices.DeleteFunc(list, func(e apitypes.TimelineEvent) bool { return e.Kind != kind || e.Client != node })) >= least
		})
	}
	has("outage", "", 1)
	has("node_down", first.ID, 1)

	for _, n := range c.Running(first) {
		c.StopCleanly(n)
	}
	c.Start()
	check(200)
	has("outage", "", 2)
	has("node_up", first.ID, 1)
}
