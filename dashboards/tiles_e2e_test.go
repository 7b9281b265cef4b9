//go:build e2e

package dashboards_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// The columns of tiles. No client is connected in any of them.
const (
	healthySingle = iota
	healthyCluster
	deadCluster
)

const noData = "no data: grey"

// tiles has patterns for the text and color of each tile, and for the current states in each timeline.
var tiles = map[string][3]string{
	"Nodes not ready":           {"none: green", "none: green", "3: red"},
	"Leader":                    {"single server: blue", "one: green", noData},
	"Admission":                 {"accepting: green", "accepting: green", noData},
	"Rejected":                  {"0%: green", "0%: green", noData},
	"Grants":                    {"0 req/s: blue", "0 req/s: blue", noData},
	"Wait, p99":                 {"no grants: grey", "no grants: grey", "no grants: grey"},
	"Waiters":                   {"0: blue", "0: blue", noData},
	"Worst alert":               {"none: green", "none: green", "critical: red"},
	"Ready":                     {"ready: green", "ready: green", noData},
	"Admission limits":          {"accepting: green", "accepting: green", noData},
	"Tolerated failures":        {noData, "1: green", noData},
	"Elections, last hour":      {noData, "[0-2]: green|[3-9]: orange", noData}, // a busy machine causes some
	"Largest lag":               {noData, "0: green", noData},
	"Versions":                  {"1: green", "1: green", noData},
	"Certificates expire in":    {noData, `[\d.]+ (weeks|years?): green`, noData},
	"Raft state":                {noData, "follower: blue, leader: green", noData},
	"Shortest uptime":           {`[\d.]+ (s|mins?): orange`, `[\d.]+ (s|mins?): orange`, noData}, // just started
	"Connections in use":        {`[\d.]+%: green`, `[\d.]+%: green`, noData},
	"File descriptors in use":   {`[\d.]+%: green`, `[\d.]+%: green`, noData},
	"Highest memory use":        {`[\d.]+ MiB: blue`, `[\d.]+ MiB: blue`, noData},
	"Lost telemetry, last hour": {"0: green", "0: green", noData},
	"Slowest scrape":            {`[\d.]+ [mµ]s: green`, `[\d.]+ [mµ]s: green`, noData},
}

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

// result has the current values of a panel's query.
type result struct {
	File   string   `json:"file"`
	Title  string   `json:"title"`
	Values []string `json:"values"`
}

// display returns the text and color that Grafana gives each result.
func display(t *testing.T, results []result) (shown []string) {
	t.Helper()
	input, err := json.Marshal(results)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "node", "display/display.cjs")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	out, err := cmd.Output()
	if err != nil || json.Unmarshal(out, &shown) != nil || len(shown) < len(tiles) {
		t.Fatalf("%v\n%s", err, out)
	}
	return shown
}

// awaitTiles waits until all tiles and timelines show a column of tiles.
func (p *prometheus) awaitTiles(column int) {
	p.t.Helper()
	await(p.t, func() string {
		var results []result
		for _, one := range panels(p.t) {
			if one.kind != "stat" && one.kind != "state-timeline" {
				continue
			}
			r := result{File: one.dashboard, Title: one.title}
			for _, s := range p.query(withValues(one.exprs[0], rateWindow)) {
				r.Values = append(r.Values, fmt.Sprint(s.Value[1]))
			}
			results = append(results, r)
		}
		var wrong []string
		for i, got := range display(p.t, results) {
			r := results[i]
			if want := tiles[r.Title][column]; !regexp.MustCompile("^(" + want + ")$").MatchString(got) {
				wrong = append(wrong, fmt.Sprintf("%s: %s: got %q, want %q", r.File, r.Title, got, want))
			}
		}
		return strings.Join(wrong, "\n")
	})
}
