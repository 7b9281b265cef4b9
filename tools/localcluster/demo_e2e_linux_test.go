//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// runningDemo is the demo as a process without a terminal.
type runningDemo struct {
	*testcluster.Process
	keyboard  io.Writer
	temporary string // its TMPDIR
	port      int
}

// startDemo starts the demo, optionally as the last argument of a wrapper.
func startDemo(t *testing.T, wrapper ...string) *runningDemo {
	t.Helper()
	d := &runningDemo{temporary: t.TempDir(), port: firstPort(t, 3)}
	args := append(wrapper, testenv.GoProgram(t, "tools/localcluster"), "-demo", "-program", testenv.Program(t), "-port", strconv.Itoa(d.port))
	cmd := exec.Command(args[0], args[1:]...)
	// A node fails with this variable, so it must not get the visitor's.
	cmd.Env = append(os.Environ(), "TMPDIR="+d.temporary, "MAKELEVEL=1", "TICKETING_MAX_WAITERS=many")
	keyboard, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	d.Process, d.keyboard = testcluster.Run(t, cmd), keyboard
	t.Cleanup(func() {
		d.Kill()
		d.awaitNothingLeft(t)
	})
	return d
}

// processes returns the command lines of the demo and of all that it has started, which it recognizes by their environment.
func (d *runningDemo) processes() (list []string) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		environment, _ := os.ReadFile(dir + "/environ") // empty if the process has ended
		if strings.Contains(string(environment), "TMPDIR="+d.temporary) {
			command, _ := os.ReadFile(dir + "/cmdline")
			list = append(list, strings.ReplaceAll(string(command), "\x00", " "))
		}
	}
	return list
}

func (d *runningDemo) awaitProcess(t *testing.T, part string) {
	t.Helper()
	testenv.Await(t, "the process "+part, func() bool { return strings.Contains(strings.Join(d.processes(), "\n"), part) })
}

func (d *runningDemo) awaitNothingLeft(t *testing.T) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		files, err := os.ReadDir(d.temporary)
		processes := d.processes()
		if len(files) > 0 || len(processes) > 0 {
			return fmt.Errorf("the demo has left the files %v and the processes %q", files, processes)
		}
		return err
	})
}

func TestDemoLeavesNothingBehind(t *testing.T) {
	const starting, playing = "serve --config", "sleep 2" // processes that show how far the demo is
	shell := []string{"sh", "-c", `"$@"; exit`, "make"}
	tests := []struct {
		name, when string
		signal     syscall.Signal
		wrapper    []string
	}{
		{"Ctrl-C during the start", starting, syscall.SIGINT, nil},
		{"a closed terminal", starting, syscall.SIGHUP, nil},
		{"SIGKILL for make", starting, syscall.SIGKILL, shell},
		{"SIGTERM", playing, syscall.SIGTERM, nil},
		{"SIGKILL", playing, syscall.SIGKILL, nil},
	}
	t.Parallel()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			d := startDemo(t, test.wrapper...)
			d.awaitProcess(t, test.when)
			d.Signal(test.signal)
			d.Wait()
			d.awaitNothingLeft(t)
			if test.signal != syscall.SIGKILL {
				d.AwaitStdout("The demo has ended")
			}
		})
	}
}

// After a failover, the node with the visitor's console may lead. The keystroke then kills another node, and the visitor stays signed in.
//
// The demo has the default election timers, so a stall would move the leadership.
func TestTimingDemoNeverKillsTheConsole(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	base := strings.TrimSuffix(strings.Fields(d.AwaitStdout("  Address  "))[1], "/")
	token := strings.Fields(d.AwaitStdout("  Admin token  "))[2]
	var console string
	for _, n := range newSpec("shop", "shop", d.port).Nodes {
		if base == "http://"+loopback(n.AdminPort) {
			console = n.ID
		}
	}
	jar, _ := cookiejar.New(nil) // never fails
	browser := &http.Client{Jar: jar, Timeout: testenv.Patience}
	var session struct{ Secret string }
	visit := func(url string) {
		t.Helper()
		request, _ := http.NewRequest(http.MethodGet, url, nil) // the URL is valid
		request.Header.Set("Ticketing-Session", session.Secret)
		answer, err := browser.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", url, answer.Status)
		}
	}
	signIn, _ := http.NewRequest(http.MethodPost, base+"/api/v1/session", strings.NewReader(`{"token": "`+token+`"}`))
	signIn.Header = http.Header{"Content-Type": {"application/json"}, "Origin": {base}}
	answer, err := browser.Do(signIn)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if err := json.NewDecoder(answer.Body).Decode(&session); err != nil {
		t.Fatal(err)
	}
	visit(base + "/api/v1/session")

	configs, _ := filepath.Glob(filepath.Join(d.temporary, "*", "nodes", console, "ticketing.toml")) // the pattern is valid
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		return exec.Command(testenv.Program(t), "members", "transfer-leader", console, "--config", configs[0]).Run()
	})
	io.WriteString(d.keyboard, "kkl")
	d.AwaitStdout("serves your console, so it first hands over")
	killed := regexp.MustCompile(`n\d`).FindString(d.AwaitStdout("Killed the leader"))
	if killed == console {
		t.Fatalf("the demo has killed the console's node %s", console)
	}
	d.AwaitStdout("is the new leader")
	d.AwaitStdout("A node is still down") // the second k would have taken the majority
	d.AwaitStdout("Sign in at " + base + "/ with the admin token " + token)
	visit(base + "/api/v1/session")

	io.WriteString(d.keyboard, "q")
	d.AwaitStdout("The demo has ended")
	d.Wait()
	d.awaitNothingLeft(t)
}
