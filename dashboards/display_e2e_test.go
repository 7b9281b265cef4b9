//go:build e2e

package dashboards_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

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

// console returns the value of the hidden variable console, with which the links to the console begin.
// Grafana applies its regex to a line of text for each series, sorts the matches, and selects the first.
func (p *prometheus) console(job string, at time.Time) string {
	p.t.Helper()
	type variable struct{ Name, Query, Regex string }
	var overview struct{ Templating struct{ List []variable } }
	err := json.Unmarshal([]byte(read(p.t, "grafana/overview.json")), &overview)
	if err != nil {
		p.t.Fatal(err)
	}
	list := overview.Templating.List
	v := list[slices.IndexFunc(list, func(v variable) bool { return v.Name == "console" })]
	expr := strings.TrimPrefix(strings.ReplaceAll(v.Query, "$job", job), "query_result")
	pattern := regexp.MustCompile(strings.Trim(v.Regex, "/"))

	var values []string
	for _, s := range p.query(expr, at) {
		line := fmt.Sprintf("{url=%q} %s %d", s.Metric["url"], s.Value[1], at.UnixMilli())
		if match := pattern.FindStringSubmatch(line); match != nil {
			values = append(values, match[1])
		}
	}
	if values == nil {
		return ""
	}
	return slices.Min(values)
}

// display is a running display.cjs. It serves a whole test, because Grafana's library is slow to load.
type display struct {
	t       *testing.T
	answers *json.Encoder
	texts   *json.Decoder
}

// startDisplay returns when the script has loaded the library.
func startDisplay(t *testing.T) *display {
	t.Helper()
	testenv.NodePackages(t, "dashboards/display")
	cmd := exec.CommandContext(t.Context(), "node", "display/display.cjs")
	cmd.Stderr = t.Output()
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	err := errors.Join(inErr, outErr, cmd.Start())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() }) // the end of the test's context kills it
	d := &display{t, json.NewEncoder(in), json.NewDecoder(out)}
	d.show([]answer{})
	return d
}

// show returns the text that Grafana shows for each answer, with "; " between its lines.
func (d *display) show(answers []answer) (shown []string) {
	d.t.Helper()
	err := d.answers.Encode(answers)
	if err != nil {
		d.t.Fatal(err)
	}
	var texts [][]string
	err = d.texts.Decode(&texts)
	if err != nil || len(texts) != len(answers) {
		d.t.Fatalf("got %d texts for %d panels: %v", len(texts), len(answers), err)
	}
	for _, lines := range texts {
		shown = append(shown, strings.Join(lines, "; "))
	}
	return shown
}
