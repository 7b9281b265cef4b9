package servecmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// has checks that the metrics contain these lines.
func has(t *testing.T, scrape string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(line) + `$`).MatchString(scrape) {
			t.Errorf("missing metric: %s", line)
		}
	}
}

func TestServerHasMetricsAndHealthChecks(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	addr := s.Admin
	for _, path := range []string{"/livez", "/readyz"} {
		if status, body := clitest.Get(t, addr, path); status != http.StatusOK || body != "ok\n" {
			t.Errorf("%s: %d, %q", path, status, body)
		}
	}
	clitest.AcquireToken(t, s.Env(), "k")
	if r := clitest.Run(t, s.Env(), "acquire", "k", "--lease=30s", "--wait", "0s"); r.Code != exitcode.Timeout {
		t.Errorf("got %v", r)
	}
	_, scrape := clitest.Get(t, addr, "/metrics")
	has(t, scrape,
		`ticketing_acquires_total{outcome="granted"} 1`, `ticketing_acquires_total{outcome="timeout"} 1`,
		`ticketing_keys_held 1`, `ticketing_ready 1`, `ticketing_admission_rejecting{resource="waiters"} 0`)
}

// If the configured admin address is in use, the server doesn't start. If it is only the default address,
// the server serves locks without it.
func TestAdminAddressInUse(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := clitest.Run(t, nil, "serve", "--listen", "127.0.0.1:0", "--admin-listen", s.Admin)
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "already listens on "+s.Admin) || !strings.Contains(r.Stderr, "--admin-listen") {
		t.Errorf("got %v", r)
	}
	for range 2 { // both use the default address
		s := clitest.NewServer(t)
		s.Flags = []string{"--listen", s.Addr}
		s.Start()
		clitest.AcquireToken(t, s.Env(), "k", "--wait", "1m")
	}
}

// Before it exits, a server sends its remaining traces to the collector in its environment.
func TestTracesAreSentToTheCollector(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var sent string
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if err == nil && r.URL.Path == "/v1/traces" {
			sent += string(body)
		}
	}))
	defer collector.Close()
	s := clitest.StartServerWith(t, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL, "OTEL_TRACES_SAMPLER=always_on"})
	clitest.AcquireToken(t, s.Env(), "the-key-of-a-trace")
	s.Stop()
	mu.Lock()
	defer mu.Unlock()
	for _, text := range []string{"acquire", "deliver", "ticketing.key", "the-key-of-a-trace", "granted", "ticketing.owner"} {
		if !strings.Contains(sent, text) {
			t.Errorf("missing %q in the traces", text)
		}
	}
}

func TestSecondSignalDoesNotWaitForTheCollector(t *testing.T) {
	t.Parallel()
	requests, release := make(chan struct{}, 8), make(chan struct{})
	collector := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		requests <- struct{}{}
		<-release
	}))
	defer collector.Close()
	defer close(release)
	variables := []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL, "OTEL_TRACES_SAMPLER=always_on", "OTEL_BSP_SCHEDULE_DELAY=10"}
	s := clitest.StartServerWith(t, variables, "--log-level", "debug")
	clitest.AcquireToken(t, s.Env(), "k")
	<-requests
	blockConnection(t, s.Addr) // the shutdown waits for this client
	s.Signal(syscall.SIGTERM)
	s.AwaitLog(`"msg":"stopping"`)
	s.Signal(syscall.SIGINT)
	if code := s.Wait(); code != exitcode.Error {
		t.Errorf("exit code %d, want %d", code, exitcode.Error)
	}
	s.AwaitLog("shutdown interrupted by a second signal")
	if strings.Contains(s.Log(), "some telemetry could not be sent") {
		t.Error("the server waited for the collector")
	}
}

func TestConfigurationHashChangesAfterAReload(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "ticketing.toml")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("log_level = \"info\"\n")
	s := clitest.StartServer(t, "--in-memory", "--config", file)
	hash := func() string {
		_, scrape := clitest.Get(t, s.Admin, "/metrics")
		return regexp.MustCompile(`ticketing_config_info\{hash="([0-9a-f]+)"\} 1`).FindString(scrape)
	}
	before := hash()
	write("log_level = \"debug\"\n")
	s.Signal(syscall.SIGHUP)
	s.AwaitLog("configuration reloaded")
	testenv.Await(t, "another hash", func() bool { now := hash(); return now != "" && now != before })
	if before == "" {
		t.Error("missing metric ticketing_config_info before the reload")
	}
}

// An invalid variable of OpenTelemetry is logged, but the server starts.
func TestInvalidOpenTelemetryVariable(t *testing.T) {
	t.Parallel()
	s := clitest.StartServerWith(t, []string{"OTEL_TRACES_SAMPLER=sometimes"})
	s.AwaitLog("OTEL_TRACES_SAMPLER")
	clitest.AcquireToken(t, s.Env(), "k")
}

// With OTEL_TRACES_EXPORTER=console, the server prints the traces of slow acquires to standard output.
func TestTracesOnStandardOutput(t *testing.T) {
	t.Parallel()
	s := clitest.StartServerWith(t, clitest.TracesOnStdout, "--trace-slow-threshold", "100ms")
	clitest.AcquireToken(t, s.Env(), "order\u202e42")
	waiter := openSession(t, s.Addr) // a command would cancel its request if the answer were late
	waiter.send(wire.Request{Op: wire.OpAcquire, Key: "order\u202e42", Wait: 1, Lease: 30})
	waiter.expect(wire.OpTimeout)
	if line := s.AwaitStdout("timeout after "); !regexp.MustCompile(`timeout after [1-9]\d*\.\d+ ?s`).MatchString(line) {
		t.Errorf("got %q, want at least the wait of one second", line)
	}
	s.AwaitStdout(`ticketing.key="order\u202e42"`)
}
