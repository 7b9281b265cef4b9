//go:build appliance

// Package appliance_test boots the appliance's image in qemu. "make appliance-test" runs it.
package appliance_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Limits for everything that these tests wait for. They are long, because qemu emulates the processor.
const (
	bootTime    = 10 * time.Minute
	commandTime = 10 * time.Minute
)

// env returns the value of a variable that the Makefile sets.
func env(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s is not set: run make appliance-test", name)
	}
	return value
}

// image returns the result of "make appliance" with this extension.
func image(t *testing.T, extension string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(env(t, "APPLIANCE"), "*-appliance."+extension))
	if err != nil || len(found) != 1 {
		t.Fatalf("found %v, want one image: run make appliance", found)
	}
	return found[0]
}

// machine is a virtual machine with its own disk.
type machine struct {
	t       *testing.T
	disk    string
	args    []string // more arguments for qemu
	network string   // argument for its network card
	number  int      // makes its hardware address unique in a network
	locks   string   // address for clients
	console string   // address of the console
	cmd     *exec.Cmd
	screen  *screen
}

// newMachine returns a machine that starts from the image with a disk of this size. It is not running yet.
func newMachine(t *testing.T, size string) *machine {
	t.Helper()
	dir := t.TempDir()
	m := &machine{t: t, disk: filepath.Join(dir, "disk.qcow2"), locks: testenv.FreeAddr(t), console: testenv.FreeAddr(t)}
	m.must("qemu-img", "create", "-q", "-f", "qcow2", "-F", "qcow2", "-b", image(t, "qcow2"), m.disk, size)
	m.must("cp", "/usr/share/OVMF/OVMF_VARS_4M.fd", m.disk+".vars")
	m.network = fmt.Sprintf("user,id=net,restrict=on,hostfwd=tcp:%s-:5225,hostfwd=tcp:%s-:5280", m.locks, m.console)
	return m
}

// must runs a command on this machine and returns its output.
func (m *machine) must(name string, args ...string) string {
	m.t.Helper()
	out, err := m.run(name, args...)
	if err != nil {
		m.t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return strings.TrimSpace(out)
}

func (m *machine) run(name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTime)
	defer cancel()
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	return string(out), err
}

// start switches the machine on.
func (m *machine) start() {
	m.t.Helper()
	m.screen = &screen{}
	args := []string{
		"-accel", "tcg", "-cpu", "max", "-m", "1024", "-display", "none", "-serial", "stdio",
		"-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd",
		"-drive", "if=pflash,format=raw,file=" + m.disk + ".vars",
		"-drive", "if=virtio,file=" + m.disk,
		"-netdev", m.network, "-device", fmt.Sprintf("virtio-net-pci,netdev=net,mac=52:54:00:12:34:%02x", m.number),
	}
	m.cmd = exec.Command("qemu-system-x86_64", append(args, m.args...)...)
	m.cmd.Stdout, m.cmd.Stderr = m.screen, m.screen
	keyboard, err := m.cmd.StdinPipe()
	if err == nil {
		m.screen.keyboard, err = keyboard, m.cmd.Start()
	}
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(m.pullPower)
}

// pullPower stops the machine at once.
func (m *machine) pullPower() {
	m.cmd.Process.Kill()
	m.cmd.Wait()
	if m.t.Failed() {
		m.t.Logf("screen:\n%s", m.screen.text())
	}
}

// await waits until a condition is true. The screen is part of the error.
func (m *machine) await(what string, condition func() bool) {
	m.t.Helper()
	testenv.AwaitWithin(m.t, bootTime, what, condition)
}

// awaitScreen waits until the serial console shows a text.
func (m *machine) awaitScreen(text string) {
	m.t.Helper()
	m.await("the screen to show "+text, func() bool { return strings.Contains(m.screen.text(), text) })
}

// acquire takes a lock, as soon as the server grants one. It returns the fencing token.
func (m *machine) acquire(key string) (token string) {
	m.t.Helper()
	m.await("a lock", func() bool {
		out, err := m.run(env(m.t, "TICKETING"), "acquire", key, "--addr", m.locks, "--lease", "250s", "--wait", "10s")
		token = strings.TrimSpace(out)
		return err == nil
	})
	return token
}

// screen collects what a machine writes to its serial port.
type screen struct {
	mu       sync.Mutex
	all      bytes.Buffer
	keyboard interface{ Write([]byte) (int, error) }
}

func (s *screen) Write(data []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if testing.Verbose() {
		os.Stdout.Write(data)
	}
	return s.all.Write(data)
}

func (s *screen) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all.String()
}
