//go:build e2e

package dashboards_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// newBundle is what "ticketing generate init" writes for a one-node cluster. Only its ports and its collector are changed.
type newBundle struct {
	t   *testing.T
	dir string
}

func generateBundle(t *testing.T, name, collectorURL string) *newBundle {
	b := &newBundle{t, filepath.Join(t.TempDir(), name)}
	b.mustExit(0, "generate", "init", b.dir, "--nodes", "1")
	ports := fmt.Sprintf("[[node]]\nclient_port = %d\nraft_port = %d\nadmin_port = %d\nhttp_port = %d\n",
		testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t))
	spec := strings.Replace(b.read("cluster.toml"), "[[node]]\n", ports, 1)
	save(t, b.dir, "cluster.toml", fmt.Sprintf("otlp_endpoint = %q\n%s", collectorURL, spec))
	save(t, b.dir, "otlp-headers", "x-api-key=key-of-"+name+"\n")
	b.mustExit(0, "generate", "render", b.dir)
	return b
}

func (b *newBundle) path(name string) string { return filepath.Join(b.dir, name) }
func (b *newBundle) read(name string) string { return read(b.t, b.path(name)) }

func (b *newBundle) command(args ...string) *exec.Cmd {
	return exec.Command(testenv.Program(b.t), args...)
}

// mustExit repeats a command until it ends with an exit code, because the node may not be ready yet.
func (b *newBundle) mustExit(code int, args ...string) {
	b.t.Helper()
	await(b.t, func() string {
		cmd := b.command(args...)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code {
			return fmt.Sprintf("%s: %s\n%s", args, cmd.ProcessState, out)
		}
		return ""
	})
}

// get returns the body of an answer with the status 200. It trusts only the bundle's CA.
func (b *newBundle) get(url, tokenFile string) string {
	b.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(b.read("admins/admin/ca.pem")))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	client := http.Client{Timeout: timeout, Transport: transport}
	request, err := http.NewRequestWithContext(b.t.Context(), "GET", url, nil)
	if err != nil {
		b.t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(b.read(tokenFile)))

	response, err := client.Do(request)
	if err != nil {
		b.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		b.t.Fatalf("%s: %s, %v", url, response.Status, err)
	}
	return string(body)
}

// start runs the command that the bundle prints for its node, and lets the job invoices fail.
func (b *newBundle) start() {
	serve := b.command("serve", "--config", b.path("nodes/a/ticketing.toml"))
	serve.Env = append(os.Environ(), "OTEL_EXPORTER_OTLP_PROTOCOL=http/json", "OTEL_BSP_SCHEDULE_DELAY=100")
	testcluster.Run(b.t, serve)
	b.mustExit(3, "run", "--client-file", b.path("clients/app/client.json"), "invoices", "--overdue", "1h", "--", "sh", "-c", "exit 3")
}

// startCollector returns its URL, and the last batch that came with an API key, without white space.
func startCollector(t *testing.T, key string) (url string, last *atomic.Value) {
	last = new(atomic.Value)
	last.Store("")
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete batch doesn't match
		if r.Header.Get("X-Api-Key") == key {
			last.Store(strings.Join(strings.Fields(string(body)), ""))
		}
	}))
	t.Cleanup(collector.Close)
	return collector.URL, last
}

// Two new clusters join a running Prometheus, one by the manual's steps and one by those in its own README.
// So nothing here depends on a setting that an admin would have to find.
func TestThePrintedStepsMonitorTwoNewClusters(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus")
	grafana := startDisplay(t)
	collectorURL, lastBatch := startCollector(t, "key-of-shop")
	p := startExistingPrometheus(t)
	first, b := generateBundle(t, "locks", collectorURL), generateBundle(t, "shop", collectorURL)
	p.follow(read(t, monitoringPage), first)
	p.follow(b.read("README.md"), b)
	first.start()
	b.start()

	p.awaitClusters("ticketing-locks", "ticketing-shop")
	p.awaitDocumentedQueries()
	consoleURL := regexp.MustCompile(`https://[^/]+`) // the first URL in a README
	p.awaitOneAlertEach("TicketingJobFailing", map[string]string{
		"ticketing-locks": consoleURL.FindString(first.read("README.md")),
		"ticketing-shop":  consoleURL.FindString(b.read("README.md")),
	})

	p.job = "ticketing-shop"
	asApp := "--client-file=" + b.path("clients/app/client.json")
	b.mustExit(0, "acquire", asApp, "checkout", "--lease", "250s")
	testcluster.Run(t, b.command("acquire", asApp, "checkout", "--lease=30s", "--wait", "250s"))
	p.awaitPanels(grafana, map[string]string{
		"Leader":                          "serving: green",
		"Nodes not ready":                 "none: green",
		"Waiters now":                     "1: blue",
		"Waiters by namespace":            "all = 1",
		"Locks that keep clients waiting": `.*; 1 \| Show in the console \| [\d.]+ (ms|s|mins?) \| 1`,
		"Open incidents":                  `.*; invoices \| no namespace \| failing \| 1`,
		"Age of last backup":              "no backup: orange",
	})

	b.mustExit(0, "snapshot", "save", "--bundle", b.dir, t.TempDir())
	p.awaitPanels(grafana, map[string]string{"Age of last backup": `[\d.]+ (ms|s|mins?): green`})

	var console string
	testenv.Await(t, "the console's address", func() bool { // one slow scrape hides it
		console = p.console(p.job, time.Now())
		return console != ""
	})
	if keys := b.get(console+"/api/v1/keys?contended=1", "admins/admin/admin-token"); !strings.Contains(keys, `"checkout"`) {
		t.Errorf("the console at %s doesn't name the stuck lock: %s", console, keys)
	}
	if strings.Contains(b.get(console+"/metrics", "monitoring/metrics-token"), "checkout") {
		t.Error("the metrics contain the key of a lock")
	}

	for _, attribute := range []string{
		`"ticketing.cluster","value":{"stringValue":"shop"`,
		`"service.instance.id","value":{"stringValue":"a-\w{16,}"`,
	} {
		pattern := regexp.MustCompile(attribute)
		testenv.Await(t, "a trace with "+attribute, func() bool { return pattern.MatchString(lastBatch.Load().(string)) })
	}
}
