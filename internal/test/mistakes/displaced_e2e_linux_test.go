//go:build e2e

package mistakes

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const displacedText = "was deleted, emptied or replaced"

// Scripts that act on the data directory $0.
const (
	deleteDir   = `rm -r "$0"`
	emptyDir    = `rm -r "$0"/*`
	copyOverDir = `cp -a "$0" "$0.copy" && rm -r "$0" && mv "$0.copy" "$0"`
	keepGranted = `mkdir -p "$0" && find "$0" -mindepth 1 ! -name .granted -delete`
	keepSigns   = `mkdir -p "$0" && find "$0" -mindepth 1 ! -name .granted ! -name .displaced -delete`
)

// onData runs a script. It freezes a running node meanwhile, so that none of its writes makes the script fail.
func onData(t *testing.T, n *testcluster.Node, script string) {
	t.Helper()
	if n.Runs() {
		n.Freeze()
		defer n.Thaw()
	}
	testenv.Run(t, "", nil, "sh", "-c", script, n.DataDir, fmt.Sprint(n.PID()))
}

// rescue follows the advice of "ticketing status" for a cluster without an intact node, and checks that nothing is lost.
func rescue(t *testing.T, c *testcluster.Cluster, key string, token uint64) {
	n, file := c.Nodes[0], filepath.Join(t.TempDir(), "saved")
	awaitInStatus(t, c, n, "ticketing snapshot restore --")
	testenv.Await(t, "a snapshot", func() bool { // after an election, only the node with the newest state saves it
		return slices.ContainsFunc(c.Nodes, func(n *testcluster.Node) bool { return n.Command("snapshot", "save", file).Code == 0 })
	})
	for _, n := range c.Nodes {
		n.Stop()
		onData(t, n, keepSigns)
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	operate(t, c, n, "snapshot", "restore", file)
	awaitRestored(t, c, key, token)
	operate(t, c, n, "jobs", "daily")
}

// awaitRestored releases a restored lock. Clients can do nothing else with it during the grace period.
func awaitRestored(t *testing.T, c *testcluster.Cluster, key string, token uint64) {
	testenv.Await(t, "the restored lock", func() bool {
		return c.Command("release", key, fmt.Sprint(token)).Code == 0
	})
}

func runDaily(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	if r := c.Command("run", "daily", "--once-per", "day", "--", "true"); r.Code != 0 {
		t.Fatal(r.Output)
	}
}

func TestAdviceSavesTheStateOfADisplacedDirectory(t *testing.T) {
	t.Parallel()
	single, one := testcluster.Options{Single: true}, testcluster.Options{Size: 1, TLS: true}
	for name, test := range map[string]struct {
		testcluster.Options
		script string
	}{
		"single deleted": {single, deleteDir},
		"one emptied":    {one, emptyDir},
		"one replaced":   {one, copyOverDir},
		"three deleted":  {testcluster.Options{ProductionTimers: true}, deleteDir},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, test.Options)
			for _, n := range c.Nodes {
				n.Variables = append(n.Variables, "XDG_RUNTIME_DIR="+n.DataDir) // as in a container
			}
			c.Start()
			runDaily(t, c)
			token := grantOf(t, c, "job")
			for _, n := range c.Nodes {
				onData(t, n, test.script)
			}
			awaitResult(t, c, c.Nodes[0], []string{"status", "--strict"}, func(r testcluster.Result) bool {
				return r.Code != 0 && strings.Contains(r.Output, displacedText)
			})
			testenv.Await(t, "the local socket", func() bool {
				sockets, _ := filepath.Glob(c.Nodes[0].DataDir + "/ticketing/*.sock")
				return len(sockets) == 1 && accepts(sockets[0])
			})
			rescue(t, c, "job", token)
		})
	}
}

// No node can store its vote, so the two that remain never get a leader.
func TestDisplacedNodesWithoutALeaderSaveTheirState(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	grantOf(t, c, "job")
	runDaily(t, c)
	leader := c.Leader()
	rest := c.Running(leader)
	onData(t, rest[0], deleteDir)
	onData(t, rest[1], copyOverDir)
	leader.Kill()
	testenv.Await(t, "a node out of service", func() bool { return strings.Contains(rest[0].Log()+rest[1].Log(), "out of service") })

	file := filepath.Join(t.TempDir(), "saved")
	testenv.Await(t, "a snapshot", func() bool {
		return slices.ContainsFunc(rest, func(n *testcluster.Node) bool {
			r := n.Command("snapshot", "save", file)
			return r.Code == 0 && !strings.Contains(r.Output, "locks held: 0")
		})
	})
	if rest[0].Exited() || rest[1].Exited() {
		t.Error("a node has exited")
	}
}

