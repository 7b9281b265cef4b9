//go:build e2e

package deploycmd

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// machines simulates a network of machines. Each machine is a network namespace with its own addresses, and
// all are connected to one bridge.
type machines struct {
	t      *testing.T
	dir    string // working directory of all commands
	prefix string
	bridge string
}

// networks counts the networks, so that those of parallel tests have different names.
var networks atomic.Int32

// newMachines creates an empty network. It skips the test if the system doesn't support network namespaces.
func newMachines(t *testing.T) *machines {
	t.Helper()
	need.Tool(t, "ip")
	m := &machines{t: t, dir: t.TempDir(), prefix: fmt.Sprintf("tk%d-%d-", os.Getpid(), networks.Add(1))}
	m.bridge = m.prefix + "br"
	if out, err := exec.Command("ip", "netns", "add", m.bridge).CombinedOutput(); err != nil {
		t.Skipf("needs network namespaces: %v %s", err, out)
	}
	t.Cleanup(func() { exec.Command("ip", "netns", "del", m.bridge).Run() })
	m.ip("-n", m.bridge, "link", "add", "br0", "type", "bridge")
	m.ip("-n", m.bridge, "link", "set", "br0", "up")
	// The program is in the PATH, so that commands from a README work unchanged.
	bin := filepath.Join(m.dir, "bin")
	if err := errors.Join(os.Mkdir(bin, 0o755), os.Symlink(clitest.Binary, filepath.Join(bin, "ticketing"))); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *machines) ip(args ...string) {
	m.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		m.t.Fatalf("ip %v: %v\n%s", args, err, out)
	}
}

// add adds a machine with addresses in CIDR notation.
func (m *machines) add(name string, addrs ...string) {
	m.t.Helper()
	clitest.NoErrors(m.t, os.MkdirAll(m.runtimeDir(name), 0o700))
	ns := m.prefix + name
	m.ip("netns", "add", ns)
	m.t.Cleanup(func() { exec.Command("ip", "netns", "del", ns).Run() })
	m.ip("-n", ns, "link", "set", "lo", "up")
	m.ip("link", "add", "eth0", "netns", ns, "type", "veth", "peer", "name", "v"+name, "netns", m.bridge)
	m.ip("-n", m.bridge, "link", "set", "v"+name, "master", "br0", "up")
	for _, addr := range addrs {
		args := []string{"-n", ns, "addr", "add", addr, "dev", "eth0"}
		if strings.Contains(addr, ":") {
			args = append(args, "nodad") // makes the address usable at once
		}
		m.ip(args...)
	}
	m.ip("-n", ns, "link", "set", "eth0", "up")
}

// runtimeDir has the local sockets of a machine. Their names have only a port, which other machines use too.
func (m *machines) runtimeDir(machine string) string { return filepath.Join(m.dir, "run", machine) }

// command returns a shell command that runs on a machine.
func (m *machines) command(machine, line string) *exec.Cmd {
	cmd := exec.Command("ip", "netns", "exec", m.prefix+machine, "bash", "-c", line)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(m.dir, "bin")+":"+os.Getenv("PATH"), "XDG_RUNTIME_DIR="+m.runtimeDir(machine))
	return cmd
}

// run runs a command line and returns its output.
func (m *machines) run(machine, line string) string {
	m.t.Helper()
	out, err := m.command(machine, line).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// await repeats a command line until it succeeds and good accepts its output, which it returns.
func (m *machines) await(machine, line string, good func(out string) bool) string {
	m.t.Helper()
	try := func(line string) (string, error) {
		out, err := m.command(machine, line).CombinedOutput()
		return string(out), err
	}
	return awaitOutput(m.t, line, try, good)
}

// awaitOutput is await for any way to run a line. One attempt can take long, so it waits twice as long as usual.
func awaitOutput(t *testing.T, line string, try func(line string) (string, error), good func(out string) bool) (out string) {
	t.Helper()
	testenv.AwaitNoError(t, 2*testenv.Patience, func() (err error) {
		out, err = try(line)
		if err != nil || !good(out) {
			return fmt.Errorf("%s: error %v, output:\n%s", line, err, out)
		}
		return nil
	})
	return out
}

// start starts a command line in the background.
func (m *machines) start(machine, line string) *testcluster.Process {
	m.t.Helper()
	return testcluster.Run(m.t, m.command(machine, "exec "+line))
}
