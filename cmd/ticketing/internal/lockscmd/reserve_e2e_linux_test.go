//go:build e2e

package lockscmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const pipelineURL = "https://ci.example/42"

// step runs a line in a shell of its own, as a pipeline does. The line finds the program in $0.
func step(t *testing.T, env []string, line string) clitest.Result {
	t.Helper()
	cmd := exec.Command("sh", "-c", line, clitest.Binary)
	cmd.Env = append(os.Environ(), env...)
	return clitest.ResultOf(t, cmd)
}

// wantOutput runs a command, checks its exit code, and matches its output with a pattern.
func wantOutput(t *testing.T, env []string, line string, code int, pattern string) {
	t.Helper()
	r := clitest.Run(t, env, strings.Fields(line)...)
	if r.Code != code || !regexp.MustCompile("(?s)"+pattern).MatchString(r.Stdout+r.Stderr) {
		t.Errorf("%s: got %v, want %d and %s", line, r, code, pattern)
	}
}

// reserve reserves a key for two hours, and returns the fencing token.
func reserve(t *testing.T, env []string, key string) string {
	t.Helper()
	r := step(t, env, `"$0" acquire `+key+" --for 2h --wait 1m --note "+pipelineURL)
	if r.Code != exitcode.OK || r.Stderr != "" {
		t.Fatal(r)
	}
	return strings.TrimSpace(r.Stdout)
}

// reservedFor returns what holder --json says is left of a key's reservation, or 0.
func reservedFor(t *testing.T, env []string, key string) time.Duration {
	t.Helper()
	var seen struct {
		Holders []struct {
			Seconds float64 `json:"reserved_for"`
		}
	}
	r := clitest.Run(t, env, "holder", key, "--json")
	if err := json.Unmarshal([]byte(r.Stdout), &seen); err != nil {
		t.Fatal(err, r)
	}
	if len(seen.Holders) == 0 {
		return 0
	}
	return time.Duration(seen.Holders[0].Seconds * float64(time.Second))
}

func TestAPipelineKeepsItsLockBetweenItsSteps(t *testing.T) {
	t.Parallel()
	const tokens = "TICKETING_CLIENT_TOKENS=token-of-the-first-host,token-of-the-second-host"
	s := clitest.StartServerWith(t, []string{tokens}, "--data-dir", t.TempDir())
	host := func(token string) []string {
		content := fmt.Sprintf(`{"format": 1, "addresses": [%q], "token": %q}`, s.Addr, token)
		file := clitest.WriteFile(t, "client.json", content)
		return []string{"TICKETING_CLIENT_FILE=" + file, testenv.StateEnv(t)}
	}
	first, second := host("token-of-the-first-host"), host("token-of-the-second-host")
	token := reserve(t, first, "staging")
	s.Kill()
	s.StartAndWait()

	outlastsALease := client.DefaultLease + 2*time.Second
	wantOutput(t, second, fmt.Sprint("acquire staging --for 2h --wait ", outlastsALease), exitcode.Timeout,
		`reserved it for another 1h5\dm \(note: "`+pipelineURL)
	wantOutput(t, second, "holder staging", exitcode.OK, token+`  reserved for another 1h5\dm  note "`+pipelineURL)

	wantOutput(t, second, "renew staging "+token+" --for 1d", exitcode.OK, `reserved for another 2[34]h`)
	wantOutput(t, second, "renew staging "+token+" --for 1m", exitcode.OK, `reserved for another 23h`)
	wantOutput(t, second, "renew staging "+token+" --json", exitcode.OK, `"lease":30,"reserved_for":86\d\d\d`)
	wantOutput(t, second, "release staging "+token, exitcode.OK, "released")
	wantOutput(t, first, "renew staging "+token+" --for 2h", exitcode.NotCurrent, "The lock is lost")
	wantOutput(t, second, "acquire staging --for 2h --try --json", exitcode.OK,
		`"lease":7200,"remaining":7.*"reserved":true`)
}

