//go:build e2e

package dashboards_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// view has what a user selects at the top of a dashboard. The time range is the default, one hour.
type view struct {
	job        string
	at         time.Time     // the end of the time range
	rateWindow string        // Grafana's $__rate_interval
	step       time.Duration // between the points of a graph; the default is scrapeInterval
	namespace  string        // empty for all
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
	escaped := strings.ReplaceAll(regexp.QuoteMeta(v.namespace), `\`, `\\`)
	variables := strings.NewReplacer("$job", v.job, "$namespace", cmp.Or(escaped, ".*"),
		"$__rate_interval", v.rateWindow, "$__interval", cmp.Or(v.step, scrapeInterval).String(), "$__range", "1h")
	a := answer{of.dashboard, of.title, make(map[string][]sample)}
	for _, query := range of.targets {
		a.Results[query.RefID] = p.query(variables.Replace(query.Expr), v.at)
	}
	return a
}

// console returns the value of the hidden variable console, with which the links to the console begin.
// Grafana selects the first option.
func (p *prometheus) console(job string, at time.Time) string {
	p.t.Helper()
	values := p.options("console", strings.NewReplacer("$job", job), at)
	if values == nil {
		return ""
	}
	return values[0]
}

// options returns what a variable offers. Grafana applies its regex to a line of text for each series, and sorts the
// matches.
func (p *prometheus) options(name string, variables *strings.Replacer, at time.Time) (values []string) {
	p.t.Helper()
	type variable struct{ Name, Query, Regex string }
	var overview struct{ Templating struct{ List []variable } }
	err := json.Unmarshal([]byte(read(p.t, "grafana/overview.json")), &overview)
	if err != nil {
		p.t.Fatal(err)
	}
	list := overview.Templating.List
	v := list[slices.IndexFunc(list, func(v variable) bool { return v.Name == name })]
	expr := strings.TrimPrefix(variables.Replace(v.Query), "query_result")
	pattern := regexp.MustCompile(strings.Trim(v.Regex, "/"))

	for _, s := range p.query(expr, at) {
		var labels []string
		for label, value := range s.Metric {
			labels = append(labels, fmt.Sprintf("%s=%q", label, value))
		}
		line := fmt.Sprintf("{%s} %s %d", strings.Join(labels, ","), s.Value[1], at.UnixMilli())
		if match := pattern.FindStringSubmatch(line); match != nil {
			values = append(values, match[1])
		}
	}
	slices.Sort(values)
	return values
}

// script is a running display.cjs. All tests share it, because Grafana's library is slow to load.
// It ends when the test process exits and so closes its input.
type script struct {
	sync.Mutex
	answers *json.Encoder
	texts   *json.Decoder
}

var sharedScript = sync.OnceValues(func() (*script, error) {
	cmd := exec.Command("node", "display/display.cjs")
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	return &script{answers: json.NewEncoder(in), texts: json.NewDecoder(out)}, errors.Join(inErr, outErr, cmd.Start())
})

// display is one test's use of the script.
type display struct {
	*script
	t *testing.T
}

// startDisplay returns when the script has loaded the library.
func startDisplay(t *testing.T) *display {
	t.Helper()
	testenv.NodePackages(t, "dashboards/display")
	s, err := sharedScript()
	if err != nil {
		t.Fatal(err)
	}
	d := &display{s, t}
	d.show([]answer{})
	return d
}

// show returns the text that Grafana shows for each answer, with "; " between its lines.
func (d *display) show(answers []answer) (shown []string) {
	d.t.Helper()
	d.Lock()
	defer d.Unlock()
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
