//go:build e2e

package mistakes

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// blockOutput gives the next start of a node a full pipe as its standard output and error.
func blockOutput(t *testing.T, n *testcluster.Node) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	fd, err := syscall.Open(pipe, os.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	for err == nil {
		_, err = syscall.Write(fd, make([]byte, os.Getpagesize()))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		t.Fatal(err)
	}
	n.Wrapper = []string{"sh", "-c", `exec "$@" >"$0" 2>&1`, pipe}
}

func TestBlockedLogStallsNoClientAndNoExit(t *testing.T) {
	t.Parallel()
	// A bare server also prints a link for signing in.
	for name, o := range map[string]testcluster.Options{"bare": {Single: true, Bare: true}, "bundle": {Size: 1, TLS: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o.Flags = []string{"--log-level", "debug"}
			c := testcluster.New(t, o)
			n := c.Nodes[0]
			blockOutput(t, n)
			c.Start()

			const unknownToken uint64 = 1 << 62 // the goroutine that reads all plain connections logs it
			c.Command("release", "lost", fmt.Sprint(unknownToken))
			if r := c.Command("run", "job", "--", "true"); r.Code != 0 {
				t.Errorf("another client: %s", r.Output)
			}
			awaitInStatus(t, c, n, "lost grants")
			if code := n.Stop(); code != 0 {
				t.Errorf("got the exit code %d after TERM", code)
			}

			n.Flags = []string{"--log-level", "invalid"}
			n.Start()
			if code := n.Wait(); code == 0 {
				t.Error("a failed start has the exit code 0")
			}
		})
	}
}
