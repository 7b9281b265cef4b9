//go:build e2e

package dashboards_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// needGrafanaData installs the packages of the directory display, unless they are there.
func needGrafanaData(t *testing.T) {
	t.Helper()
	npm := need.Tool(t, "npm")
	if _, err := os.Stat("display/node_modules/.package-lock.json"); err == nil {
		return
	}
	if out, err := exec.CommandContext(t.Context(), npm, "install", "--prefix", "display", "--no-audit", "--no-fund", "--no-package-lock").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestDisplayScriptTypes(t *testing.T) {
	needGrafanaData(t)
	if out, err := exec.CommandContext(t.Context(), "display/node_modules/.bin/tsc", "-p", "display").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// view has what a user selects at the top of a dashboard. The time range is the default, one hour.
type view struct {
	job        string
	at         time.Time // the end of the time range
	rateWindow string    // Grafana's $__rate_interval
}

// answer has the results of a panel's queries by their IDs. Those of a graph are its last points.
type answer struct {
	File    string              `json:"file"`
	Title   string              `json:"title"`
	Results map[string][]sample `json:"results"`
}

// answer runs the queries of a panel.
func (p *prometheus) answer(of panel, v view) answer {
	p.t.Helper()
	variables := strings.NewReplacer("$job", v.job, "$__rate_interval", v.rateWindow, "$__range", "1h")
	a := answer{of.dashboard, of.title, make(map[string][]sample)}
	for _, query := range of.targets {
		a.Results[query.RefID] = p.query(variables.Replace(query.Expr), v.at)
	}
	return a
}

// display returns the text that Grafana shows for each answer, with "; " between its lines.
func display(t *testing.T, answers []answer) (shown []string) {
	t.Helper()
	input, err := json.Marshal(answers)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "node", "display/display.cjs")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var texts [][]string
	err = json.Unmarshal(out, &texts)
	if err != nil || len(texts) != len(answers) {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, lines := range texts {
		shown = append(shown, strings.Join(lines, "; "))
	}
	return shown
}
