//go:build e2e

package notify

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A node that stalled during its restart would rightly be posted as unreachable.
func TestTimingANodeThatRestartsIsNeitherPostedNorDeclaredLost(t *testing.T) {
	t.Parallel()
	posts := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // await misses an incomplete post
		posts <- string(body)
	}))
	t.Cleanup(receiver.Close)
	await := func(text string) {
		t.Helper()
		end := time.After(testenv.Patience)
		for post := ""; !strings.Contains(post, text); {
			select {
			case post = <-posts:
			case <-end:
				t.Fatalf("no post with %q", text)
			}
		}
	}
	c := testcluster.Start(t, testcluster.Options{TLS: true})
	for _, n := range c.Nodes {
		addReceiver(t, n, "slack", receiver.URL)
	}
	await("health: healthy")

	leader, follower := c.Leader(), c.Follower()
	follower.Stop()
	slow := delayOpening(t, filepath.Join(follower.DataDir, "log", "mark"))
	follower.Start()
	testenv.Await(t, "the starting node in the status", func() bool {
		status := leader.Command("status").Output
		if strings.Contains(status, "no data") || strings.Contains(status, "Replace it") {
			t.Fatalf("the node is declared lost:\n%s", status)
		}
		return strings.Contains(status, "node "+follower.ID+" is starting")
	})
	time.Sleep(settleTime + 2*pollInterval) // any other problem would be posted by now
	slow.Close()
	follower.AwaitReady()
	for len(posts) > 0 {
		post := <-posts
		if strings.Contains(post, "node "+follower.ID+" is") {
			t.Errorf("the restart was posted: %s", post)
		}
	}
}

// delayOpening keeps other processes from opening a file for writing until the result is closed, or for 45 s.
func delayOpening(t *testing.T, path string) io.Closer {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	if _, _, err := syscall.Syscall(syscall.SYS_FCNTL, file.Fd(), syscall.F_SETLEASE, syscall.F_RDLCK); err != 0 {
		t.Skipf("needs a file system with leases: %v", err)
	}
	return file
}
