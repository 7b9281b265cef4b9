//go:build e2e

package librarytest

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	token  = "the-client-token-of-these-tests"
	config = `listen = "127.0.0.1:0"
client_tokens_file = "tokens"
[admin]
listen = "127.0.0.1:0"
[http]
listen = "127.0.0.1:0"
[[namespace]]
prefix = "theirs/"
clients = ["them"]
`
)

// clientEnv replaces the settings of the developer.
var clientEnv = []string{
	"TICKETING_TOKEN=" + token, "TICKETING_TOKEN_FILE=", "TICKETING_CA=",
	"TICKETING_CLIENT_CERT=", "TICKETING_CLIENT_KEY=", "TICKETING_POLL=", "TICKETING_HOLDING=",
}

// server has the addresses from the log.
type server struct{ Listen, HTTP, Console string }

// serve starts a server in dir.
func serve(t *testing.T, dir string, flags ...string) server {
	t.Helper()
	save(t, dir, "tokens", "us "+token+"\nthem another-token-than-that-of-the-tests\n")
	cmd := exec.CommandContext(t.Context(), testenv.Program(t), "serve", "--log-format=json", "--config", save(t, dir, "ticketing.toml", config))
	cmd.Args, cmd.Dir, cmd.Env = append(cmd.Args, flags...), dir, []string{"HOME=" + dir, "XDG_RUNTIME_DIR=" + dir}
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	defer time.AfterFunc(2*time.Minute, func() { cmd.Process.Kill() }).Stop()
	var s server
	for lines := bufio.NewScanner(log); lines.Scan(); {
		t.Log(lines.Text())
		if json.Unmarshal(lines.Bytes(), &s) == nil && s.HTTP != "" && s.Console != "" {
			go io.Copy(io.Discard, log)
			return s
		}
	}
	t.Fatal("the server did not start")
	return server{}
}

func save(t *testing.T, dir, name, text string) string {
	t.Helper()
	name = filepath.Join(dir, name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func load(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
