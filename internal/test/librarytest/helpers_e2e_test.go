//go:build e2e

package librarytest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// onlyWith skips the test unless LANGUAGES includes one of these languages.
func onlyWith(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if testenv.WantsLanguage(t, name) {
			return
		}
	}
	t.Skipf("LANGUAGES includes none of %v", names)
}

func save(t *testing.T, dir, name, text string) string {
	t.Helper()
	name = filepath.Join(dir, name)
	check(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func load(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	check(t, err)
	return string(text)
}

// ticketing runs a command of today's program with only these variables, and returns the ended process.
func ticketing(t *testing.T, env []string, args ...string) *testcluster.Process {
	t.Helper()
	cmd := exec.Command(testenv.Program(t), args...)
	cmd.Env = append([]string{"HOME=" + t.TempDir()}, env...)
	p := testcluster.Run(t, cmd)
	p.Wait()
	return p
}

// mustAcquire runs "ticketing acquire", which must get its key within half a minute.
func mustAcquire(t *testing.T, env []string, args ...string) {
	t.Helper()
	if code := ticketing(t, env, append([]string{"acquire", "--lease=30s", "--wait", "30s"}, args...)...).Wait(); code != 0 {
		t.Fatalf("acquire %q: exit code %d", args, code)
	}
}

// accept listens on an address until the test ends, and calls handle for each connection in its own goroutine.
// It returns the address with its port.
func accept(t testing.TB, addr string, handle func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", addr)
	check(t, err)
	acceptFrom(t, listener, handle)
	return listener.Addr().String()
}

// acceptFrom is accept for an open listener.
func acceptFrom(t testing.TB, listener net.Listener, handle func(net.Conn)) {
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
}
