//go:build e2e

package dashboards_test

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const monitoringPage = "../docs/observe/monitoring.md"

// existingPrometheus has a job and a rule of its own. Its directory stands for /etc/prometheus.
type existingPrometheus struct {
	*prometheus
	dir string
}

func startExistingPrometheus(t *testing.T) existingPrometheus {
	need.Tool(t, "promtool")
	dir := t.TempDir()
	save(t, dir, "own.rules.yml", "groups: [{name: own, rules: [{record: own, expr: vector(1)}]}]")
	const config = "global: {evaluation_interval: 1s}\nrule_files: [own.rules.yml]\nscrape_configs: [{job_name: own}]\n"
	return existingPrometheus{runPrometheus(t, dir, config, "--web.enable-lifecycle"), dir}
}

// printedStep matches a command that concerns Prometheus, or the name of the file whose entries the admin adds by hand.
var printedStep = regexp.MustCompile("(?m)^ {4,}(sudo .*prometheus.*)$|`(\\w+/monitoring/add-[\\w-]+\\.yml)`")

// follow carries out the steps in a text. It replaces only what needs root, and shortens the intervals.
func (p existingPrometheus) follow(text string, b *newBundle) {
	p.t.Helper()
	save(p.t, b.dir, "monitoring/cluster.rules.yml", hastened(b.read("monitoring/cluster.rules.yml")))
	withoutRoot := strings.NewReplacer(
		"sudo -u prometheus ", "", "sudo ", "", "root:prometheus", `"$(id -u)"`, "/etc/prometheus", p.dir, ": 5s", ": "+tick,
		"systemctl reload prometheus", need.Tool(p.t, "curl")+" --noproxy '*' -fsS -X POST http://"+p.addr+"/-/reload",
	)
	parent := filepath.Dir(b.dir)
	for _, step := range printedStep.FindAllStringSubmatch(text, -1) {
		command, additions := step[1], step[2]
		if additions != "" {
			p.addEntries(withoutRoot.Replace(read(p.t, filepath.Join(parent, additions))))
			continue
		}
		cmd := exec.CommandContext(p.t.Context(), "sh", "-c", withoutRoot.Replace(command))
		cmd.Dir = parent
		out, err := cmd.CombinedOutput()
		if err != nil {
			p.t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
}

// addEntries appends the entries of each section to the same section of the configuration.
func (p existingPrometheus) addEntries(additions string) {
	p.t.Helper()
	config := parseYAML[map[string]any](p.t, read(p.t, filepath.Join(p.dir, "prometheus.yml")))
	for section, entries := range parseYAML[map[string][]any](p.t, additions) {
		config[section] = append(config[section].([]any), entries...)
	}
	saveYAML(p.t, p.dir, "prometheus.yml", config)
}

// awaitClusters waits until Prometheus scrapes each one-node cluster, evaluates its rules and still evaluates its own.
func (p existingPrometheus) awaitClusters(jobs ...string) {
	p.t.Helper()
	await(p.t, func() string {
		for _, job := range jobs {
			scraped := p.query(fmt.Sprintf("up{job=%q} == 1 and on () own", job), time.Now())
			if len(scraped) != 1 {
				return fmt.Sprintf("%s has %d working targets, want 1", job, len(scraped))
			}
		}
		return p.unhealthyRules(len(jobs) * len(alerts(p.t)))
	})
}

// awaitOneAlertEach waits until an alert fires once for each job, and links to that job's console. The series ALERTS
// would hide duplicates.
func (p existingPrometheus) awaitOneAlertEach(name string, consoles map[string]string) {
	p.t.Helper()
	await(p.t, func() string {
		var data struct {
			Alerts []struct{ Labels, Annotations map[string]string }
		}
		err := p.get("/api/v1/alerts", nil, &data)
		got := map[string][]string{}
		for _, a := range data.Alerts {
			if a.Labels["alertname"] == name {
				console, _, _ := strings.Cut(a.Annotations["runbook_url"], "/manual/")
				got[a.Labels["job"]] = append(got[a.Labels["job"]], console)
			}
		}
		isOnly := func(links []string, want string) bool { return slices.Equal(links, []string{want}) }
		if !maps.EqualFunc(got, consoles, isOnly) {
			return fmt.Sprintf("%s links to %v, want %v (error: %v)", name, got, consoles, err)
		}
		return ""
	})
}

// awaitDocumentedQueries waits until each of the manual's example queries has a result for the keys outside all namespaces.
func (p existingPrometheus) awaitDocumentedQueries() {
	p.t.Helper()
	_, rest, found := strings.Cut(read(p.t, monitoringPage), "```promql\n")
	if !found {
		p.t.Fatal("the page has no queries")
	}
	queries, _, _ := strings.Cut(rest, "```")
	for query := range strings.Lines(strings.ReplaceAll(queries, "order:*", "*")) {
		testenv.Await(p.t, "a result of "+query, func() bool { return len(p.query(query, time.Now())) == 1 })
	}
}

func parseYAML[T any](t *testing.T, text string) (value T) {
	t.Helper()
	err := yaml.Unmarshal([]byte(text), &value)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func saveYAML(t *testing.T, dir, name string, value any) (path string) {
	t.Helper()
	text, err := yaml.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return save(t, dir, name, string(text))
}
