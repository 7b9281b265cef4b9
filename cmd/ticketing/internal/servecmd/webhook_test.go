package servecmd

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestWebhookTestShowsEachAnswerWithoutSecrets(t *testing.T) {
	var mu sync.Mutex
	var requests string
	receivers := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		requests += fmt.Sprintf("%s %s %s\n", r.Method, r.URL.Path, body)
		if strings.HasPrefix(r.URL.Path, "/gone") {
			http.Error(w, "100% no such hook: "+r.URL.Path+"\x1b[2J", http.StatusNotFound)
			return
		}
		io.WriteString(w, "thanks")
	}))
	defer receivers.Close()

	dir := t.TempDir()
	for name, text := range map[string]string{
		"chat": receivers.URL + "/chat", "gone": receivers.URL + "/gone/s3cret-path", "pager": receivers.URL + "/pager",
		"beat": receivers.URL + "/beat", "key": strings.Repeat("s3cret00", 4), "empty.toml": "",
		"c.toml": `[webhook]
url_file = "chat"
heartbeat_url_file = "beat"
receiver = [
  {name = "team", format = "teams", url_file = "gone"},
  {name = "pager", format = "pagerduty", url_file = "pager", routing_key_file = "key"},
]`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, c := range []struct {
		file, receiver string
		exit           int
		output         string
		requests       []string
	}{
		{"c.toml", "", exitcode.Error, "default (slack): accepted: HTTP status 200\n  thanks\n" +
			"team (teams): FAILED: HTTP status 404\n  100% no such hook: (hidden) [2J\n  The URL is wrong",
			[]string{"POST /chat", "AdaptiveCard", "trigger", "resolve"}},
		{"c.toml", "heartbeat", exitcode.OK, "heartbeat (GET): accepted", []string{"GET /beat"}},
		{"c.toml", "teem", exitcode.Error, "Use one of: default, team, pager, heartbeat", nil},
		{"empty.toml", "", exitcode.Error, "has no receiver", nil},
	} {
		var out bytes.Buffer
		args := append([]string{"webhook", "test", "--config", filepath.Join(dir, c.file)}, strings.Fields(c.receiver)...)
		exit := clitest.Execute(t.Context(), &cli.Program{Stdout: &out, Stderr: &out}, Commands, args...)
		if exit != c.exit || !strings.Contains(out.String(), c.output) || strings.Contains(out.String(), "s3cret") || strings.Contains(out.String(), "\x1b") {
			t.Errorf("%q: exit code %d:\n%s", c.receiver, exit, &out)
		}
		mu.Lock()
		for _, want := range c.requests {
			if !strings.Contains(requests, want) {
				t.Errorf("%q: no %q in:\n%s", c.receiver, want, requests)
			}
		}
		if n := strings.Count(requests, "POST /") + strings.Count(requests, "GET /"); n != len(c.requests) {
			t.Errorf("%q: %d requests, want %d", c.receiver, n, len(c.requests))
		}
		requests = ""
		mu.Unlock()
	}
}
