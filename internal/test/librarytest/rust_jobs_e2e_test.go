//go:build e2e

package librarytest

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// rustJob is a process of the Rust example "job". It holds its lock until finish is called.
type rustJob struct {
	*testcluster.Process
	stdin io.Closer
}

func startRustJob(t *testing.T, program, addr string, args ...string) *rustJob {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "TICKETING_ADDR="+addr, "TRACEPARENT=00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01")
	stdin, err := cmd.StdinPipe()
	check(t, err)
	return &rustJob{testcluster.Run(t, cmd), stdin}
}

// finish waits for a text in the output, and ends the job, which must succeed.
func (j *rustJob) finish(t *testing.T, text string) {
	t.Helper()
	j.AwaitStdout(text)
	j.stdin.Close()
	if code := j.Wait(); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// startBalancer returns an address that forwards connections to the nodes in turn.
func startBalancer(t *testing.T, nodes []*testcluster.Node) string {
	var turn atomic.Int64
	return accept(t, "127.0.0.1:0", func(client net.Conn) {
		node, err := net.Dial("tcp", nodes[int(turn.Add(1))%len(nodes)].Addr)
		if err != nil {
			return
		}
		defer node.Close()
		go func() {
			defer client.Close()
			io.Copy(client, node)
		}()
		io.Copy(node, client)
	})
}

func TestRustJobsKeepTheirOrderThroughALeaderKillBehindALoadBalancer(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	program := testenv.RustExample(t, "job")
	c := testcluster.New(t, testcluster.Options{Bare: true})
	advertised := map[*testcluster.Node]string{} // nothing listens there
	var members []map[string]string
	for _, n := range c.Nodes {
		advertised[n] = testenv.FreeAddr(t)
		members = append(members, map[string]string{"id": n.ID, "raft": n.Raft, "client": advertised[n]})
	}
	for _, n := range c.Nodes {
		n.Set("cluster.members", members)
		n.Start()
	}

	addr := startBalancer(t, c.Nodes)
	jobs := []*rustJob{startRustJob(t, program, addr, "k")}
	jobs[0].AwaitStdout("running")
	awaitWaiters := func() (leader *testcluster.Node) {
		testenv.Await(t, fmt.Sprint(len(jobs)-1, " waiters"), func() bool {
			running := c.Running()
			i := slices.IndexFunc(running, func(n *testcluster.Node) bool { return n.LeaderAddr() == advertised[n] })
			if i < 0 {
				return false
			}
			leader = running[i]
			shown := leader.Command("locks", "show", "k").Output
			return !slices.ContainsFunc(jobs[1:], func(j *rustJob) bool { return !strings.Contains(shown, fmt.Sprintf("job[%d]", j.PID())) })
		})
		return leader
	}
	var leader *testcluster.Node
	for range 6 {
		jobs = append(jobs, startRustJob(t, program, addr, "k"))
		leader = awaitWaiters()
	}

	leader.Kill()
	awaitWaiters()
	for _, job := range jobs {
		job.finish(t, "running")
	}
}

func TestRustCooldownDoesNotDependOnTheLease(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	program, addr := testenv.RustExample(t, "job"), testcluster.Serve(t).Addr
	startRustJob(t, program, addr, "long", "840").finish(t, "running")
	startRustJob(t, program, addr, "long", "840").finish(t, "cooling down for another 8")
	startRustJob(t, program, addr, "short", "1").finish(t, "running")
	mustAcquire(t, nil, "short", "--addr", addr) // it waits for half of the job's lease
}
