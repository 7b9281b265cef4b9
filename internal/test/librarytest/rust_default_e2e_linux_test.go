//go:build e2e

package librarytest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The first program in the Rust guide works with a server in its default configuration. Both are in a network
// namespace of their own, where the default ports are free.
func TestFirstRustProgram(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	ip, unshare, nsenter := need.Tool(t, "ip"), need.Tool(t, "unshare"), need.Tool(t, "nsenter")
	if out, err := exec.Command(unshare, "--net", "true").CombinedOutput(); err != nil {
		t.Skipf("needs root and network namespaces: %v %s", err, out)
	}
	program := testenv.RustExample(t, "first_lock")

	server := testcluster.NewServer(t, testenv.Program(t))
	server.Flags = nil
	server.Wrapper = []string{unshare, "--net", "/bin/sh", "-c", `"$0" link set lo up && exec "$@"`, ip}
	server.Start()
	server.AwaitLog("serving")

	out := testenv.Run(t, "", nil, nsenter, fmt.Sprintf("--net=/proc/%d/ns/net", server.PID()), program)
	if !strings.Contains(out, "released with the fencing token") {
		t.Errorf("got output %q", out)
	}
}
