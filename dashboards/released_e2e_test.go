//go:build e2e

package dashboards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// releasedDir returns this directory as it was in 0.6.0. People keep their dashboards and rules when they upgrade the server.
func releasedDir(t *testing.T) string {
	return released.Part(t, released.V0_6, "dashboards")
}

// releasedShows has what the released panels show at the moment busy, where that differs from today's panels.
var releasedShows = map[string]string{
	"Acquires by outcome":     strings.ReplaceAll(busy.shows["Acquires by outcome"], "timeout or failed try", "timeout"),
	"Open incidents":          strings.ReplaceAll(busy.shows["Open incidents"], "no namespace", "*"),
	"Incidents over time":     "* backup = 1; billing/* billing/invoices = 1; billing/* billing/payroll = 1; data/* = 2",
	"Failed runs":             "namespace | outcome | runs; * | timed_out | 1; billing/* | failed | 3",
	"Oldest waiter":           "age = 1.07 hours; overdue = 500 ms",
	"Rejected acquires":       "key_limit waiters = 3 /s; lock_quota = 1 /s",
	"Quota use by namespace":  "billing/* locks = 100%; data/* waiters = 20%",
	"Rejections by namespace": "billing/* lock_quota = 1 /s; data/* busy = 3 /s",
	"Denials by namespace":    "data/* observe = 1 /s",
	"Follower lag":            "id-b = 0; id-c = 40",
	"Nodes": lines(
		"node | version | revision | configuration | uptime",
		"a | 0.5.0 | abc | 12e4 | 1.23 hours",
		"b | 0.5.0 | abc | 12e4 | 1.23 hours",
		"c | 0.5.0 | abc | 12e4 | 1.23 hours",
	),
}

// awaitWorkingRules waits until all loaded rules have been evaluated, and the nodes report each metric that those read.
// A rule on a missing metric or label would look healthy, and never fire.
func (p *prometheus) awaitWorkingRules(rules string) {
	p.t.Helper()
	has := documented(p.t)
	var wanted []string
	for _, group := range parseYAML[ruleSet](p.t, rules).Groups {
		for _, r := range group.Rules {
			for _, what := range unknown(r.Expr, has) {
				p.t.Errorf("%s: unknown metric or label: %s", r.Alert+r.Record, what)
			}
			wanted = append(wanted, name.FindAllString(r.Expr, -1)...)
		}
	}
	isSettled := func(metric string) bool {
		isExpected := strings.HasPrefix(metric, "ticketing_") && !strings.HasPrefix(metric, "ticketing_webhook_") // webhooks aren't set up
		return !isExpected || len(p.query("count("+metric+")", time.Now())) > 0
	}
	await(p.t, func() string {
		wanted = slices.DeleteFunc(wanted, isSettled)
		if len(wanted) > 0 {
			return fmt.Sprint("no node reports ", wanted)
		}
		return p.unhealthyRules(strings.Count(rules, "- alert: "))
	})
}
