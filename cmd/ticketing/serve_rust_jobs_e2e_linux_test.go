//go:build e2e

package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// rustJob is a process of the Rust example "job". It holds its lock until finish is called.
type rustJob struct {
	*lines
	cmd   *exec.Cmd
	stdin io.Closer
}

func startRustJob(t *testing.T, program, addr string, args ...string) *rustJob {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append(os.Environ(), "TICKETING_ADDR="+addr, "TRACEPARENT=00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01")
	out := readLines(t, &cmd.Stdout)
	cmd.Stderr = cmd.Stdout
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	return &rustJob{out, cmd, stdin}
}

// finish waits for a text in the output, ends the job, and checks its exit code.
func (j *rustJob) finish(text string, want int) {
	j.t.Helper()
	j.await(text)
	j.stdin.Close()
	if code := waitExit(j.t, j.cmd); code != want {
		j.t.Errorf("exit code %d, want %d:\n%s", code, want, j.lines)
	}
}

func TestRustJobsKeepTheirOrderThroughALeaderKillBehindALoadBalancer(t *testing.T) {
	t.Parallel()
	program := rustExample(t, "job")
	c := newCluster(t, 3, 0)
	advertised := freePorts(t, 3) // nothing listens there
	var members []string
	var backends []*server
	for i, n := range c.nodes {
		members = append(members, n.id+"="+n.raft+"="+advertised[i])
		backends = append(backends, &server{addr: n.client})
	}
	for _, n := range c.nodes {
		n.flags[slices.Index(n.flags, "--cluster-members")+1] = strings.Join(members, ",")
		c.start(n)
	}
	addr, _ := outageProxy(t, backends...)
	jobs := []*rustJob{startRustJob(t, program, addr, "k")}
	jobs[0].await("running")
	var leader *clusterNode
	awaitJobs := func() {
		eventually(t, fmt.Sprint(len(jobs)-1, " waiters"), func() bool {
			for i, n := range c.nodes {
				if named, _ := leaderFrom(n.client); named == advertised[i] {
					leader = n
					shown := c.operate(n, "locks", "show", "k").stdout
					return !slices.ContainsFunc(jobs[1:], func(j *rustJob) bool {
						return !strings.Contains(shown, fmt.Sprintf("job[%d]", j.cmd.Process.Pid))
					})
				}
			}
			return false
		})
	}
	for range 6 {
		jobs = append(jobs, startRustJob(t, program, addr, "k"))
		awaitJobs()
	}
	c.kill(leader)
	awaitJobs()
	for _, job := range jobs {
		job.finish("running", 0)
	}
}

func TestRustCooldownDoesNotDependOnTheLease(t *testing.T) {
	t.Parallel()
	program, s := rustExample(t, "job"), startServer(t)
	startRustJob(t, program, s.addr, "long", "840").finish("running", 0)
	startRustJob(t, program, s.addr, "long", "840").finish("cooling down for another 8", 0)
	startRustJob(t, program, s.addr, "short", "1").finish("running", 0)
	acquireToken(t, s.env(), "short", "--wait", "30s") // half of the job's lease
}

func TestRustJobsWithAReleasedServer(t *testing.T) {
	t.Parallel()
	program, addr := rustExample(t, "job"), freePorts(t, 1)[0]
	old := exec.CommandContext(t.Context(), released.Program(t, released.Second), "serve", "--listen", addr, "--admin-listen", "127.0.0.1:0")
	if err := old.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { old.Wait() })
	startRustJob(t, program, addr, "k").finish("running", 0)
	startRustJob(t, program, addr, "k", "30").finish("too old", 1)
	acquireToken(t, []string{"TICKETING_ADDR=" + addr}, "k", "--wait", "1s")
}
