//go:build e2e

package deploycmd

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// workstation is the name of the host on which an operator types the commands.
const workstation = "workstation"

// hosts simulates an operator's workstation and the hosts that it reaches by ssh, so that tests can run the commands
// of a guide unchanged. Each has its own network address, /etc, /run, /usr/local and /var/lib. testdata/hosts has the
// stand-ins for ssh, scp, sudo and systemctl.
//
// Each host but the workstation also has its own process IDs, so all its processes end with its first one.
type hosts struct {
	t       *testing.T
	network *machines
	dir     string // working directory on the workstation
	first   map[string]*exec.Cmd
}

// newHosts starts the workstation and hosts with these names, such as "a.example.com". None has the program yet.
func newHosts(t *testing.T, names ...string) *hosts {
	t.Helper()
	for _, tool := range []string{"nsenter", "setpriv", "findmnt", "systemd-sysusers"} {
		need.Tool(t, tool)
	}
	h := &hosts{t: t, network: newMachines(t), dir: t.TempDir(), first: map[string]*exec.Cmd{}}
	names = append([]string{workstation}, names...)
	addresses := "127.0.0.1 localhost\n"
	for i, name := range names {
		address := fmt.Sprintf("10.77.0.%d", i+1)
		addresses += address + " " + name + "\n"
		h.network.add(strconv.Itoa(i), address+"/24")
		h.boot(name, h.network.prefix+strconv.Itoa(i))
	}
	for _, name := range names {
		h.write(name, "/etc/hosts", addresses)
		h.write(workstation, "/run/hosts/"+name, strconv.Itoa(h.first[name].Process.Pid))
	}
	return h
}

// boot starts the first process of a host in a network namespace.
func (h *hosts) boot(name, namespace string) {
	h.t.Helper()
	tools := clitest.Path("cmd/ticketing/internal/deploycmd/testdata/hosts")
	cmd := exec.Command("nsenter", "--net=/run/netns/"+namespace, filepath.Join(tools, "boot.sh"), name, tools, h.t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS} // Go makes the mounts private
	if name != workstation {
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	input, err := cmd.StdinPipe()
	if err != nil {
		h.t.Fatal(err)
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		h.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.first[name] = cmd
	h.t.Cleanup(func() {
		if h.t.Failed() && h.log(name) != "" {
			h.t.Logf("log of %s:\n%s", name, h.log(name))
		}
		input.Close()
		cmd.Wait()
	})
	if line, _ := bufio.NewReader(output).ReadString('\n'); line != "ready\n" {
		cmd.Wait()
		h.t.Fatalf("boot %s: %s", name, &stderr)
	}
}

// installProgram puts the program into the PATH of the workstation.
func (h *hosts) installProgram() {
	h.t.Helper()
	program, err := os.ReadFile(testenv.Program(h.t))
	if err == nil {
		err = os.WriteFile(h.path(workstation, "/usr/local/bin/ticketing"), program, 0o755)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// command returns a command that runs a line in a shell on the workstation. A pipe fails if any part does.
func (h *hosts) command(ctx context.Context, line string) *exec.Cmd {
	pid := strconv.Itoa(h.first[workstation].Process.Pid)
	cmd := exec.CommandContext(ctx, "nsenter", "--target", pid, "--mount", "--net", "--uts",
		"bash", "-e", "-o", "pipefail", "-c", "cd \"$0\"\n"+line, h.dir)
	cmd.Env = []string{"HOME=/run/user", "USER=root", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	cmd.WaitDelay = testenv.Patience
	return cmd
}

// try runs a line on the workstation, and returns its output. "ssh root@HOST COMMAND" reaches the other hosts.
func (h *hosts) try(line string) (string, error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), 3*testenv.Patience)
	defer cancel()
	out, err := h.command(ctx, line).CombinedOutput()
	return string(out), err
}

// run is like try, but fails the test after an error.
func (h *hosts) run(line string) string {
	h.t.Helper()
	out, err := h.try(line)
	if err != nil {
		h.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return out
}

// await repeats a line until it succeeds and its output contains want. It returns that output.
func (h *hosts) await(line, want string) string {
	h.t.Helper()
	return awaitOutput(h.t, line, h.try, func(out string) bool { return strings.Contains(out, want) })
}

// powerOff kills all processes of a host for good. Its address then refuses connections.
//
// Only the cleanup reaps the first process. Until then its ID can't be reused, so it leads to no other process.
func (h *hosts) powerOff(name string) {
	h.t.Helper()
	pid := h.first[name].Process.Pid
	err := unix.Kill(pid, unix.SIGKILL)
	if err == nil {
		err = unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// path returns the name by which the test reaches a file of a host.
func (h *hosts) path(name, file string) string {
	return fmt.Sprintf("/proc/%d/root%s", h.first[name].Process.Pid, file)
}

// write writes a file on a host, and creates its directory.
func (h *hosts) write(name, file, text string) {
	h.t.Helper()
	path := h.path(name, file)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o644)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// log returns the output of a host's service, or "" if it never ran or the host is off.
func (h *hosts) log(name string) string {
	text, _ := os.ReadFile(h.path(name, "/var/log/ticketing.log"))
	return string(text)
}

// listen opens a port of a host, so that the test itself can serve it.
func (h *hosts) listen(name string, port int) net.Listener {
	h.t.Helper()
	namespace, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", h.first[name].Process.Pid))
	if err != nil {
		h.t.Fatal(err)
	}
	defer namespace.Close()

	var listener net.Listener
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the changed thread ends with this goroutine
		err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET)
		if err == nil {
			listener, err = net.Listen("tcp4", fmt.Sprintf(":%d", port))
		}
		done <- err
	}()
	if err := <-done; err != nil {
		h.t.Fatal(err)
	}
	return listener
}

// ownSocket is the variable for a server that root starts by hand on a host. Without it, the server's socket would be in the
// temporary directory, which all hosts share, and the commands of other tests would find it.
const ownSocket = "XDG_RUNTIME_DIR=/run/user/0"
