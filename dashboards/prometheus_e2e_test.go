//go:build e2e

package dashboards_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// tick replaces the scrape and evaluation intervals, and the time that alerts wait, to make
	// the test faster.
	tick = "1s"
	// timeout bounds each wait for an expected condition. Many need several scrapes and evaluations.
	timeout = 90 * time.Second
)

// await waits until missing returns an empty string.
func await(t *testing.T, missing func() string) {
	t.Helper()
	testenv.AwaitNoError(t, timeout, func() error {
		if what := missing(); what != "" {
			return errors.New(what)
		}
		return nil
	})
}

type prometheus struct {
	t    *testing.T
	addr string
	job  string // whose panels awaitPanels reads
}

// startPrometheus starts Prometheus with the provisioned configuration, but with shorter intervals
// and the nodes as its targets. Native histograms are on, which must not empty any panel.
func startPrometheus(t *testing.T, rules string, nodes []*testcluster.Node, alertmanagers ...string) *prometheus {
	t.Helper()
	dir := t.TempDir()
	config := strings.NewReplacer("15s", tick, "5s", tick).Replace(read(t, "provisioning/prometheus.yml"))
	const target = "          - 127.0.0.1:5280"
	if !strings.Contains(config, target) {
		t.Fatal("no target 127.0.0.1:5280 in the provisioned configuration")
	}
	var targets []string
	for _, n := range nodes {
		targets = append(targets, n.Admin)
	}
	config = strings.Replace(config, target, "          - "+strings.Join(targets, "\n          - "), 1)
	if alertmanagers != nil {
		config += fmt.Sprintf("\nalerting: {alertmanagers: [{static_configs: [{targets: %q}]}]}\n", alertmanagers)
	}
	save(t, dir, "ticketing.rules.yml", hastened(rules))
	return runPrometheus(t, dir, config, "--enable-feature=exemplar-storage,native-histograms")
}

// hastened shortens the intervals and the waiting times of a rules file.
func hastened(rules string) string {
	rules = regexp.MustCompile(`(interval|for): \d+[sm]`).ReplaceAllString(rules, "$1: "+tick)
	return strings.ReplaceAll(rules, "offset 30s", "offset 2s")
}

// runPrometheus starts Prometheus on the subdirectory data, and waits until it answers queries.
func runPrometheus(t *testing.T, dir, config string, flags ...string) *prometheus {
	t.Helper()
	p := &prometheus{t, testenv.FreeAddr(t), "ticketing"}
	flags = append(flags, "--config.file="+save(t, dir, "prometheus.yml", config), "--storage.tsdb.path="+filepath.Join(dir, "data"),
		"--web.listen-address="+p.addr, "--log.level=warn")
	testcluster.Run(t, exec.Command("prometheus", flags...))
	testenv.AwaitNoError(t, timeout, func() error { return p.get("/api/v1/status/runtimeinfo", nil, nil) })
	return p
}

// get sends a request to Prometheus' API and decodes the response into data.
func (p *prometheus) get(path string, query url.Values, data any) error {
	client := http.Client{Timeout: timeout}
	resp, err := client.Get("http://" + p.addr + path + "?" + query.Encode())
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", resp.Status, body)
	}
	return json.Unmarshal(body, &struct{ Data any }{data})
}

// sample is a series in the result of a query.
type sample struct {
	Metric map[string]string `json:"metric"`
	Value  [2]any            `json:"value"`
}

// query returns the result of an expression at a time. An invalid expression fails the test.
func (p *prometheus) query(expr string, at time.Time) []sample {
	p.t.Helper()
	var data struct{ Result []sample }
	err := p.get("/api/v1/query", url.Values{"query": {expr}, "time": {at.Format(time.RFC3339Nano)}}, &data)
	if err != nil {
		p.t.Fatalf("%s: %v", expr, err)
	}
	return data.Result
}

// firing returns the names of the firing alerts, except for those with the severity info.
func (p *prometheus) firing() (names []string) {
	p.t.Helper()
	for _, s := range p.query(`ALERTS{alertstate="firing",severity!="info"}`, time.Now()) {
		names = append(names, s.Metric["alertname"])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// awaitAlerts waits until the expected alerts fire, and no other alert about nodes or the cluster.
func (p *prometheus) awaitAlerts(expected ...string) {
	p.t.Helper()
	ofNodes := []string{"TicketingScrapeDown", "TicketingAllDown", "TicketingNotReady", "TicketingNoLeader", "TicketingQuorumAtRisk", "TicketingSnapshotFailing",
		"TicketingAllTargetsMissing", "TicketingTargetMissing", "TicketingHistogramBucketsMissing"}
	await(p.t, func() string {
		names := p.firing()
		missing := func(name string) bool { return !slices.Contains(names, name) }
		wrong := func(name string) bool { return slices.Contains(ofNodes, name) && !slices.Contains(expected, name) }
		if slices.ContainsFunc(expected, missing) || slices.ContainsFunc(names, wrong) {
			return fmt.Sprintf("got firing alerts %v, want %v", names, expected)
		}
		return ""
	})
}

// unhealthyRules describes the rules that failed or were not evaluated yet.
func (p *prometheus) unhealthyRules(alerts int) string {
	p.t.Helper()
	var data struct {
		Groups []struct {
			Rules []struct{ Name, Type, Health, LastError string }
		}
	}
	if err := p.get("/api/v1/rules", nil, &data); err != nil {
		p.t.Fatal(err)
	}
	var faults []string
	for _, g := range data.Groups {
		for _, r := range g.Rules {
			if r.Type == "alerting" {
				alerts--
			}
			if r.Health != "ok" {
				faults = append(faults, fmt.Sprintf("%s: %s %s", r.Name, r.Health, r.LastError))
			}
		}
	}
	if alerts != 0 {
		faults = append(faults, fmt.Sprintf("number of alerts differs by %d", alerts))
	}
	return strings.Join(faults, "\n")
}

// hasExemplars reports whether a series has an exemplar with a trace ID.
func (p *prometheus) hasExemplars(series string) bool {
	p.t.Helper()
	var data []struct {
		Exemplars []struct{ Labels map[string]string }
	}
	now := time.Now()
	query := url.Values{"query": {series}, "start": {fmt.Sprint(now.Add(-time.Hour).Unix())}, "end": {fmt.Sprint(now.Unix() + 1)}}
	if err := p.get("/api/v1/query_exemplars", query, &data); err != nil {
		p.t.Fatal(err)
	}
	return len(data) > 0 && len(data[0].Exemplars) > 0 && len(data[0].Exemplars[0].Labels["trace_id"]) == 32
}
