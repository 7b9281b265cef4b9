//go:build e2e && unix

package librarytest

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// movedLease, in seconds, outlasts a move on a busy machine. The test waits for one whole lease.
const movedLease = 45

// moveAllNodes restarts a cluster with new addresses for its nodes and its clients.
func moveAllNodes(t *testing.T, c *testcluster.Cluster) {
	c.Kill()
	for _, n := range c.Nodes {
		n.Raft, n.Addr, n.HTTP = testenv.FreeAddr(t), testenv.FreeAddr(t), testenv.FreeAddr(t)
		n.URL = "https://" + n.HTTP
	}
	for _, n := range c.Nodes {
		n.Set("listen", n.Addr)
		n.Set("http.listen", n.HTTP)
		n.Set("cluster.listen", n.Raft)
		n.SetMembers(c.Nodes...)
	}
	c.Start()
}

// A move begins a new life, which running clients first see at addresses that only their new client file has.
func TestHoldersInEveryLibraryKeepTheirLocksInAMove(t *testing.T) {
	t.Parallel()
	libraries := buildLibraries(t)
	c := testcluster.Start(t, testcluster.Options{TLS: true, ProductionTimers: true})
	env, path := clientFileEnv(t, clientFileOf(t, c, c.Nodes...))
	var drivers []*libraryDriver
	for _, l := range libraries {
		d := startLibraryDriver(t, l, env)
		d.hold(d.name, movedLease)
		drivers = append(drivers, d)
	}
	cmd := exec.Command(c.Program, "run", "job", "--lease", (movedLease * time.Second).String(), "--", "sh", "-c", "echo started; cat")
	cmd.Env = append([]string{"HOME=" + t.TempDir()}, env...)
	input, err := cmd.StdinPipe()
	check(t, err)
	job := testcluster.Run(t, cmd)
	job.AwaitStdout("started")
	for _, d := range drivers {
		d.held(0)
	}

	leaseEnd := time.Now().Add((movedLease + 1) * time.Second)
	moveAllNodes(t, c)
	replaceClientFile(t, path, clientFileOf(t, c, c.Nodes...))
	job.AwaitLog("has moved to new addresses")
	time.Sleep(time.Until(leaseEnd))

	for _, d := range drivers {
		d.send("check")
		d.expect("valid")
		d.release()
		d.hold(d.name, movedLease, "wait=20") // less than a lock that wasn't released would have left
		d.held(0)
		if strings.Contains(d.Log(), ignoredFile) {
			t.Errorf("%s has refused a new address:\n%s", d.name, d.Log())
		}
	}
	check(t, input.Close())
	if code := job.Wait(); code != 0 {
		t.Errorf("run: exit code %d:\n%s", code, job.Log())
	}
}
