//go:build e2e && unix

package nodetest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	apps = "clients/node/test/apps"

	concurrentRequests = 200
	orders             = 100 // so two requests compete for each key
	requestsInPhase    = 600 // before the kill, and again after it
)

// slowAnswer matches the warnings that a busy machine rightly causes.
var slowAnswer = regexp.MustCompile(`still trying: |still waiting after |may stay locked`)

// The handler fails its request after an overlap, or after any error of the library.
func TestExpressServesThroughAKilledLeader(t *testing.T) {
	project := testenv.NodeProject(t, apps)
	c := testcluster.Start(t, testcluster.Options{TLS: true})
	cmd := exec.Command(need.Tool(t, "node"), "express.mjs")
	cmd.Dir, cmd.Env = project, c.Env()
	app := testcluster.Run(t, cmd)
	port := strings.Trim(app.AwaitStdout("."), "port .\n")

	var served atomic.Int64
	stop := sendRequests(t, "http://127.0.0.1:"+port, &served)
	defer stop()
	awaitPhase := func() {
		goal := served.Load() + requestsInPhase
		testenv.Await(t, "the requests", func() bool { return served.Load() >= goal || t.Failed() })
	}

	awaitPhase()
	for line := range strings.Lines(app.Log()) {
		if !slowAnswer.MatchString(line) {
			t.Errorf("the application has logged before the kill: %s", line)
		}
	}
	c.Leader().Kill()
	c.Leader()
	awaitPhase()
}

// sendRequests keeps concurrentRequests under way. stop waits for the last ones.
func sendRequests(t *testing.T, url string, served *atomic.Int64) (stop func()) {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: concurrentRequests}, Timeout: testenv.Patience}
	var stopped atomic.Bool
	var senders sync.WaitGroup
	for i := range concurrentRequests {
		senders.Go(func() {
			for !stopped.Load() {
				err := post(client, fmt.Sprint(url, "/orders/", i%orders))
				if err != nil {
					t.Error(err)
					return
				}
				served.Add(1)
			}
		})
	}
	return func() {
		stopped.Store(true)
		senders.Wait()
		client.CloseIdleConnections()
	}
}

func post(client *http.Client, url string) error {
	response, err := client.Post(url, "", nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", url, response.Status, body)
	}
	return err
}

// Each runtime has its own TLS. It must use the file's CA and certificate, and reject another CA or name.
func TestRuntimesHoldWithAClientFile(t *testing.T) {
	t.Parallel()
	project := testenv.NodeProject(t, apps)
	c := testcluster.Start(t, testcluster.Options{Size: 1, TLS: true, ClientCertificates: true})
	other := testcluster.New(t, testcluster.Options{Size: 1, TLS: true})
	right := filepath.Join(filepath.Dir(c.TokenFile), clientfile.Name)
	wrongCA := changedFile(t, right, func(f *clientfile.File) { f.CA = read(t, other.CAFile) })
	wrongName := changedFile(t, right, func(f *clientfile.File) { f.ServerName = "other.invalid" })

	commands := map[string][]string{"node": {need.Tool(t, "node")}}
	if runtime.GOOS == "linux" && runtime.GOARCH == "amd64" {
		commands["bun"] = []string{project + "/node_modules/@oven/bun-linux-x64-baseline/bin/bun", "--no-install"}
		commands["deno"] = []string{project + "/node_modules/@deno/linux-x64-glibc/deno", "run", "--allow-all", "--no-lock"}
	}
	for name, command := range commands {
		t.Run(name, func(t *testing.T) {
			env := []string{"HOME=" + t.TempDir(), "DENO_NO_UPDATE_CHECK=1", "DO_NOT_TRACK=1"}
			got := testenv.Run(t, project, env, append(command, "hold.mjs", right, wrongCA, wrongName)...)
			const want = "held\ncertificate\ncertificate\n"
			if !strings.HasSuffix(got, want) {
				t.Errorf("the results are %q, want %q", got, want)
			}
		})
	}
}

// changedFile returns the path of a changed copy of a client file.
func changedFile(t *testing.T, path string, change func(*clientfile.File)) string {
	file, err := clientfile.Parse([]byte(read(t, path)))
	if err != nil {
		t.Fatal(err)
	}
	change(&file)
	dir := t.TempDir()
	write(t, dir, clientfile.Name, string(file.Encode()))
	return filepath.Join(dir, clientfile.Name)
}

func read(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
