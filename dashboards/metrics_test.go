package dashboards_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// panel has the parts of a dashboard's panel that the tests need.
type panel struct {
	dashboard string // file name
	page      string // title of the dashboard without "Ticketing / "
	title     string
	kind      string
	targets   []target
}

// target is a query of a panel.
type target struct{ RefID, Expr string }

// name is how the runbook and the tests name a panel.
func (p panel) name() string { return p.page + ": " + p.title }

// panels returns the panels of all dashboards.
func panels(t *testing.T) []panel { return panelsIn(t, ".") }

// panelsIn returns the panels in any version's copy of this directory.
func panelsIn(t *testing.T, dir string) (list []panel) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "grafana/*.json"))
	if err != nil || len(files) != 4 {
		t.Fatalf("dashboards %v, %v", files, err)
	}
	for _, file := range files {
		var d struct {
			Title  string
			Panels []struct {
				Type, Title string
				Targets     []target
			}
		}
		if err := json.Unmarshal([]byte(read(t, file)), &d); err != nil {
			t.Fatal(err)
		}
		for _, p := range d.Panels {
			if p.Type == "row" {
				continue
			}
			list = append(list, panel{file, strings.TrimPrefix(d.Title, "Ticketing / "), p.Title, p.Type, p.Targets})
		}
	}
	return list
}

// metric is a list item of docs/reference/METRICS.md.
type metric struct {
	kind   string
	labels map[string][]string // possible values by label; nil if any value is possible
}

// documented returns the metrics in docs/reference/METRICS.md. A test in telemetry/metrics compares the file
// with the program.
func documented(t *testing.T) map[string]metric {
	t.Helper()
	item := regexp.MustCompile("^- `(ticketing_\\w+)` \\((\\w+)([^)]*)\\)")
	label := regexp.MustCompile("`(\\w+)`(?:: ([^;]*))?")
	all := make(map[string]metric)
	for line := range strings.Lines(read(t, "../docs/reference/METRICS.md")) {
		parts := item.FindStringSubmatch(line)
		if parts == nil {
			continue
		}
		name, kind, labels := parts[1], parts[2], parts[3]
		m := metric{kind, make(map[string][]string)}
		for _, l := range label.FindAllStringSubmatch(labels, -1) {
			m.labels[l[1]] = nil
			if l[2] != "" {
				m.labels[l[1]] = strings.Split(strings.TrimSpace(l[2]), ", ")
			}
		}
		all[name] = m
	}
	if len(all) < 50 {
		t.Fatalf("got %d metrics from docs/reference/METRICS.md, want at least 50", len(all))
	}
	return all
}

// prometheusLabels are the labels that Prometheus adds to each series, and that of a histogram's buckets.
var prometheusLabels = []string{"job", "instance", "le"}

var (
	name     = regexp.MustCompile(`[a-zA-Z_:][a-zA-Z0-9_:]*`)
	selector = regexp.MustCompile(`(ticketing_\w+)\{([^}]*)\}`)
	matcher  = regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`)
)

// unknown returns the metrics, labels and label values in an expression that no node exports.
func unknown(expr string, has map[string]metric) (found []string) {
	family := func(series string) (metric, bool) {
		if m, ok := has[series]; ok {
			return m, m.kind != "histogram" // a histogram is exported as _bucket, _sum and _count
		}
		for _, suffix := range []string{"_bucket", "_sum", "_count"} {
			if m, ok := has[strings.TrimSuffix(series, suffix)]; ok && m.kind == "histogram" && strings.HasSuffix(series, suffix) {
				return m, true
			}
		}
		return metric{}, false
	}
	for _, series := range name.FindAllString(expr, -1) {
		if strings.HasPrefix(series, "ticketing_") {
			if _, ok := family(series); !ok {
				found = append(found, series)
			}
		}
	}
	for _, s := range selector.FindAllStringSubmatch(expr, -1) {
		m, _ := family(s[1])
		for _, l := range matcher.FindAllStringSubmatch(s[2], -1) {
			values, ok := m.labels[l[1]]
			if slices.Contains(prometheusLabels, l[1]) {
				continue
			}
			if !ok {
				found = append(found, s[1]+"'s label "+l[1])
			}
			for _, value := range strings.Split(l[3], "|") {
				if values != nil && !slices.Contains(values, value) {
					found = append(found, fmt.Sprintf("%s{%s=%q}", s[1], l[1], value))
				}
			}
		}
	}
	return found
}

func TestDashboardsUseExistingMetrics(t *testing.T) {
	has := documented(t)
	for _, p := range panels(t) {
		for _, query := range p.targets {
			for _, what := range unknown(query.Expr, has) {
				t.Errorf("%s: %s: unknown metric or label: %s", p.dashboard, p.title, what)
			}
		}
	}
}

func TestRulesUseExistingMetrics(t *testing.T) {
	has := documented(t)
	text := read(t, rulesFile)
	recorded := make(map[string]bool)
	for _, m := range regexp.MustCompile(`record: (\S+)`).FindAllStringSubmatch(text, -1) {
		recorded[m[1]] = true
	}
	// An expression ends at the next key.
	exprs := regexp.MustCompile(`(?s)\n +expr: (.*?)\n +(?:for|labels|- record|- alert|- name):`).FindAllStringSubmatch(text+"\n  - name:", -1)
	if len(exprs) != strings.Count(text, " expr: ") {
		t.Fatalf("read %d expressions of %d", len(exprs), strings.Count(text, " expr: "))
	}
	used := make(map[string]bool)
	for _, m := range exprs {
		for _, what := range unknown(m[1], has) {
			t.Errorf("%s: unknown metric or label: %s", m[1], what)
		}
		for _, series := range name.FindAllString(m[1], -1) {
			if strings.Contains(series, ":") {
				used[series] = true
			}
		}
	}
	if !maps.Equal(recorded, used) {
		t.Errorf("recorded metrics differ from those that are used\nrecorded: %v\nused:     %v", recorded, used)
	}
}

func TestUnknownMetricsAndLabels(t *testing.T) {
	has := documented(t)
	for expr, want := range map[string]int{
		`sum(rate(ticketing_acquires_total{job="$job",outcome="granted"}[5m]))`:                0,
		`ticketing_acquire_wait_seconds_bucket{outcome=~"granted|timeout"}`:                    0,
		`ticketing_raft_peer_lag_entries{peer="n7"}`:                                           0,
		`ticketing_acquired_total`:                                                             1,
		`ticketing_acquire_wait_seconds`:                                                       1,
		`ticketing_keys_held_bucket`:                                                           1,
		`ticketing_acquires_total{outcome="won"}`:                                              1,
		`ticketing_acquires_total{result="granted"}`:                                           1,
		`ticketing_admission_rejections_total{reason=~"at_limit|full"} / ticketing_keys_taken`: 2,
	} {
		if found := unknown(expr, has); len(found) != want {
			t.Errorf("%s: got %v, want %d", expr, found, want)
		}
	}
}
