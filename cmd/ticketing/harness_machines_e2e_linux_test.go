//go:build e2e

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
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
	// A program "ticketing" that runs the test binary, so that commands from a README work unchanged.
	bin := filepath.Join(m.dir, "bin")
	script := fmt.Sprintf("#!/bin/sh\n%s=1 exec %s \"$@\"\n", asProgram, thisTest)
	if err := errors.Join(os.Mkdir(bin, 0o755), os.WriteFile(filepath.Join(bin, "ticketing"), []byte(script), 0o755)); err != nil {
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

// command returns a shell command that runs on a machine.
func (m *machines) command(machine, line string) *exec.Cmd {
	cmd := exec.Command("ip", "netns", "exec", m.prefix+machine, "bash", "-c", line)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(m.dir, "bin")+":"+os.Getenv("PATH"))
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

// eventually repeats a command line until it succeeds and good accepts its output, which it returns.
func (m *machines) eventually(machine, line string, good func(out string) bool) string {
	m.t.Helper()
	var out []byte
	for end := time.Now().Add(2 * timeout); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		var err error
		if out, err = m.command(machine, line).CombinedOutput(); err == nil && good(string(out)) {
			return string(out)
		}
	}
	m.t.Fatalf("%s: timed out; last output:\n%s", line, out)
	return ""
}

// machineProcess is a running process on a machine.
type machineProcess struct {
	t   *testing.T
	cmd *exec.Cmd
	log *lines
}

// start starts a command line in the background.
func (m *machines) start(machine, line string) *machineProcess {
	m.t.Helper()
	p := &machineProcess{t: m.t, cmd: m.command(machine, "exec "+line)}
	p.log = readLines(m.t, &p.cmd.Stderr)
	if err := p.cmd.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		p.end(syscall.SIGKILL)
		if m.t.Failed() {
			p.log.mu.Lock()
			defer p.log.mu.Unlock()
			m.t.Logf("%s: %s\n%s", machine, line, strings.Join(p.log.all[max(0, len(p.log.all)-15):], "\n"))
		}
	})
	return p
}

// end sends a signal to a process and waits for its end. It does nothing if the process has ended.
func (p *machineProcess) end(sig syscall.Signal) {
	if p.cmd.ProcessState == nil {
		p.cmd.Process.Signal(sig)
		p.cmd.Wait()
	}
}

func (p *machineProcess) hup() {
	p.t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		p.t.Fatal(err)
	}
}