func TestTheDurationOfALockDoesNotDependOnTheCallerOfAcquire(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := step(t, s.Env(), `"$0" acquire k`)
	if r.Code != exitcode.Usage || !strings.Contains(r.Stderr, "ticketing run k -- ") {
		t.Errorf("without a duration: %v", r)
	}
	wantOutput(t, s.Env(), "holder k", exitcode.OK, "nobody")

	for key, flag := range map[string]string{"leased": "--lease", "reserved": "--for"} {
		entrypoint := exec.Command("sh", "-ec", `"$0" acquire "$1" "$2" 5s --wait 1m; echo started; exec sleep 600`,
			clitest.Binary, key, flag)
		entrypoint.Env = append(os.Environ(), s.Env()...)
		testcluster.Run(t, entrypoint).AwaitStdout("started")
	}
	clitest.AcquireToken(t, s.Env(), "leased", "--wait", "20s")
	clitest.AcquireToken(t, s.Env(), "reserved", "--wait", "20s")
}

func TestAWaitForAReservationKeepsItsPlaceThroughAFailover(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	token := reserve(t, c.Env(), "k")
	var waiters []*testcluster.Process
	for i := range 3 {
		cmd := clitest.Command(c.Env(), "acquire", "k", "--for", "2h", "--wait", "3h")
		waiters = append(waiters, testcluster.Run(t, cmd))
		awaitWaiters(t, c, i+1)
	}
	if line := waiters[0].AwaitLog("reserved for another"); !strings.Contains(line, pipelineURL) {
		t.Errorf("the wait's reason lacks the note: %s", line)
	}

	waiters[0].Signal(syscall.SIGTERM)
	if code := waiters[0].Wait(); code != 143 || waiters[0].Stdout() != "" {
		t.Errorf("the interrupted wait has the exit code %d and the output %q", code, waiters[0].Stdout())
	}
	waiters[1].Freeze() // so that it reaches the new leader last
	c.Serving().Kill()
	awaitWaiters(t, c, 1)
	waiters[1].Thaw()
	awaitWaiters(t, c, 2)

	for _, next := range waiters[1:] {
		wantOutput(t, c.Env(), "release k "+token, exitcode.OK, "released")
		if code := next.Wait(); code != exitcode.OK || reservedFor(t, c.Env(), "k") < time.Hour {
			t.Fatalf("exit code %d: %s", code, next.Log())
		}
		token = strings.TrimSpace(next.Stdout())
	}
}

func awaitWaiters(t *testing.T, c *clitest.Cluster, n int) {
	t.Helper()
	testenv.Await(t, fmt.Sprint(n, " waiters"), func() bool {
		r := c.Operate(c.Serving(), "locks", "show", "k", "--json")
		return strings.Contains(r.Stdout, fmt.Sprintf(`"queue_total":%d`, n))
	})
}

// withoutRenewals returns a proxy to a server that cuts the connection instead of delivering the answer to a renewal,
// as long as isLost says so.
func withoutRenewals(t *testing.T, server string, isLost func() bool) clitest.Address {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	clitest.NoErrors(t, err)
	var tasks sync.WaitGroup
	t.Cleanup(func() { listener.Close(); tasks.Wait() })
	forward := func(command net.Conn) {
		defer command.Close()
		upstream, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		tasks.Go(func() { io.Copy(upstream, command); upstream.Close() })
		for buf := make([]byte, 4096); ; {
			n, err := upstream.Read(buf)
			confirmsRenewal := n > 3 && buf[0] == 'X' && buf[3] == 'K'
			if err != nil || confirmsRenewal && isLost() {
				return
			}
			command.Write(buf[:n])
		}
	}
	tasks.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			tasks.Go(func() { forward(conn) })
		}
	})
	return clitest.Address(listener.Addr().String())
}

func TestAcquireLeavesNoReservationThatItsCallerDoesNotKnow(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	var answers atomic.Int32
	lossy := withoutRenewals(t, s.Addr, func() bool { return answers.Add(1) == 1 })
	token := reserve(t, lossy.Env(), "repeated")
	if answers.Load() < 2 || reservedFor(t, s.Env(), "repeated") < time.Hour {
		t.Errorf("token %s is not reserved after %d answers", token, answers.Load())
	}

	deaf := withoutRenewals(t, s.Addr, func() bool { return true })
	unconfirmed := testcluster.Run(t, clitest.Command(deaf.Env(), "acquire", "interrupted", "--for=2h", "--wait=1m"))
	testenv.Await(t, "the reservation", func() bool { return reservedFor(t, s.Env(), "interrupted") > 0 })
	unconfirmed.Signal(syscall.SIGTERM)
	if code := unconfirmed.Wait(); code != 143 || unconfirmed.Stdout() != "" {
		t.Errorf("exit code %d and the output %q: %s", code, unconfirmed.Stdout(), unconfirmed.Log())
	}
	clitest.WantFree(t, s, "interrupted")

	r := step(t, s.Env(), `"$0" acquire unprinted --for 2h >/dev/full`)
	if !strings.Contains(r.Stderr, "was released") {
		t.Error(r)
	}
	clitest.WantFree(t, s, "unprinted")
}

