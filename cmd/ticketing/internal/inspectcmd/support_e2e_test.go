package inspectcmd

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A support archive contains no secret of any kind, even if the log does.
func TestSupportArchiveHasNoSecrets(t *testing.T) {
	const tokenInFile, tokenInVariable, header = "token-in-a-file-0123", "token-in-a-variable-0123", "collector-secret-0123"
	variables := []string{
		"TICKETING_CLIENT_TOKENS=" + tokenInVariable, "OTEL_EXPORTER_OTLP_HEADERS=x-api-key=" + header,
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://user:" + header + "@127.0.0.1:1/" + header,
	}
	tokens := clitest.WriteFile(t, "tokens", "web "+tokenInFile+"\n")
	s := clitest.StartServerWith(t, variables, "--client-tokens-file", tokens, "--trace-sample-ratio", "1", "--print-link")
	env := s.Env("TICKETING_TOKEN=" + tokenInFile)
	clitest.AcquireToken(t, env, "order-42")
	clitest.AcquireToken(t, env, tokenInFile) // an argument in the wrong place
	link := s.AwaitStdout("signin?code=")
	_, code, _ := strings.Cut(link, "code=")
	clitest.FakeJournal(t, s.Log()+"\n"+s.Stdout()+`
systemd[1]: Ignoring invalid environment assignment 'OTEL_EXPORTER_OTLP_HEADERS =x-api-key=`+header+`'
systemd[1]: Ignoring invalid environment assignment 'TICKETING_CLIENT_TOKENS=`+tokenInVariable+`'`)

	if status, _ := clitest.Get(t, s.Admin, "/debug/support/log.txt"); status != http.StatusUnauthorized {
		t.Errorf("log without a credential: got status %d", status)
	}
	config := clitest.WriteFile(t, "ticketing.toml", "client_tokens = [\""+tokenInFile+"\"]\nadmin.listen = \""+s.Admin+"\"\n")
	for _, form := range []string{"", "--hash-keys"} {
		args := []string{"support", "--config", config, "--output", "-"}
		if form != "" {
			args = append(args, form)
		}
		var files map[string]string
		testenv.Await(t, "a trace", func() bool {
			r := clitest.Run(t, nil, args...)
			if r.Code != exitcode.OK {
				t.Fatal(r.Code, r.Stderr)
			}
			files = clitest.Unpacked(t, strings.NewReader(r.Stdout))
			return strings.Contains(files["traces.json"], "granted")
		})
		for name, text := range files {
			for _, secret := range []string{tokenInFile, tokenInVariable, header, strings.TrimSpace(code)} {
				if strings.Contains(text, secret) {
					t.Errorf("%s contains the secret %s:\n%s", name, secret, text)
				}
			}
			if form != "" && (strings.Contains(text, "order-42") || strings.Contains(text, "order-*")) {
				t.Errorf("--hash-keys: %s contains a key or its pattern:\n%s", name, text)
			}
		}
		key := "order-42"
		if form != "" {
			key = "3bf8b157c4238eef"
		}
		for name, want := range map[string]string{
			"README.txt": "goroutines.txt", "status.txt": "healthy", "log.txt": `"msg":"serving"`, "keys.json": key, "events.txt": "0 timed out", "traces.json": key,
			"config-running.txt": tokens, "config-file.txt": config, "connections.json": "client_token", "limits.json": "reject_at",
			"contention.json": "known_since", "requests.json": `"pattern"`,
			"metrics.txt": "ticketing_keys_held 2", "goroutines.txt": "goroutine profile", "overview.json": "longest_held",
			"audit.json": "lines", "charts.json": "series", "cluster.json": "members",
		} {
			if !strings.Contains(files[name], want) {
				t.Errorf("%s: missing %q:\n%s", name, want, files[name])
			}
		}
	}
}

// The archive is also written if the server is down. Only its owner can read it, and it replaces no other file.
func TestSupportWithoutAServer(t *testing.T) {
	dir := t.TempDir()
	config := clitest.WriteFile(t, "ticketing.toml", "data_dir = \""+dir+"\"\nmax_waiters = 0\nadmin.listen = \"127.0.0.1:1\"\n")
	name := filepath.Join(dir, "support.tar.gz")
	r := clitest.Run(t, nil, "support", "--config", config, "--output", name)
	if r.Code != exitcode.OK || !strings.Contains(r.Stdout, name) || !strings.Contains(r.Stderr, "status.txt") {
		t.Error(r)
	}
	if strings.Contains(r.Stderr, "option") || strings.Contains(r.Stderr, "parse") {
		t.Errorf("journalctl or systemctl rejected its arguments: %v", r)
	}
	if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v, want mode 0600", info, err)
	}
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	files := clitest.Unpacked(t, file)
	if !strings.Contains(files["config-file.txt"], "max_waiters: value out of range") || !strings.Contains(files["data.txt"], "MiB free") || files["machine.txt"] == "" {
		t.Errorf("got files %q", slices.Sorted(maps.Keys(files)))
	}
	if again := clitest.Run(t, nil, "support", "--config", config, "--output", name); again.Code != exitcode.Error || !strings.Contains(again.Stderr, "exists") {
		t.Errorf("the file exists: %v", again)
	}
}
