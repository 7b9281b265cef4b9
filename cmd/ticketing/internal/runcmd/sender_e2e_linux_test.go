//go:build e2e

package runcmd

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// watchTrue runs a watched job that succeeds at once, and returns what run has printed.
func watchTrue(t *testing.T, s clitest.Service, key string, flags ...string) string {
	t.Helper()
	r := clitest.ResultOf(t, asUnderCron(s, slices.Concat([]string{key, "--watch-only"}, flags, []string{"--", "true"})...))
	if r.Code != 0 {
		t.Fatal(r)
	}
	return r.Stderr
}

func wantSilence(t *testing.T, stderr string) {
	t.Helper()
	if stderr != "" {
		t.Errorf("run has printed %q", stderr)
	}
}

// awaitSenders waits until the test's store has this many senders, and returns them.
func awaitSenders(t *testing.T, count int) (pids []int) {
	t.Helper()
	testenv.Await(t, fmt.Sprint(count, " senders"), func() bool {
		pids = testenv.Senders(testenv.StateDir(t))
		return len(pids) == count
	})
	return pids
}

func storeFiles(t *testing.T, pattern string) []string {
	files, _ := filepath.Glob(filepath.Join(testenv.StateDir(t), "ticketing-results", pattern))
	return files
}

func awaitStoreFile(t *testing.T, pattern string) {
	t.Helper()
	testenv.Await(t, "a file "+pattern, func() bool { return len(storeFiles(t, pattern)) > 0 })
}

func TestTimingResultsArriveWithTheirTrueTimesAfterARestartOfTheServer(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	node := c.Serving()
	server := clitest.Address(node.Addr) // the cluster's variables would lack a node that is down
	during, after := startWatchedJob(t, server, "during", "--lease=2s"), startWatchedJob(t, server, "after")
	awaitOutcome(c, "during", jobs.OutcomeRunning)
	awaitOutcome(c, "after", jobs.OutcomeRunning)

	node.Kill()
	before := startWatchedJob(t, server, "before")
	began := time.Now()
	wantSilence(t, startWatchedJob(t, server, "throughout").end())
	ended := time.Now()
	wantSilence(t, after.end())
	time.Sleep(2 * time.Second)
	node.Start()

	for key, run := range map[string]watchedJob{"before": before, "during": during} {
		awaitOutcome(c, key, jobs.OutcomeRunning)
		run.end()
	}
	for _, key := range []string{"before", "during", "after"} {
		got := awaitOutcome(c, key, "failed").Runs[0]
		if got.Code != 3 || !got.Watched {
			t.Errorf("%s: got %+v", key, got)
		}
	}
	const transit = time.Second // of the report
	got := awaitOutcome(c, "throughout", "failed").Runs[0]
	end := got.Start.Add(time.Duration(got.Duration) * time.Millisecond)
	if got.Start.Before(began.Add(-transit)) || end.After(ended.Add(transit)) || !strings.Contains(got.Client, " sh[") {
		t.Errorf("got %+v, want a run of sh between %s and %s", got, began, ended)
	}
	awaitSenders(t, 0)
}

func TestAFrozenServerHoldsNoWatchedJobUpAndCountsItsResultOnce(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	node := c.Serving()
	connected := startWatchedJob(t, clitest.Address(node.Addr), "k", "--lease=1m")
	awaitOutcome(c, "k", jobs.OutcomeRunning)
	node.Freeze()
	connected.end()
	node.Thaw()
	awaitOutcome(c, "k", "failed")
	testenv.Await(t, "an empty store", func() bool { return len(storeFiles(t, "*-*-*")) == 0 })
	awaitOutcome(c, "k", "failed")
}

// distantProxy delays each direction, and the first answer by one more round trip for the handshake of TCP.
func distantProxy(t *testing.T, server string, roundTrip time.Duration) (addr clitest.Address, connections *atomic.Int32) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	clitest.NoErrors(t, err)
	t.Cleanup(func() { listener.Close() })
	connections = new(atomic.Int32)
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			connections.Add(1)
			time.AfterFunc(roundTrip, func() {
				far, err := net.Dial("tcp", server)
				if err != nil {
					near.Close()
					return
				}
				go copyLate(far, near, roundTrip/2)
				copyLate(near, far, roundTrip/2)
			})
		}
	}()
	return clitest.Address(listener.Addr().String()), connections
}

func copyLate(to, from net.Conn, delay time.Duration) {
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		time.Sleep(delay)
		_, _ = to.Write(buffer[:n]) // the other direction notices an error
	}
}

func TestTimingTheResultOfAShortJobArrivesOverARoundTripOf400ms(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	proxy, connections := distantProxy(t, s.Addr, 400*time.Millisecond)
	wantSilence(t, watchTrue(t, proxy, "k"))
	testenv.Await(t, "the result", func() bool {
		return strings.Contains(clitest.Run(t, s.OperatorEnv(), "jobs", "k").Stdout, "succeeded")
	})
	awaitSenders(t, 0)
	if connections.Load() > 2 {
		t.Errorf("got %d connections, want one of the run and one of the sender", connections.Load())
	}
}