func TestAReservationIsNotCalledLostDuringAGracePeriod(t *testing.T) {
	t.Parallel()
	_, admin := clitest.ConsoleServer(t, "--data-dir", t.TempDir())
	token := reserve(t, admin, "k")
	backup := filepath.Join(t.TempDir(), "backup")
	wantOutput(t, admin, "snapshot save "+backup, exitcode.OK, "")
	s, admin := clitest.ConsoleServer(t, "--data-dir", t.TempDir())
	s.AwaitReady()
	wantOutput(t, admin, "snapshot restore "+backup, exitcode.OK, "")

	for _, flags := range []string{"", " --for 2h"} {
		wantOutput(t, admin, "renew k "+token+flags, exitcode.Busy, "can't confirm a reservation.*Try again")
	}
	wantOutput(t, admin, "acquire other --for 2h --try", exitcode.Busy, "grace")
}

func TestAnAdminSeesAReservationAndEndsItOnlyWithNow(t *testing.T) {
	t.Parallel()
	s, admin := clitest.ConsoleServer(t)
	token, other := reserve(t, admin, "env/a"), reserve(t, admin, "env/b")
	wantOutput(t, admin, "locks list", exitcode.OK, `env/a .* reserved +\w+ +`+token+`  note "`+pipelineURL)
	wantOutput(t, admin, "locks show env/a", exitcode.OK,
		`address [^\n]+\nreserved +for another \w+, until [^\n]+\nnote +"`+pipelineURL)
	wantOutput(t, admin, "locks stop env/a", exitcode.Refused, "release --now --token "+token)
	wantOutput(t, admin, "locks release env/a --token "+token, exitcode.Refused,
		"reservation.*--now.*Nothing was changed")
	wantOutput(t, admin, "renew env/a "+token+" --for 2h", exitcode.OK, "reserved")
	wantOutput(t, admin, "locks release env/a --now --token "+token, exitcode.OK, "released")
	wantOutput(t, admin, "renew env/a "+token+" --for 2h", exitcode.NotCurrent, "lost")

	leased := clitest.AcquireToken(t, admin, "env/c", "--lease", "5s")
	wantOutput(t, admin, "locks release-all --prefix env/", exitcode.OK, "only --now ends: 1")
	wantOutput(t, admin, "locks release-all --prefix env/ --up-to-token "+leased, exitcode.Degraded,
		"reservations that stay: 1")
	clitest.WantHeld(t, s, "env/b")
	wantOutput(t, admin, "locks release-all --prefix env/ --now --up-to-token "+other, exitcode.OK, "released locks: 1")
}

// The same timeouts make a lease stuck.
func TestAReservationIsNoStuckLock(t *testing.T) {
	t.Parallel()
	s, admin := clitest.ConsoleServer(t)
	reserve(t, admin, "reserved")
	clitest.AcquireToken(t, admin, "hung", "--lease", "250s")
	handler, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: "web-0 checkout[1]"})
	clitest.NoErrors(t, err)
	defer handler.Close()

	briefly := client.LockOptions{Wait: 200 * time.Millisecond, Maximum: time.Hour}
	var status string
	testenv.Await(t, "the stuck lock", func() bool {
		for _, key := range []string{"reserved", "hung"} {
			_, err := handler.Lock(t.Context(), []string{key}, briefly)
			if !errors.Is(err, client.ErrTimeout) {
				t.Fatal(err)
			}
		}
		status = clitest.Run(t, admin, "status").Stdout
		return strings.Contains(status, "Stuck lock: hung")
	})
	if strings.Contains(status, "Stuck lock: reserved") || !strings.HasPrefix(status, "healthy") {
		t.Error(status)
	}
}
