//go:build e2e && unix

package librarytest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// replacedFileLease, in seconds, outlasts an election on a busy machine. The test waits for one whole lease.
const replacedFileLease = 30

const ignoredFile = "stays with its cluster"

// clientFileOf returns the bundle's client file, for only these nodes.
func clientFileOf(t *testing.T, c *testcluster.Cluster, nodes ...*testcluster.Node) clientfile.File {
	content, err := clientfile.Read(filepath.Join(filepath.Dir(c.TokenFile), clientfile.Name))
	check(t, err)
	content.Addresses, content.URLs = nil, nil
	for _, n := range nodes {
		content.Addresses = append(content.Addresses, n.Addr)
		content.URLs = append(content.URLs, n.URL)
	}
	return content
}

// The jobs first get the file of another cluster. Then their own cluster grows from one node to three, and loses the first.
func TestReplacedClientFileInEveryLibrary(t *testing.T) {
	t.Parallel()
	libraries := buildLibraries(t)
	c := testcluster.Start(t, testcluster.Options{TLS: true, Size: 1, Spares: 2, ProductionTimers: true})
	staging := testcluster.Start(t, testcluster.Options{TLS: true, Size: 1})
	first := c.Nodes[0]
	env, path := clientFileEnv(t, clientFileOf(t, c, first))

	cmd := exec.Command(c.Program, "run", "job", "--lease", (replacedFileLease * time.Second).String(), "--", "sh", "-c", "echo started; cat")
	cmd.Env = append([]string{"HOME=" + t.TempDir()}, env...)
	input, err := cmd.StdinPipe()
	check(t, err)
	job := testcluster.Run(t, cmd)
	job.AwaitStdout("started")
	processes := map[string]*testcluster.Process{"run": job}
	var drivers []*libraryDriver
	for _, l := range libraries {
		d := startLibraryDriver(t, l, env)
		d.hold(d.name, replacedFileLease)
		drivers, processes[d.name] = append(drivers, d), d.Process
	}
	for _, d := range drivers {
		d.held(0)
	}

	t.Log("step: the file of another cluster gets a warning, and new locks still come from the first")
	replaceClientFile(t, path, clientFileOf(t, staging, staging.Nodes...))
	job.AwaitLog(ignoredFile)
	for _, d := range drivers {
		d.release()
		d.hold(d.name, replacedFileLease)
		d.held(0)
		d.AwaitLog(ignoredFile)
		if answer := first.Post("acquire", `{"key": %q, "wait": "0s"}`, d.name); answer.Code != "held" {
			t.Errorf("%s doesn't hold its key in its own cluster: %+v", d.name, answer)
		}
	}

	t.Log("step: the cluster grows, and the first node stops")
	for _, n := range c.Spares {
		n.Start()
		testenv.Await(t, "the member "+n.ID, func() bool {
			return first.Command("members", "add", n.ID, "--raft", n.Raft, "--client", n.Addr).Code == 0
		})
		n.AwaitReady()
		testenv.Await(t, "the promotion of "+n.ID, func() bool { return first.Command("members", "promote", n.ID).Code == 0 })
		testenv.Await(t, n.ID+" to vote", func() bool { return n.State().Role == "follower" })
	}
	replaceClientFile(t, path, clientFileOf(t, c, first, c.Spares[0], c.Spares[1]))
	first.Kill() // so it can't name its successor

	t.Log("step: the locks outlast their lease")
	time.Sleep((replacedFileLease + 1) * time.Second)
	for _, d := range drivers {
		d.send("check")
		d.expect("valid")
		d.release()
	}
	check(t, input.Close())
	if code := job.Wait(); code != 0 {
		t.Errorf("run: exit code %d", code)
	}
	for name, p := range processes {
		if strings.Count(p.Log(), ignoredFile) != 1 {
			t.Errorf("%s must warn once:\n%s", name, p.Log())
		}
	}
}