func TestTheSenderKeepsNothingOfTheJobAndTheStoreHasNoToken(t *testing.T) {
	t.Parallel()
	const token = "a-token-that-is-long-enough-for-the-server"
	s := clitest.NewServer(t, "--data-dir", t.TempDir())
	s.Variables = append(s.Variables, "TICKETING_CLIENT_TOKENS="+token)
	dir, flock := t.TempDir(), need.Tool(t, "flock")
	// The substitution waits for all writers of the pipe. The client file is a pipe too, which the sender can't read again.
	const script = `for key in a b; do
		out=$(flock held "$0" run $key --watch-only --client-file <(echo "$FILE") -- echo ran 2>&1 5>&1)
		flock --nonblock held echo "$out"; done`
	cmd := exec.Command("bash", "-ec", script, clitest.Binary)
	file := fmt.Sprintf(`FILE={"format": 1, "addresses": [%q], "token": %q}`, s.Addr, token)
	cmd.Dir, cmd.Env = dir, []string{file, "PATH=" + filepath.Dir(flock) + ":/bin", "GORACE=" + os.Getenv("GORACE")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	r := clitest.ResultOf(t, cmd)
	if r.Code != 0 || r.Stdout != "ran\nran\n" {
		t.Fatal(r)
	}

	proc := fmt.Sprint("/proc/", awaitSenders(t, 1)[0])
	cwd, _ := os.Readlink(proc + "/cwd")
	if cwd != "/" {
		t.Errorf("the sender is in %q", cwd)
	}
	for _, name := range append(storeFiles(t, "*.result"), proc+"/cmdline", proc+"/environ") {
		if strings.Contains(clitest.ReadFile(t, name), token) {
			t.Errorf("%s has the token", name)
		}
	}
	s.StartAndWait()
	awaitSenders(t, 0)
	left := storeFiles(t, "*-*-*")
	if len(left) > 0 {
		t.Errorf("not delivered: %q", left)
	}
}

func TestAnyLaterRunRestartsADeadSender(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	node := c.Serving()
	server := clitest.Address(node.Addr)
	for key, flag := range map[string]string{"a": "--watch-only", "b": "--try"} {
		node.Kill()
		wantSilence(t, watchTrue(t, server, key))
		clitest.NoErrors(t, syscall.Kill(awaitSenders(t, 1)[0], syscall.SIGKILL))
		awaitSenders(t, 0)
		node.Start()
		c.Serving()

		clitest.ResultOf(t, asUnderCron(server, "other", flag, "--", "true"))
		awaitOutcome(c, key, "succeeded")
		awaitSenders(t, 0)
	}
}

func TestTimingAResultWaitsForItsOwnCluster(t *testing.T) {
	t.Parallel()
	own, other := t.TempDir(), t.TempDir()
	s := clitest.StartServer(t, "--data-dir", own)
	restartWith := func(dir string) {
		s.Kill()
		s.Flags[slices.Index(s.Flags, "--data-dir")+1] = dir
		s.Variables = append(s.Variables, "XDG_STATE_HOME="+t.TempDir()) // so that it doesn't wait for the other's locks
		s.StartAndWait()
	}
	hasJob := func(key string) bool { return clitest.Run(t, s.OperatorEnv(), "jobs", key).Code == 0 }
	watchTrue(t, s, "first")
	awaitStoreFile(t, "*.cluster")
	s.Kill()
	wantSilence(t, watchTrue(t, s, "stored"))

	restartWith(other)
	testenv.Await(t, "the sender to see the other cluster", func() bool {
		trouble := storeFiles(t, "*.trouble")
		return len(trouble) == 1 && strings.Contains(clitest.ReadFile(t, trouble[0]), "another cluster")
	})
	wantOneLine(t, watchTrue(t, s, "new"), "another cluster serves")
	testenv.Await(t, "the new run", func() bool { return hasJob("new") })
	if hasJob("stored") {
		t.Error("the other cluster has the result")
	}

	restartWith(own)
	testenv.Await(t, "the stored result", func() bool { return hasJob("stored") })
}

func TestTimingUnderSystemdARunSaysWhatWaitsAndItsSenderTriesOnceMoreAfterTerm(t *testing.T) {
	// The test isn't parallel, because the run has only a tenth of a second to start its sender.
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	proxy, _ := distantProxy(t, s.Addr, 400*time.Millisecond)
	state := filepath.Join(testenv.StateDir(t), "unit")
	cmd := asUnderCron(proxy, "k", "--watch-only", "--", "true")
	cmd.Env = append(cmd.Env, "INVOCATION_ID=1", "STATE_DIRECTORY="+state)
	line := clitest.ResultOf(t, cmd).Stderr
	wantOneLine(t, line, "systemd may end its sender")
	wantOneLine(t, line, state)

	clitest.NoErrors(t, syscall.Kill(awaitSenders(t, 1)[0], syscall.SIGTERM)) // it needs two seconds for its first attempt
	testenv.Await(t, "the result", func() bool { return clitest.Run(t, s.OperatorEnv(), "jobs", "k").Code == 0 })
}

func TestTheFirstProcessOfAContainerSaysThatItsResultWaits(t *testing.T) {
	t.Parallel()
	cmd := clitest.Command(clitest.Address(testenv.FreeAddr(t)).Env(), "run", "k", "--watch-only", "--", "true")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	if exec.Command(need.Tool(t, "unshare"), "--pid", "--fork", "true").Run() != nil {
		t.Skip("needs PID namespaces")
	}
	wantOneLine(t, clitest.ResultOf(t, cmd).Stderr, "may end with this container")
}

func TestTimingARunThatGetsNoProcessorAtItsEndKeepsItsResult(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	node := c.Serving()
	j := startWatchedJob(t, clitest.Address(node.Addr), "k")
	awaitOutcome(c, "k", jobs.OutcomeRunning)
	node.Freeze()
	clitest.NoErrors(t, os.WriteFile(j.gate, []byte("\n"), 0o600))
	time.Sleep(200 * time.Millisecond) // the run now waits for the server
	j.Freeze()
	time.Sleep(time.Second)
	j.Thaw()
	j.Wait()
	wantSilence(t, j.Log())
	testenv.Await(t, "a sender that pgrep finds", func() bool {
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", awaitSenders(t, 1)[0]))
		return string(name) == "ticketing\n"
	})
	node.Thaw()
	awaitOutcome(c, "k", "failed")
}
