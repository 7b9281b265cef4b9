package main

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestRedirectedSecretsAreKeptFromOtherUsers(t *testing.T) {
	t.Parallel()
	_, env := clitest.ConsoleServer(t, "--data-dir", t.TempDir())
	dir := t.TempDir()
	for _, c := range []struct {
		line string
		want fs.FileMode
	}{
		{"admin credential add a --role admin --file credentials > out", 0o640},
		{"admin credential add b --role admin --file credentials --json >> out", 0o640},
		{"admin link > out", 0o640},
		{"support --output - > out", 0o640},
		{"snapshot save - > out", 0o640},
		{"snapshot save backup > out", 0o644}, // only a summary
		{"snapshot export backup > out", 0o640},
		{"admin credential list --file credentials > out", 0o644},
	} {
		shell := exec.Command("sh", "-ec", `umask 022; rm -f out; "$0" `+c.line, clitest.Binary)
		shell.Dir = dir
		shell.Env = append(os.Environ(), env...)
		result := clitest.ResultOf(t, shell)
		info, err := os.Stat(filepath.Join(dir, "out"))
		if err != nil {
			t.Fatal(err)
		}
		if result.Code != 0 || info.Size() == 0 || info.Mode() != c.want {
			t.Errorf("%s: got %d bytes with mode %v, want %v\n%v", c.line, info.Size(), info.Mode(), c.want, result)
		}
	}
}

// redirector returns the URL of a gateway that redirects each request. The test fails if a client follows.
func redirector(t *testing.T) string {
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("%s followed the redirect", r.UserAgent())
	}))
	t.Cleanup(target.Close)
	gateway := httptest.NewServer(http.RedirectHandler(target.URL, http.StatusTemporaryRedirect))
	t.Cleanup(gateway.Close)
	return gateway.URL
}

func TestStatusSaysThatTheCollectorRedirects(t *testing.T) {
	t.Parallel()
	variables := []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + redirector(t), "OTEL_BSP_SCHEDULE_DELAY=10"}
	s := clitest.StartServerWith(t, variables, "--trace-sample-ratio", "1")
	clitest.WantFree(t, s, "key")
	testenv.Await(t, "the warning", func() bool {
		status := clitest.Run(t, s.OperatorEnv(), "status", "--json")
		return strings.Contains(status.Stdout, "answers with a redirect")
	})
}

func TestAdminCommandsFollowNoRedirect(t *testing.T) {
	t.Parallel()
	result := clitest.Run(t, nil, "status", "--admin", redirector(t))
	if result.Code == 0 || !strings.Contains(result.Stderr, "307") {
		t.Error(result)
	}
}

func TestProxiesMayNotCacheWhatAnAdminFetches(t *testing.T) {
	t.Parallel()
	credentials := filepath.Join(t.TempDir(), "credentials")
	added := clitest.Run(t, nil, "admin", "credential", "add", "a", "--role", "admin", "--file", credentials)
	s := clitest.StartServer(t, "--admin-credentials-file", credentials)
	client := http.Client{Timeout: testenv.Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	for path, status := range map[string]int{
		"/metrics": 200, "/debug/pprof/": 200, "/debug/pprof/goroutine": 200, "/debug/pprof/symbol": 200,
		"/debug/pprof/none": 404, "/api/v1/none": 404,
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.AdminURL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(added.Stdout))
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if got := response.Header.Get("Cache-Control"); response.StatusCode != status || got != "no-store" {
			t.Errorf("%s: got status %d with Cache-Control %q", path, response.StatusCode, got)
		}
	}
}
