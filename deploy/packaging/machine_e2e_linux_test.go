//go:build dist

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// timeout is the limit for everything that these tests wait for.
const timeout = 3 * time.Minute

// debian is the root file system of all machines. "make dist-test" creates it.
const debian = "../../build/debian.tar"

// withToken gives a command the client token of the package's server.
const withToken = " --client-file /etc/ticketing/local-client.json"

// network connects all machines.
const network = "ticketing"

// machine is a Debian system that runs its own systemd in a container. It has no network but the one that
// all machines share.
type machine struct {
	t    *testing.T
	root string
	pid  string // of its systemd
}

// ownGroups moves a process into control groups of its own. Without a systemd on the host, all machines
// would share one.
const ownGroups = `for dir in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
  if [ -e $dir/cgroup.procs ]; then mkdir -p "$dir/$0" && echo $$ > "$dir/$0/cgroup.procs"; fi
done
exec "$@"`

// boot starts a machine with an address in the shared network, such as 10.78.0.1.
func boot(t *testing.T, name, addr string) *machine {
	t.Helper()
	m := &machine{t: t, root: filepath.Join(t.TempDir(), name)}
	if err := os.Mkdir(m.root, 0o755); err != nil {
		t.Fatal(err)
	}
	tool(t, "tar", "-C", m.root, "-xf", debian)
	cmd := exec.Command("sh", "-c", ownGroups, "ticketing-test-"+name,
		"systemd-nspawn", "--register=no", "--keep-unit", "--quiet", "--network-zone="+network, "--machine="+name, "-D", m.root, "--boot")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			out, err := m.command("journalctl --no-pager --lines 50 --unit ticketing").CombinedOutput()
			t.Logf("log of %s: %v\n%s", name, err, out)
		}
		exec.Command("kill", "-KILL", m.pid).Run() // ends the whole machine
		cmd.Wait()
	})
	testenv.AwaitWithin(t, timeout, name+" starting", func() bool {
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
		m.pid = strings.TrimSpace(string(children))
		return err == nil && m.pid != "" && m.command("systemctl is-active multi-user.target").Run() == nil
	})
	for _, line := range []string{
		"ip link set vz-" + network + " up", "ip link set vb-" + name + " up", // nothing else does this without systemd-networkd
		"nsenter --target " + m.pid + " --net ip link set host0 up",
		"nsenter --target " + m.pid + " --net ip address add " + addr + "/24 dev host0",
	} {
		words := strings.Fields(line)
		tool(t, words[0], words[1:]...)
	}
	return m
}

// command returns a shell command that runs on the machine as root.
func (m *machine) command(line string) *exec.Cmd {
	return exec.Command("nsenter", "--target", m.pid, "--all", "--wd", "env", "-i",
		"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", line)
}

// run runs a command line and returns its output. It fails the test if the command fails.
func (m *machine) run(line string) string {
	m.t.Helper()
	out, err := m.command(line).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// tool runs a program of this machine and returns its output.
func tool(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// built returns the path of a file that "make dist" has built, by its suffix.
func built(t *testing.T, suffix string) string {
	t.Helper()
	found, err := filepath.Glob("../../build/dist/*" + suffix)
	if err != nil || len(found) != 1 {
		t.Fatalf("want one file *%s, got %v %v: run make dist", suffix, found, err)
	}
	return found[0]
}
