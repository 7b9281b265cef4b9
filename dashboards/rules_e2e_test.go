//go:build e2e

package dashboards_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// promtool evaluates every loaded rule at every step of a case. To save that time, each case runs with only the rules
// that can affect its result.
func TestRulesPassTheirUnitTests(t *testing.T) {
	t.Parallel()
	dir, rules := t.TempDir(), parseYAML[ruleSet](t, read(t, rulesFile))
	args := []string{"test", "rules"}
	for _, file := range rulesTests {
		text := read(t, file)
		whole := parseYAML[caseFile](t, text)
		for i, c := range parseYAML[struct{ Tests []ruleCase }](t, text).Tests {
			name := fmt.Sprintf("case-%d-of-%s", i+1, filepath.Base(file))
			single := whole
			single.Tests = whole.Tests[i : i+1]
			single.RuleFiles = []string{saveYAML(t, dir, "rules-for-"+name, rules.neededFor(c))}
			args = append(args, saveYAML(t, dir, name, single))
		}
	}
	if said, err := promtool(t, args...); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}

// caseFile is a file of unit tests for the rules.
type caseFile struct {
	RuleFiles []string `yaml:"rule_files"`
	Tests     []struct {
		Inputs []struct{ Series, Values string } `yaml:"input_series"` // without a type, 0x60 would become a number
		Others map[string]any                    `yaml:",inline"`
	}
	Others map[string]any `yaml:",inline"`
}

// ruleCase has what a unit test of the rules reads.
type ruleCase struct {
	Alerts  []struct{ Alertname string } `yaml:"alert_rule_test"`
	Queries []struct{ Expr string }      `yaml:"promql_expr_test"`
}

// ruleSet is a rules file.
type ruleSet struct {
	Groups []struct {
		Rules  []rule
		Others map[string]any `yaml:",inline"`
	}
}

type rule struct {
	Alert, Record string `yaml:",omitempty"`
	Expr          string
	Others        map[string]any `yaml:",inline"`
}

// alertSelector matches a use of the series ALERTS. Its group has the pattern of the selected alerts, or is empty for all.
var alertSelector = regexp.MustCompile(`ALERTS(?:\{[^}]*alertname=~?"([^"]*)")?`)

// isReadBy reports whether an expression may read the rule's results.
func (r rule) isReadBy(expr string) bool {
	if r.Record != "" {
		return slices.Contains(name.FindAllString(expr, -1), r.Record)
	}
	selectsIt := func(match []string) bool { return regexp.MustCompile(match[1]).MatchString(r.Alert) }
	return slices.ContainsFunc(alertSelector.FindAllStringSubmatch(expr, -1), selectsIt)
}

// neededFor returns the rules that a case reads, directly or through other rules. They keep their groups and their order.
func (s ruleSet) neededFor(c ruleCase) ruleSet {
	needed := map[string]bool{}
	for _, a := range c.Alerts {
		s.markInputs(fmt.Sprintf("ALERTS{alertname=%q}", a.Alertname), needed)
	}
	for _, query := range c.Queries {
		s.markInputs(query.Expr, needed)
	}
	s.Groups = slices.Clone(s.Groups)
	for i, group := range s.Groups {
		s.Groups[i].Rules = slices.DeleteFunc(slices.Clone(group.Rules), func(r rule) bool { return !needed[r.Alert+r.Record] })
	}
	return s
}

// markInputs adds the names of all rules on which an expression depends.
func (s ruleSet) markInputs(expr string, names map[string]bool) {
	for _, group := range s.Groups {
		for _, r := range group.Rules {
			if !names[r.Alert+r.Record] && r.isReadBy(expr) {
				names[r.Alert+r.Record] = true
				s.markInputs(r.Expr, names)
			}
		}
	}
}

// A case that expects silence would pass if the rule in question were left out.
func TestACaseRunsWithEveryRuleThatItReads(t *testing.T) {
	rules := parseYAML[ruleSet](t, read(t, rulesFile))
	count := func(s ruleSet) (n int) {
		for _, group := range s.Groups {
			n += len(group.Rules)
		}
		return n
	}
	for text, want := range map[string]int{
		`promql_expr_test: [{expr: ALERTS}]`:                                   count(rules),
		`promql_expr_test: [{expr: 'ALERTS{alertname!="TicketingNoLeader"}'}]`: count(rules),
		`promql_expr_test: [{expr: 'ALERTS{alertname=~"TicketingJob.*"}'}]`:    8, // five alerts and three recording rules
		`alert_rule_test: [{alertname: TicketingDeadlock}]`:                    3,
	} {
		if got := count(rules.neededFor(parseYAML[ruleCase](t, text))); got != want {
			t.Errorf("%s: got %d rules, want %d", text, got, want)
		}
	}
}
