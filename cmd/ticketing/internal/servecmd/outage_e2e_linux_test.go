//go:build e2e

package servecmd

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// smallDisk mounts a file system with a size such as "160m".
func smallDisk(t *testing.T, size string) string {
	t.Helper()
	clitest.NeedsRoot(t)
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size="+size); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(disk, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return disk
}

// askHTTP sends a GET, or a POST if there is a body. It returns the status code and the answer.
func askHTTP(t *testing.T, url, body string) (int, string) {
	t.Helper()
	client := &http.Client{Timeout: testenv.Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	send := func() (*http.Response, error) { return client.Get(url) }
	if body != "" {
		send = func() (*http.Response, error) { return client.Post(url, "application/json", strings.NewReader(body)) }
	}
	resp, err := send()
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(answer)
}

// While its disk is full, a single server must never call a held lock free.
func TestSingleServerWithAFullDiskSaysSo(t *testing.T) {
	const reason = "no space left on device"
	disk, other, httpAddr := smallDisk(t, "160m"), t.TempDir(), testenv.FreeAddr(t) // room for two segments of the log
	s := clitest.NewServer(t)
	config := clitest.WriteFile(t, "ticketing.toml", fmt.Sprintf("data_dir = %q\n[admin]\nlisten = %q\naudit_file = %q\n[http]\nlisten = %q\n",
		filepath.Join(disk, "data"), s.Admin, filepath.Join(other, "audit.jsonl"), httpAddr))
	s.Config = config
	s.StartAndWait()
	operate := func(line string) clitest.Result {
		return clitest.Run(t, nil, append(strings.Fields(line), "--config", config)...)
	}
	token := clitest.AcquireToken(t, s.Env(), "cart/1", "--lease", "250s")
	backup := filepath.Join(other, "before.snapshot")
	if r := operate("snapshot save " + backup); r.Code != exitcode.OK {
		t.Fatal(r)
	}

	filler := filepath.Join(disk, "filler")
	if err := fill(filler); err != nil {
		t.Fatal(err)
	}
	loadUntilOutOfService(t, s.Node)

	var commands sync.WaitGroup // each one waits a few seconds for the server
	for _, line := range []string{
		"locks show cart/1", "locks list", "locks list --match cart/ --json", "locks usage",
		"locks release cart/1 --reason test --token " + token, "locks end-cooldown cart/1 --reason test",
		"locks release-all --prefix cart/", "locks release-all --prefix cart/ --reason test --up-to-token " + token,
		"jobs", "jobs nightly", "jobs reset nightly --reason test", "jobs forget nightly --reason test",
		"history", "watch", "upgrade finalize",
		"snapshot save " + filepath.Join(other, "during.snapshot"), "snapshot restore " + backup,
	} {
		commands.Go(func() {
			r := operate(line)
			if r.Code != exitcode.Error || r.Stdout != "" || !strings.Contains(r.Stderr, "out of service") || !strings.Contains(r.Stderr, reason) {
				t.Errorf("%s: %v", line, r)
			}
		})
	}
	for line, figure := range map[string]string{"status": "0 held", "status --json": `"held"`} {
		if r := operate(line); r.Code != exitcode.Error || !strings.Contains(r.Stdout, reason) || strings.Contains(r.Stdout, figure) {
			t.Errorf("%s: %v", line, r)
		}
	}
	for _, line := range []string{"holder cart/1", "acquire cart/2 --lease 30s --wait 1s", "renew cart/1 " + token} {
		commands.Go(func() {
			r := clitest.Run(t, s.Env(), strings.Fields(line)...)
			t.Log(line, r)
			if r.Code == exitcode.OK || r.Stdout != "" {
				t.Errorf("%s: %v", line, r)
			}
		})
	}
	for path, body := range map[string]string{
		"ready": "", "holders": `{"key": "cart/1"}`, "acquire": `{"key": "cart/2", "lease": "10s"}`, "release": `{"key": "cart/1", "token": "` + token + `"}`,
	} {
		if status, answer := askHTTP(t, "http://"+httpAddr+"/v1/"+path, body); status != http.StatusServiceUnavailable || !strings.Contains(answer, reason) {
			t.Errorf("/v1/%s: got %d %s", path, status, answer)
		}
	}
	_, metrics := askHTTP(t, s.AdminURL+"/metrics", "")
	if !strings.Contains(metrics, "\nticketing_ready 0") {
		t.Error("the metrics don't say that the server is not ready")
	}
	for _, name := range []string{"ticketing_keys_held", "ticketing_waiters", "ticketing_jobs{"} {
		if strings.Contains(metrics, "\n"+name) {
			t.Errorf("the metrics have %s", name)
		}
	}
	commands.Wait()

	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the server serves again", func() bool {
		r := operate("locks show cart/1")
		if r.Code == exitcode.OK && !strings.Contains(r.Stdout, token) {
			t.Fatalf("the lock is not shown: %v", r)
		}
		return r.Code == exitcode.OK
	})
}
