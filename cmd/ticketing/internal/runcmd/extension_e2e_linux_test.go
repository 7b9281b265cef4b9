//go:build e2e

package runcmd

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startGatedRun starts a job that runs until finish is called, which checks that it succeeded.
func startGatedRun(t *testing.T, s clitest.Service, args ...string) (finish func()) {
	t.Helper()
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, append(args, "--try", "--", "sh", "-c", `echo ready; until [ -e "$0" ]; do sleep 0.1; done`, gate)...)
	r.AwaitStdout("ready")
	return func() {
		t.Helper()
		if err := os.WriteFile(gate, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if code := r.Wait(); code != 0 || r.Log() != "" {
			t.Errorf("the holder ended with %d", code)
		}
	}
}

func TestJobsRunBehindOneLoadBalancer(t *testing.T) {
	t.Parallel()
	c := clitest.NewCluster(t, 3, 0)
	var backends []string
	announced := map[string]*testcluster.Node{}
	c.Announce(func(n *testcluster.Node) (raft, client string) {
		client = testenv.FreeAddr(t) // nothing listens there
		announced[client] = n
		return n.Raft, client
	})
	for _, n := range c.Nodes {
		backends = append(backends, n.Addr)
		n.Start()
	}
	addr, _ := outageProxy(t, backends...)
	balancer := clitest.Address(addr)
	finish := startGatedRun(t, balancer, "long", "--lease", "60s")
	var leader *testcluster.Node
	testenv.Await(t, "a leader", func() bool {
		leader = announced[c.Nodes[0].LeaderAddr()]
		return leader != nil
	})
	leader.Kill()
	for range 3 {
		if r := runResult(t, balancer, "k", "--try", "--", "echo", "ran"); r != (clitest.Result{Stdout: "ran\n"}) {
			t.Error(r)
		}
	}
	finish()
}

func TestJobsKeepTheirOrderThroughALeaderKill(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	finish := startGatedRun(t, c, "k", "--lease", "60s")
	awaitWaiters := func(n int) {
		testenv.Await(t, fmt.Sprint(n, " waiters"), func() bool {
			return strings.Count(c.Operate(c.Serving(), "locks", "show", "k").Stdout, "printenv") == n
		})
	}
	var jobs []*startedRun
	for range 6 {
		jobs = append(jobs, startRun(t, c, "k", "--", "printenv", "TICKETING_FENCE"))
		awaitWaiters(len(jobs))
	}
	c.Serving().Kill()
	awaitWaiters(len(jobs))
	finish()
	var tokens []string
	for _, job := range jobs {
		tokens = append(tokens, job.AwaitStdout(""))
	}
	if !slices.IsSorted(tokens) {
		t.Errorf("tokens in the order of arrival: %v", tokens)
	}
}

func TestTimingWaitersDoNotLockOutAHolder(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t, "--max-connections", "32")
	addr, outage := outageProxy(t, s.Addr)
	clitest.AcquireToken(t, s.Env(), "busy", "--lease", "250s")
	finish := startGatedRun(t, s, "other", "--addr", addr, "--lease", "8s")
	var waiters sync.WaitGroup
	t.Cleanup(waiters.Wait)
	for range 100 {
		broker, err := client.Connect(s.Addr)
		if err != nil {
			t.Fatal(err)
		}
		waiters.Go(func() {
			defer broker.Close()
			broker.Hold(t.Context(), []string{"busy"}, client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil })
		})
	}
	time.Sleep(time.Second)
	outage(time.Second) // long enough for a waiter to take the connection
	time.Sleep(8 * time.Second)
	finish()
}

func TestRunContinuesTheTraceOfItsCaller(t *testing.T) {
	t.Parallel()
	const traceparent = "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01"
	out, err := net.Dial("tcp", clitest.StartServer(t).Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var sent bytes.Buffer
	var proxy sync.WaitGroup
	proxy.Go(func() {
		if in, err := l.Accept(); err == nil {
			defer in.Close()
			go io.Copy(in, out)
			io.Copy(out, io.TeeReader(in, &sent))
		}
	})
	env := []string{"TRACEPARENT=" + traceparent, "TRACESTATE=vendor=a"}
	r := clitest.Run(t, env, "run", "k", "--addr", l.Addr().String(), "--keep-output", "--", "printenv", "TRACEPARENT")
	if r != (clitest.Result{Stdout: traceparent + "\n"}) {
		t.Fatal(r)
	}
	proxy.Wait()
	if n := strings.Count(hex.EncodeToString(sent.Bytes()), strings.ReplaceAll(traceparent[2:], "-", "")); n != 2 {
		t.Errorf("%d requests have the trace context, want the acquire and the release", n)
	}
	if strings.Contains(sent.String(), traceparent) {
		t.Error("the output of a success was sent")
	}
	if n := strings.Count(sent.String(), "vendor=a"); n != 2 {
		t.Errorf("%d requests have the trace state, want the acquire and the release", n)
	}
}
