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

// releasedDir returns this directory as it was in the latest release. People keep their dashboards and rules when they
// upgrade the server.
func releasedDir(t *testing.T) string {
	return released.Part(t, released.Latest, "dashboards")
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
