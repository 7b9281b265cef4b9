package dashboards_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

const rulesFile = "prometheus/ticketing.rules.yml"

var rulesTests, _ = filepath.Glob("prometheus/*_test.yml") // the pattern is valid

// alert is an alert in the rules file.
type alert struct{ name, text string }

// alerts returns the alerts in the rules file.
func alerts(t *testing.T) (list []alert) {
	t.Helper()
	for _, text := range strings.Split(read(t, rulesFile), "- alert: ")[1:] {
		name, _, _ := strings.Cut(text, "\n")
		list = append(list, alert{name, text})
	}
	if len(list) < 15 {
		t.Fatalf("got %d alerts, want at least 15", len(list))
	}
	return list
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// toolTimeout bounds one run of promtool.
const toolTimeout = 6 * time.Minute

// promtool runs Prometheus' promtool and returns its output. If it is missing, the test is
// skipped, or fails if CI is set.
func promtool(t *testing.T, args ...string) (said string, err error) {
	t.Helper()
	need.Tool(t, "promtool")
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "promtool", args...)
	cmd.Env = append(os.Environ(), "GOGC=800") // it produces much garbage on a small heap
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestRulesAreValid(t *testing.T) {
	if said, err := promtool(t, "check", "rules", rulesFile); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}

// The range of an alert must be shorter than its "for". Otherwise, a short problem could trigger
// the alert after it is over.
func TestAlertRangesAreShorterThanFor(t *testing.T) {
	wait := regexp.MustCompile(`\n {8}for: (\w+)\n`)
	window := regexp.MustCompile(`\[(\w+)\]|:(?:rate|p99_)(\d+m)`) // also in the names of recorded metrics
	for _, a := range alerts(t) {
		m := wait.FindStringSubmatch(a.text)
		if m == nil {
			continue // fires at once
		}
		if a.name == "TicketingAllTargetsMissing" {
			continue // its range remembers the job, not the problem
		}
		for _, w := range window.FindAllStringSubmatch(a.text, -1) {
			if back := w[1] + w[2]; duration(t, back) >= duration(t, m[1]) {
				t.Errorf("%s: for is %s, but the range is %s", a.name, m[1], back)
			}
		}
	}
}

func duration(t *testing.T, text string) time.Duration {
	t.Helper()
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// The rules' unit tests have a case for each alert that fires, and one that doesn't.
func TestEveryAlertHasUnitTests(t *testing.T) {
	expected := regexp.MustCompile(`alertname: (\w+)\s*,?\s+exp_alerts:( \[\])?`)
	fires, silent := make(map[string]bool), make(map[string]bool)
	var cases string
	for _, file := range rulesTests {
		cases += read(t, file)
	}
	for _, m := range expected.FindAllStringSubmatch(cases, -1) {
		if m[2] != "" {
			silent[m[1]] = true
		} else {
			fires[m[1]] = true
		}
	}
	for _, a := range alerts(t) {
		if !fires[a.name] || !silent[a.name] {
			t.Errorf("%s: has a case that fires: %v, has one that doesn't: %v", a.name, fires[a.name], silent[a.name])
		}
	}
}

// Each alert has a severity, a summary, a description and a link to its section in the runbook.
func TestEveryAlertHasRunbookSection(t *testing.T) {
	sections := make(map[string]string)
	for _, text := range strings.Split(read(t, "RUNBOOK.md"), "\n## ")[1:] {
		name, body, _ := strings.Cut(text, "\n")
		sections[name] = body
	}
	severity := regexp.MustCompile(`\n {10}severity: (critical|warning|info)\n`)
	for _, a := range alerts(t) {
		link := "runbook: /manual/RUNBOOK#" + strings.ToLower(a.name) + " in the console, or monitoring/RUNBOOK.md in the bundle\n"
		for what, ok := range map[string]bool{
			"severity":             severity.MatchString(a.text),
			"summary":              strings.Contains(a.text, "\n          summary: "),
			"description":          strings.Contains(a.text, "\n          description: "),
			"link to its section":  strings.Contains(a.text, link),
			"section":              sections[a.name] != "",
			"what it means":        strings.Contains(sections[a.name], "**Meaning:** "),
			"what to check":        strings.Contains(sections[a.name], "**Check:** "),
			"what to do":           strings.Contains(sections[a.name], "**Do:**"),
			"no native histograms": !strings.Contains(a.text, "histogram_count("),
		} {
			if !ok {
				t.Errorf("%s: missing: %s", a.name, what)
			}
		}
		delete(sections, a.name)
	}
	for name := range sections {
		if !strings.HasPrefix(name, "Ticketing") {
			continue // general advice
		}
		t.Errorf("the runbook has a section %s without an alert", name)
	}
}

func TestProvisionedPrometheusConfigurationIsValid(t *testing.T) {
	dir := t.TempDir()
	for from, to := range map[string]string{"provisioning/prometheus.yml": "prometheus.yml", rulesFile: "ticketing.rules.yml"} {
		if err := os.WriteFile(filepath.Join(dir, to), []byte(read(t, from)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if said, err := promtool(t, "check", "config", filepath.Join(dir, "prometheus.yml")); err != nil || !strings.Contains(said, "rules found") {
		t.Errorf("%v\n%s", err, said)
	}
}

// Grafana's provisioning fails if a data source is a second default, or shares only its name or
// only its uid with an existing one. Earlier releases installed the two uids below.
func TestDataSourcesFitIntoAnExistingGrafana(t *testing.T) {
	text := read(t, "provisioning/grafana/datasources/ticketing.yml")
	if found := regexp.MustCompile(`isDefault|ticketing-prometheus|ticketing-traces`).FindString(text); found != "" {
		t.Errorf("the data sources contain %s", found)
	}
	if all, own := strings.Count(text, "\n  - name: "), strings.Count(text, "\n  - name: Ticketing "); all == 0 || own != all {
		t.Errorf("%d of %d names begin with Ticketing", own, all)
	}
}
