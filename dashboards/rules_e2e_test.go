//go:build e2e

package dashboards_test

import (
	"testing"
)

func TestRulesPassTheirUnitTests(t *testing.T) {
	if said, err := promtool(t, append([]string{"test", "rules"}, rulesTests...)...); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
