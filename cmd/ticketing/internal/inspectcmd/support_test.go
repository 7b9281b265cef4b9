package inspectcmd

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// addSlowNode adds a node that delays each answer.
func addSlowNode(t *testing.T, f *clitest.FakeCluster, address string, delay time.Duration) {
	node := &clitest.FakeNode{Answers: map[string]any{"/overview": clitest.ExampleOverview()}}
	slow := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(delay):
			node.ServeHTTP(w, r)
		case <-t.Context().Done():
		}
	})}
	listener := &clitest.MemListener{Conns: make(chan net.Conn), Closed: make(chan struct{})}
	f.Nodes[address] = listener
	go slow.Serve(listener)
	t.Cleanup(func() { slow.Close() })
}

func TestSupportWaitsForSlowServers(t *testing.T) {
	for _, c := range []struct {
		nodes []string
		delay time.Duration
	}{
		{[]string{"a.example:5226"}, 40 * time.Second},
		{[]string{"a.example:5226", "b.example:5226", "c.example:5226"}, 12 * time.Second},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			args := []string{"support", "--output", filepath.Join(t.TempDir(), "x")}
			for _, address := range c.nodes {
				addSlowNode(t, f, address, c.delay)
				args = append(args, "--node", address)
			}
			r := f.Run(args...)
			for _, name := range []string{"status.txt", "goroutines.txt"} {
				if !strings.Contains(r.Stdout, "\n  "+name) {
					t.Errorf("%v: %s is missing: %v", c.nodes, name, r)
				}
			}
		})
	}
}

func TestSupportHasTimeToAskTheThirdNode(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		addSlowNode(t, f, "a.example:5226", time.Hour)
		addSlowNode(t, f, "b.example:5226", time.Hour)
		addSlowNode(t, f, "c.example:5226", time.Second)
		output := filepath.Join(t.TempDir(), "x")
		r := f.Run("support", "--node", "a.example:5226", "--node", "b.example:5226", "--node", "c.example:5226", "--output", output)
		if !strings.Contains(r.Stdout, "\n  status.txt") {
			t.Errorf("the status is missing: %v", r)
		}
	})
}

// A node that hangs doesn't prevent the archive: the other nodes answer for the cluster.
func TestSupportWhileANodeHangs(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		hangs := &clitest.MemListener{Conns: make(chan net.Conn), Closed: make(chan struct{})}
		defer hangs.Close()
		go func() {
			for err := error(nil); err == nil; {
				_, err = hangs.Accept() // and never answers
			}
		}()
		f.Nodes["a.example:5226"] = hangs
		f.Node("b").Answers["/overview"] = clitest.ExampleOverview()
		start := time.Now()
		r := f.Run("support", "--node", "a.example:5226", "--node", "b.example:5226", "--output", filepath.Join(t.TempDir(), "x"), "--json")
		if r.Code != exitcode.OK || time.Since(start) > time.Minute {
			t.Fatalf("after %v: %v", time.Since(start), r)
		}
		var got archiveJSON
		if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(got.Files, "status.txt") {
			t.Errorf("got files %q", got.Files)
		}
		missing := map[string]string{}
		for _, m := range got.Missing {
			missing[m.Name] = m.Reason
		}
		if !strings.Contains(missing["log.txt"], "a.example") || !strings.Contains(missing["config-file.txt"], "on the server's own machine") {
			t.Errorf("missing: got %q", missing)
		}
	})
}

// An invalid command line, a file that can't be written, and an archive without any file are errors.
func TestSupportErrors(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Unreachable = errors.New("connection refused")
		if r := f.Run("support", "--node", "a.example:5226", "--config", "x"); r.Code != exitcode.Usage {
			t.Errorf("two servers: %v", r)
		}
		if r := f.Run("support", "--node", "a.example:5226", "--output", filepath.Join(t.TempDir(), "no", "x")); r.Code != exitcode.Error {
			t.Errorf("no directory: %v", r)
		}
		if r := f.Run("support", "--node", "a.example:5226", "--output", "-"); r.Code != exitcode.Error || r.Stdout != "" || !strings.Contains(r.Stderr, "connection refused") {
			t.Errorf("unreachable server on another machine: %v", r)
		}
	})
}