func accepts(socket string) bool {
	conn, err := net.Dial("unix", socket)
	return err == nil && conn.Close() == nil
}

// The server can write nothing there, not even its audit log. The same holds for a deleted directory in the unit's sandbox.
func TestAdviceSavesTheStateBelowAReadOnlyMount(t *testing.T) {
	t.Parallel()
	if err := exec.Command(need.Tool(t, "unshare"), "--mount", "true").Run(); err != nil {
		t.Skip("needs root for a mount namespace:", err)
	}
	const mount, unmount = `nsenter --mount --target "$1" mount -rt tmpfs none "$0"`, `nsenter --mount --target "$1" umount "$0"`
	c := testcluster.New(t, testcluster.Options{Size: 1})
	n := c.Nodes[0]
	n.Wrapper = []string{"unshare", "--mount"}
	c.Start()
	runDaily(t, c)

	onData(t, n, mount)
	awaitInStatus(t, c, n, displacedText)
	onData(t, n, unmount)
	awaitInStatus(t, c, n, "healthy: locks are granted")

	onData(t, n, mount)
	awaitInStatus(t, c, n, displacedText)
	if r := n.Command("jobs", "forget", "daily"); !strings.Contains(r.Output, "cannot write to the audit log") {
		t.Errorf("another action without an audit log: %s", r.Output)
	}
	rescue(t, c, "later", grantOf(t, c, "later"))
}

func TestStartAfterADisplacementMakesNoSecondHolder(t *testing.T) {
	t.Parallel()
	for kind, o := range map[string]testcluster.Options{"single": {Single: true}, "one": {Size: 1}} {
		for name, test := range map[string]struct{ script, wait string }{
			"deleted":  {deleteDir, "while the server ran"},
			"replaced": {copyOverDir, "no locks are granted for"},
		} {
			t.Run(kind+" "+name, func(t *testing.T) {
				t.Parallel()
				c := testcluster.Start(t, o)
				n := c.Nodes[0]
				grantOf(t, c, "earlier")
				onData(t, n, test.script)
				grantOf(t, c, "job")
				n.AwaitLog(displacedText)
				operate(t, c, n, "snapshot", "save", filepath.Join(t.TempDir(), "saved")) // it leaves an audit log

				n.Kill()
				n.Start()
				awaitInStatus(t, c, n, test.wait)
				if answer := n.Post("acquire", `{"key": "job"}`); answer.Token != 0 {
					t.Errorf("a second holder: %s", answer.Body)
				}
			})
		}
	}
}

func TestOnlyNodeWithoutItsLogIsToldToRestore(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Size: 1})
	n, token, file := c.Nodes[0], grantOf(t, c, "job"), filepath.Join(t.TempDir(), "saved")
	onData(t, n, `rm -r "$0/log"`)
	awaitInStatus(t, c, n, displacedText)
	operate(t, c, n, "snapshot", "save", file)
	n.Stop()

	n.Start()
	n.AwaitLog("move all but .granted out of")
	n.Wait()
	onData(t, n, keepGranted)
	n.Start()
	operate(t, c, n, "snapshot", "restore", file)
	awaitRestored(t, c, "job", token)
}

func TestDisplacedNodeOfThreeIsReplaced(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Spares: 1, ProductionTimers: true})
	token := grantOf(t, c, "job")
	lost, spare := c.Follower(), c.Spares[0]
	rest := c.Running(lost)
	onData(t, lost, emptyDir)
	awaitInStatus(t, c, rest[0], "--replace "+lost.ID)
	operate(t, c, lost, "snapshot", "save", filepath.Join(t.TempDir(), "saved"))

	operate(t, c, rest[0], "members", "remove", lost.ID)
	spare.Start()
	operate(t, c, rest[0], "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	operate(t, c, rest[0], "members", "promote", spare.ID)
	awaitInStatus(t, c, rest[0], "healthy: locks are granted")
	wantHolder(t, c.Of(rest[0], rest[1], spare), "job", token)
}
